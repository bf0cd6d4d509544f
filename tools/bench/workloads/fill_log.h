// Fills logs quickly, with large appends, for the benchmarks that read them.
#pragma once

#include <cstdint>

#include "oncelog/log.h"
#include "oncelog/record_batch.h"

#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {

struct FillShape {
  std::int64_t bytes = 1 << 30;        ///< approximate total size
  std::int64_t records = 10;           ///< per batch, >= 1
  std::int64_t value_bytes = 1 << 10;  ///< per record
};

/// REQUIRES: `values` have the shape's size.
Buffer batch_of_shape(const FillShape& shape, RecordValues& values,
                      RecordBatchBuilder builder = RecordBatchBuilder());

/// Appends batches as a replica does: many at a time. Fastest with Durability::kWritten.
Status fill_log(Log& log, const FillShape& shape);
/// The same with a transaction for each batch, of which every tenth is aborted.
Status fill_transactions(Log& log, const FillShape& shape);

struct AbortedShape {
  std::int64_t segments = 1000;
  std::int64_t per_segment = 1000;  ///< aborted transactions that end in each
  std::int64_t open = 50;           ///< transactions that are open at the same time, >= 1
};

/// Appends transactions of one small batch that are all aborted, rolling as `shape` says. The first
/// transaction, at offset 0, remains open. REQUIRES: an empty log.
Status fill_aborted(Log& log, const AbortedShape& shape);
/// Aborts that first transaction.
Status abort_first(Log& log);

}  // namespace oncelog::tools::bench
