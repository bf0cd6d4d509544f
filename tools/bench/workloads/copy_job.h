// The exactly-once job of `bench compare`: one thread copies records from one topic to another, and
// commits its position together with them.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/bench/measure/run_figures.h"

namespace oncelog::tools::bench {

struct CopyJob {
  std::int64_t records = 1;  ///< per transaction, at most
  std::int64_t record_bytes = 100;
  std::int64_t run_ms = 1000;  ///< measured, after a warm-up of the same length
  CommitStrategy commit = CommitStrategy::kSharedJournal;
  std::int64_t input_mib = 8;
  std::int64_t keys = 0;  ///< if positive, each record also raises one of this many counts

  /// About `input_mib`. The job starts over at their end.
  std::int64_t input_records() const {
    return (1 + (input_mib << 20) / (records * (record_bytes + 16))) * records;
  }
};

/// Returns the records per second, and the latency of a transaction with its poll. With keys,
/// `read_ms` is the time to restore the counts after the store is reopened.
Result<RunFigures> measure_copy_job(const std::string& directory, const CopyJob& job);

}  // namespace oncelog::tools::bench
