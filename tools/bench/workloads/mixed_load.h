// A broker's ordinary traffic: uneven appends to many logs that roll, expire and are compacted,
// with one consumer that follows them and one that reads old segments.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/store.h"

#include "tools/bench/measure/load.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {

/// The mean size of a record's value. Sizes are log-normal, with a median of 1 KiB.
inline constexpr std::int64_t kMixedRecordBytes = 3'140;

/// The schedules of the producer and the consumers, which begin now. `times` has the appends' rate.
struct MixedLoads {
  explicit MixedLoads(const LoadTimes& times);

  RecordValues values;  ///< generated before the schedules begin
  Load appends;
  Load tailing_polls;
  Load cold_fetches;
};

struct MixedResult {
  LoadResult appends;
  LoadResult tailing_fetches;
  LoadResult cold_fetches;
};

/// Opens a new store in `directory`, with a broker's maintenance.
Result<StoreLogs> create_mixed_logs(const std::string& directory, std::int64_t count,
                                    CommitStrategy commit);

/// Returns the first error of an append or a fetch.
Result<MixedResult> run_mixed_load(const StoreLogs& target, MixedLoads& loads);

}  // namespace oncelog::tools::bench
