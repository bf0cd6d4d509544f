// Notifies the fetches that watch a partition, on whichever loop they run.
//
// The wait for records is the library's long poll. This class adds what `Store::when_any` lacks:
// * A fetch session keeps its watches between requests, and learns which partitions have changed.
//   So does a fetch that counts towards fetch.min.bytes. Neither examines its idle partitions
//   again.
// * Followers and consumers are also woken by the broker's own events: a change of the replica's
//   state, a new log start, or a finished download.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "oncelog/log.h"

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// A watcher reads `version`, examines the partition, and then calls `watch` with that version, so
/// that it misses no change. THREADS  any.
class Arrivals : public std::enable_shared_from_this<Arrivals> {
 public:
  /// Destroying it ends the watch. A notification that was already posted still runs.
  using Watch = std::shared_ptr<void>;

  explicit Arrivals(std::shared_ptr<Log> log) : log_(std::move(log)) {}

  std::uint64_t version() const { return version_; }
  /// Posts `changed` to `loop` once, when the version differs from `seen`.
  Watch watch(Loop& loop, std::uint64_t seen, Loop::Task changed);
  /// Causes a `notify` when the visible end passes `seen` or the log closes. All consumers of an
  /// isolation level share one long poll. `loop` is the caller's.
  void poll(Loop& loop, Isolation isolation, Offset seen);
  /// Downloads the remote block at `offset`, and causes a `notify` when that has ended or can be
  /// repeated. Fetches share the download, which outlives them. Returns false if the last attempt
  /// has failed.
  bool download(Loop& loop, Offset offset);
  /// Whether `download` would start no new attempt.
  bool has_download(Offset offset);
  /// Call when a fetch could have a new result.
  void notify();

 private:
  /// It is kept for a pause after its end, so that no fetch can repeat it in a tight loop.
  struct Download {
    bool has_failed = false;
    bool is_wanted = false;  // a fetch has asked for it since its end
  };

  void end_download(Loop& loop, Offset offset, bool has_failed);
  std::optional<Offset>& polled(Isolation isolation) {
    return polled_.at(isolation == Isolation::kReadCommitted ? 1 : 0);
  }

  const std::shared_ptr<Log> log_;
  std::atomic<std::uint64_t> version_ = 0;  // changes under the lock
  std::mutex mutex_;
  std::map<std::uint64_t, std::pair<Loop*, Loop::Task>> watchers_;
  std::uint64_t last_ticket_ = 0;
  std::array<std::optional<Offset>, 2> polled_;
  std::map<Offset, Download> downloads_;
};

/// The end of the records that a reader may see.
inline Offset visible_end(const LogOffsets& offsets, Isolation isolation) {
  if (isolation == Isolation::kAcknowledged) return offsets.acknowledged_end;
  if (isolation == Isolation::kUnsynced) return offsets.unsynced_end;
  return isolation == Isolation::kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

}  // namespace oncelog::tools::broker
