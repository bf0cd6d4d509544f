// Compares the latency of a device's commits with and without background I/O.
//
// THREADS  any thread, without locks, because commits must never wait for the scheduler. A lost
// update of the baseline only delays it by a sample.
#pragma once

#include <atomic>
#include <cstdint>
#include <limits>

namespace oncelog {

/// The commits since the last `CommitLatency::take`.
struct CommitSamples {
  std::int64_t alone = 0;       ///< had the device to themselves
  std::int64_t settled = 0;     ///< of those, the ones that were close to the baseline
  std::int64_t overlapped = 0;  ///< ran concurrently with background I/O
  std::int64_t slow = 0;        ///< of the latter, those above the limit
  std::int64_t slow_ns = 0;     ///< their total latency
};

class CommitLatency {
 public:
  void record(std::int64_t begun_ns, std::int64_t ended_ns);
  void on_background_begun() { quiet_since_ns_ = std::numeric_limits<std::int64_t>::max(); }
  /// No background request is in flight any more.
  void on_background_ended(std::int64_t now_ns) { quiet_since_ns_ = now_ns; }
  CommitSamples take();

  /// The usual latency of a commit that has the device to itself; 0 before the first commit.
  std::int64_t baseline_ns() const { return baseline_ns_; }
  /// The latency up to which background I/O may delay a commit.
  std::int64_t limit_ns() const;

 private:
  std::atomic<std::int64_t> quiet_since_ns_{std::numeric_limits<std::int64_t>::min()};
  std::atomic<std::int64_t> baseline_ns_{0};
  std::atomic<std::int64_t> alone_{0};
  std::atomic<std::int64_t> settled_{0};
  std::atomic<std::int64_t> overlapped_{0};
  std::atomic<std::int64_t> slow_{0};
  std::atomic<std::int64_t> slow_ns_{0};
};

}  // namespace oncelog
