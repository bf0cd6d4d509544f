// oncelog's side of the fetch-latency workload. LogPeer.java and bench/peers have the other sides.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/bench/measure/run_figures.h"
#include "tools/bench/workloads/fill_log.h"

namespace oncelog::tools::bench {

inline constexpr std::int64_t kTimedFetchBytes = 64 << 10;

enum class FetchKind : std::uint8_t {
  kTailing,    ///< the batch that was just appended durably
  kCached,     ///< at a random offset
  kCold,       ///< the same, after the segment was evicted from the page cache
  kCommitted,  ///< cached, with kReadCommitted, in the log of `fill_transactions`
};

struct TimedFetches {
  FillShape shape;
  std::int64_t run_ms = 1000;
  CommitStrategy commit = CommitStrategy::kSharedJournal;
};

/// Writes a log in the empty directory, and times single fetches, which verify their CRCs.
Result<RunFigures> time_fetches(const std::string& directory, const TimedFetches& work,
                                FetchKind kind);

}  // namespace oncelog::tools::bench
