// The lag of consumer groups, as a metric of the store.
#pragma once

#include <memory>

#include "oncelog/offset_store.h"

#include "txn/store/store_core.h"

namespace oncelog {

/// Adds the lag to `Store::metrics_text` for as long as `offsets` exists.
void export_group_lag(StoreCore& store, const std::shared_ptr<OffsetStore>& offsets);

}  // namespace oncelog
