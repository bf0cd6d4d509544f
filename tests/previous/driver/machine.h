// The state that outlives a process: a simulated disk, a bucket and the time.
#pragma once

#include <cstdint>
#include <memory>

#include <oncelog/fault_io.h>
#include <oncelog/sim.h>
#include <oncelog/sim_bucket.h>
#include <oncelog/types.h>

namespace oncelog::driver {

/// Only `advance` moves its wall clock, so no timestamp depends on how long a call has waited.
class Machine {
 public:
  /// `schedule` seeds the order of I/O completions and background tasks, and the disk's speed.
  explicit Machine(std::uint64_t schedule) : schedule_(schedule) {}

  /// The I/O of a new process, which must not outlive the machine.
  std::shared_ptr<Io> start_process();
  void kill_process() { disk_->kill(schedule_); }
  TimestampMs now() const { return now_; }
  void advance(std::int64_t ms);
  /// Advances only the monotonic clock.
  void advance_timers(std::int64_t ms) { clock_->advance_ms(ms); }
  /// Every write fails on a full disk. With a capacity, the first one to fail would depend on how
  /// much space a release allocates ahead.
  void set_full(bool is_full);
  bool is_full() const { return is_full_; }
  SimDisk& disk() { return *disk_; }
  const std::shared_ptr<SimBucket>& bucket() const { return bucket_; }

 private:
  std::uint64_t schedule_;
  TimestampMs now_ = SimClock::kStartMs;
  bool is_full_ = false;
  std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>(MetadataMode::kJournalled);
  std::shared_ptr<SimClock> clock_ = std::make_shared<SimClock>();
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
};

/// For the driver's own calls, which must succeed. Throws std::runtime_error.
void require(const Status& status);

}  // namespace oncelog::driver
