// Logs for measuring reads: filled fast, in large appends.
#pragma once

#include <cstdint>

#include "oncelog/log.h"

namespace oncelog::tools::bench {

struct FillShape {
  std::int64_t bytes = 1 << 30;        ///< of batches to append, about
  std::int64_t records = 10;           ///< per batch, >= 1
  std::int64_t value_bytes = 1 << 10;  ///< per record
};

/// Appends batches as a replica does: many at a time. The log acknowledges best when written.
Status fill_log(Log& log, const FillShape& shape);

struct AbortedShape {
  std::int64_t segments = 1000;
  std::int64_t per_segment = 1000;  ///< aborted transactions that end in each
  std::int64_t open = 50;           ///< transactions that are open at the same time, >= 1
};

/// Appends transactions of one small batch that are all aborted, rolling as `shape` says. One more
/// that begins at offset 0 stays open. REQUIRES: an empty log.
Status fill_aborted(Log& log, const AbortedShape& shape);
/// Aborts the one that began at offset 0.
Status abort_first(Log& log);

}  // namespace oncelog::tools::bench
