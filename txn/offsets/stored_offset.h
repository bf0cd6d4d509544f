// A group's offset with the fields that only the library's consumer uses.
#pragma once

#include "oncelog/offset_store.h"

#include "txn/records/offset_records.h"

namespace oncelog {

struct StoredOffset : GroupOffset {
  OffsetOrigin origin = {};
};

}  // namespace oncelog
