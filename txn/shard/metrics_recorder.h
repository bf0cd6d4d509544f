// The counters that a shard and its callers update. `StoreMetrics` is their public snapshot.
//
// THREADS  any thread, without locks: relaxed counters, since nothing is ordered by them.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>

#include "oncelog/compaction.h"
#include "oncelog/io.h"
#include "oncelog/metrics.h"

namespace oncelog {

/// The number of StoreEvent::Kind values, which index the event counters.
inline constexpr std::size_t kStoreEventKinds = 16;

class LatencyRecorder {
 public:
  void record(std::int64_t duration_ns);
  void add_to(LatencyHistogram& out) const;

 private:
  std::array<std::atomic<std::uint64_t>, LatencyHistogram::kBuckets> counts_{};
  std::atomic<std::int64_t> sum_ns_{0};
};

class IoPathRecorder {
 public:
  void count(IoPath path);
  void add_to(IoPathCounts& out) const {
    out = {out.ring + ring_, out.worker + worker_, out.blocking + blocking_};
  }

 private:
  std::atomic<std::uint64_t> ring_{0};
  std::atomic<std::uint64_t> worker_{0};
  std::atomic<std::uint64_t> blocking_{0};
};

class MetricsRecorder {
 public:
  explicit MetricsRecorder(Clock& clock) : clock_(clock) {}

  Clock& clock() const { return clock_; }
  std::int64_t now_ns() const { return clock_.monotonic_ns(); }
  /// The driver only. Reads the clock once between two calls of `end_round`.
  std::int64_t round_ns() {
    if (!round_ns_) round_ns_ = now_ns();
    return *round_ns_;
  }
  void end_round() { round_ns_.reset(); }

  /// The driver only.
  void count_append(std::int64_t bytes);
  std::uint64_t appended_bytes() const { return appended_bytes_.load(std::memory_order_relaxed); }
  void count_event(std::size_t kind) { events_.at(kind).fetch_add(1, std::memory_order_relaxed); }
  std::uint64_t events(std::size_t kind) const {
    return events_.at(kind).load(std::memory_order_relaxed);
  }
  void count_deleted_segments(std::size_t count) { segments_deleted_ += count; }
  void count_single_frame_commit() { ++single_frame_commits_; }
  void count_fast_device_frame() { ++fast_device_frames_; }
  void count_untimed_segment() { ++segments_untimed_; }
  void count_compaction(const CompactionResult& pass);
  /// The driver only. Call when an operation completes, before its handler runs.
  void count_io(const IoCompletion& completion, std::int64_t begun_ns, std::int64_t ended_ns);
  /// The driver only. The start time of the operation whose handler is running.
  std::int64_t io_begun_ns() const { return io_begun_ns_; }
  void add_to(StoreMetrics& out) const;

  LatencyRecorder validate;
  LatencyRecorder queue;
  LatencyRecorder index;
  LatencyRecorder wake_up;

 private:
  Clock& clock_;
  std::optional<std::int64_t> round_ns_;
  std::atomic<std::uint64_t> appends_{0};
  std::atomic<std::uint64_t> appended_bytes_{0};
  std::array<std::atomic<std::uint64_t>, kStoreEventKinds> events_{};
  std::atomic<std::uint64_t> segments_deleted_{0};
  std::atomic<std::uint64_t> segments_untimed_{0};
  std::atomic<std::uint64_t> compactions_{0};
  std::atomic<std::uint64_t> compaction_bytes_read_{0};
  std::atomic<std::uint64_t> compaction_bytes_written_{0};
  std::atomic<std::uint64_t> compaction_skips_{0};
  std::atomic<std::uint64_t> single_frame_commits_{0};
  std::atomic<std::uint64_t> fast_device_frames_{0};
  LatencyRecorder write_;
  LatencyRecorder sync_;
  IoPathRecorder write_paths_;
  IoPathRecorder sync_paths_;
  std::int64_t io_begun_ns_ = 0;
};

/// Times the steps of an append. Only one append in sixteen is sampled; the others read no clock.
class StepTimer {
 public:
  /// Begins the first step.
  void start(MetricsRecorder& metrics);
  bool is_sampled() const { return metrics_ != nullptr; }
  /// Ends the current step, now or at `now_ns`, and begins the next one.
  void end(LatencyRecorder& step) {
    if (metrics_ != nullptr) end(step, metrics_->now_ns());
  }
  void end(LatencyRecorder& step, std::int64_t now_ns) {
    if (metrics_ == nullptr) return;
    step.record(now_ns - begun_ns_);
    begun_ns_ = now_ns;
  }
  /// The batch is in a journal frame, which may have to wait for earlier frames.
  void await_frame(MetricsRecorder& metrics) {
    if (metrics_ == nullptr) return;
    metrics_ = &metrics;
    awaits_frame_ = true;
  }
  /// The driver only, at the acknowledgement: ends the queue step where the frame's write began.
  void end_frame_wait() {
    if (awaits_frame_) end(metrics_->queue, metrics_->io_begun_ns());
  }
  /// Begins the next step without recording the time since the previous one.
  void skip() {
    if (metrics_ != nullptr) begun_ns_ = metrics_->now_ns();
  }

 private:
  MetricsRecorder* metrics_ = nullptr;  // null if this append is not sampled
  std::int64_t begun_ns_ = 0;
  bool awaits_frame_ = false;
};

}  // namespace oncelog
