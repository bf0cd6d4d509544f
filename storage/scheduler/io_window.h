// Decides how much background I/O a device may have in flight, from the latency of its commits.
//
// The window shrinks while background I/O makes commits slow, and otherwise grows while it holds
// requests back. It counts bytes, and each request as `request_bytes` more. No function does I/O or
// reads a clock.
// THREADS  one at a time.
#pragma once

#include <cstdint>

#include "storage/scheduler/commit_latency.h"
#include "storage/scheduler/device_cost.h"

namespace oncelog {

class IoWindow {
 public:
  /// Both arguments outlive this object.
  IoWindow(CommitLatency& commits, const DeviceCostMeter& meter)
      : commits_(commits), meter_(meter) {}

  /// Takes the new commits into account. Call it whenever a request wants to start.
  void update(std::int64_t now_ns);
  /// A request had to wait for the window, or was as large as it allows.
  void on_limited() { is_limited_ = true; }
  /// Returns how far a reader may read beyond the window. That is 0 for a time after a commit,
  /// which doubles up to a second while readers keep meeting commits.
  std::int64_t grant_read_ahead(std::int64_t now_ns);

  std::int64_t bytes() const { return bytes_; }
  /// The size into which large transfers are split; a multiple of 4 KiB.
  std::int64_t piece_bytes() const;
  std::int64_t piece_bytes_max() const;
  std::int64_t request_bytes() const { return cost_.request_bytes(); }
  std::int64_t bytes_min() const { return (cost_.piece_bytes() + request_bytes()) / 4; }
  /// No request may start, so that a few commits renew the baseline.
  bool is_probing() const { return probe_end_ns_ != 0; }
  /// Whether the device has had commits in the last second.
  bool has_commits() const { return has_commits_; }

 private:
  void update_probe(std::int64_t now_ns, const CommitSamples& fresh);
  void end_epoch(std::int64_t now_ns);

  CommitLatency& commits_;
  const DeviceCostMeter& meter_;
  DeviceCost cost_;  // at the start of the epoch
  std::int64_t bytes_ = 2 * cost_.piece_bytes() + cost_.request_bytes();
  CommitSamples epoch_;
  std::int64_t epoch_begun_ns_ = 0;
  bool is_limited_ = false;  // in this epoch
  bool has_commits_ = false;
  std::int64_t last_commit_ns_ = 0;
  std::int64_t read_pause_ns_ = 0;
  std::int64_t read_ahead_from_ns_ = 0;
  std::int64_t settled_ = 0;     // commits since `renewed_ns_`
  std::int64_t renewed_ns_ = 0;  // when the baseline last had enough samples, or a probe gave up
  std::int64_t probe_end_ns_ = 0;
};

}  // namespace oncelog
