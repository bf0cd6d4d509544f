// A log for background work, of which compaction removes half.
#pragma once

#include <cstdint>

#include "oncelog/log.h"

namespace oncelog::tools::bench {

/// Appends about `bytes` of records, of which every second one has one of few keys. Then rolls and
/// flushes, so that a later measurement does not wait for these writes.
Status fill_keyed_log(Log& log, std::int64_t bytes, std::int64_t value_bytes);

}  // namespace oncelog::tools::bench
