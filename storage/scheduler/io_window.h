// Decides how much background I/O a device may have in flight, from the latency of its commits.
//
// The window shrinks while background I/O makes commits slow, and otherwise grows while it holds
// requests back. It counts bytes, and each request as `kRequestBytes` more. No function does I/O or
// reads a clock.
// THREADS  one at a time.
#pragma once

#include <cstdint>

#include "storage/scheduler/commit_latency.h"

namespace oncelog {

class IoWindow {
 public:
  /// About what a cloud volume transfers in the time that its IOPS limit allows for a request.
  static constexpr std::int64_t kRequestBytes = 32 << 10;
  static constexpr std::int64_t kPieceBytesMin = 64 << 10;
  static constexpr std::int64_t kPieceBytesMax = 1 << 20;
  static constexpr std::int64_t kBytesMin = (kPieceBytesMin + kRequestBytes) / 4;
  static constexpr std::int64_t kBytesMax = 4 << 20;

  /// `commits` outlives this object.
  explicit IoWindow(CommitLatency& commits) : commits_(commits) {}

  /// Takes the new commits into account. Call it whenever a request wants to start.
  void update(std::int64_t now_ns);
  /// A request had to wait for the window, or was as large as it allows.
  void on_limited() { is_limited_ = true; }

  std::int64_t bytes() const { return bytes_; }
  /// The size into which large transfers are split; a multiple of 4 KiB.
  std::int64_t piece_bytes() const;
  /// No request may start, so that a few commits renew the baseline.
  bool is_probing() const { return probe_end_ns_ != 0; }
  /// Whether the device has had commits in the last second.
  bool has_commits() const { return has_commits_; }

 private:
  void update_probe(std::int64_t now_ns, const CommitSamples& fresh);
  void end_epoch(std::int64_t now_ns);

  CommitLatency& commits_;
  std::int64_t bytes_ = 2 * kPieceBytesMin + kRequestBytes;
  CommitSamples epoch_;
  std::int64_t epoch_begun_ns_ = 0;
  bool is_limited_ = false;  // in this epoch
  bool has_commits_ = false;
  std::int64_t last_commit_ns_ = 0;
  std::int64_t settled_ = 0;     // commits since `renewed_ns_`
  std::int64_t renewed_ns_ = 0;  // when the baseline last had enough samples, or a probe gave up
  std::int64_t probe_end_ns_ = 0;
};

}  // namespace oncelog
