// How much of the processor and the disk upkeep leaves to others: five parts of six. It keeps ahead
// of appends all the same.
//
// THREADS  one at a time.
#pragma once

#include <cstdint>

#include "txn/shard/metrics_recorder.h"

namespace oncelog {

class UpkeepPace {
 public:
  /// `metrics` tells of appends, and outlives this.
  explicit UpkeepPace(const MetricsRecorder& metrics);

  /// How long others have the disk after work on `bytes` that took so long: no longer than half as
  /// much took to be appended lately.
  std::int64_t pause_after(std::int64_t bytes, std::int64_t took_ns);
  /// Whether anything was appended in the last second, as far as this object was used then.
  bool is_beside_appends() const { return looked_at_ns_ < quiet_from_ns_; }
  /// Between pieces of work, on a thread that has nothing else to do. Makes the pause if there are
  /// appends; else only who waits for the processor comes first.
  void rest(std::int64_t bytes);

 private:
  const MetricsRecorder& metrics_;
  std::int64_t looked_at_ns_;   // when the bytes appended were counted
  std::uint64_t appended_;      // so many there were
  std::int64_t quiet_from_ns_;  // unless more are appended until then
  std::int64_t rested_until_ns_;
};

}  // namespace oncelog
