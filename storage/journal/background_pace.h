// The size of a journal's background work: the writes of tails, their syncs, the file's zero-fill
// and the page faults of frames. No function does I/O or reads a clock.
//
// METHOD  see background_pace.cc.
// THREADS  the shard's driver only, except for `zero_fill_bytes`.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "storage/scheduler/device_cost.h"

namespace oncelog {

class BackgroundPace {
 public:
  /// The largest piece on a fast device.
  static constexpr std::int64_t kBurstBytes = 1 << 20;

  /// A frame has become durable. `bytes` omits its last block, and the times are the `Io`'s.
  /// `has_queue`: further appends have arrived meanwhile.
  void on_commit(std::int64_t bytes, std::int64_t begun_ns, std::int64_t ended_ns, bool has_queue);
  /// Chooses the size. `lateness` is 0 while the tails keep up, and 1 once appends wait for them.
  void update(const DeviceCost& cost, double lateness);

  /// A tail of this size is written.
  std::int64_t piece_bytes() const { return piece_bytes_; }
  /// Whether the pieces are smaller than is efficient, for the sake of latency.
  bool is_small() const { return piece_bytes_ < large_bytes_; }
  /// Whether they are larger, to save CPU time.
  bool is_burst() const { return is_burst_; }
  /// Whether one caller makes small commits, one after another.
  bool has_lone_caller() const { return lone_commits_ > 0; }
  /// Whether the device's commits show that it could take bursts.
  bool is_device_fast() const;
  /// The mean size at which the device has the time to take tails with their logs' sidecars, to
  /// keep a restart short. 0 if it has no time, or is fast enough for a long replay.
  std::int64_t early_bytes() const { return early_bytes_; }
  /// The part of `count_max` concurrent requests that corresponds to one piece; at least 1.
  std::size_t share_of(std::size_t count_max) const;
  std::int64_t zero_fill_bytes() const { return zero_fill_bytes_.load(std::memory_order_relaxed); }
  /// How much longer an idle journal waits before it empties the tails of so many logs.
  std::int64_t drain_delay_ns(std::size_t logs) const;

 private:
  std::int64_t large_bytes_ = DeviceCost().large_bytes();
  std::int64_t piece_bytes_ = large_bytes_;
  std::atomic<std::int64_t> zero_fill_bytes_{kBurstBytes};
  std::int64_t early_bytes_ = 0;
  bool is_burst_ = false;
  int lone_commits_ = 0;  // evidence that one caller makes small commits, one after another
  std::int64_t best_ns_ = 10'000'000;  // a minimum of the commits' latency that rises slowly
  std::int64_t last_end_ns_ = 0;
  // Moving averages over the commits:
  double latency_ns_ = 0;
  double frame_bytes_ = 0;
  double arriving_bytes_ = 0;  // in the time of one commit
};

}  // namespace oncelog
