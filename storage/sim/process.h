// One simulated process: it numbers its operations, passes them to the test's hook, and can crash.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <string>

#include "oncelog/sim.h"

#include "storage/sim/device_time.h"
#include "storage/sim/disk_state.h"
#include "storage/sim/random.h"

namespace oncelog::sim {

inline constexpr std::uint64_t kNeverCrash = std::numeric_limits<std::uint64_t>::max();

/// A SimOperation that is not yet numbered. Borrows the path.
struct Step {
  SimOperationKind kind = SimOperationKind::kOpen;
  const std::string& path;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  bool queued = false;
};

/// Shared by the SimIo and by everything that was opened with it.
class Process {
 public:
  Process(std::shared_ptr<SimDisk> disk, std::shared_ptr<SimClock> clock, std::uint64_t seed);

  DiskState& disk() const { return disk_->state(); }
  DeviceTime& device() { return device_; }
  Random& random() { return random_; }
  SimClock& clock() const { return *clock_; }
  std::int64_t now_ms() const { return clock_->wall_ms(); }
  std::uint64_t id() const { return id_; }

  bool dead() const { return dead_ || disk().epoch() != epoch_; }
  void die() { dead_ = true; }
  Error dead_error(const std::string& path) const;
  /// Starts a blocking call or a queue completion: numbers the operation, and returns an error if
  /// it must not take effect.
  Status begin(const Step& step);

  std::uint64_t operation_count() const { return next_index_; }
  std::uint64_t trace_hash() const { return trace_hash_; }
  std::uint64_t cache_generation() const {
    return cache_generation_ + disk().changes_from_outside();
  }
  void drop_caches() { ++cache_generation_; }
  std::uint64_t cold_reads() const { return cold_reads_; }
  void count_cold_read() { ++cold_reads_; }
  void set_hook(std::function<void(const SimOperation&)> hook) { hook_ = std::move(hook); }
  void crash_at(std::uint64_t index) { crash_at_ = index; }
  void fail_at(std::uint64_t index, int sys_errno) { failures_[index] = sys_errno; }

 private:
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<SimClock> clock_;
  DeviceTime device_;
  Random random_;
  std::uint64_t id_;
  std::uint64_t epoch_;
  bool dead_ = false;
  std::uint64_t next_index_ = 0;
  std::uint64_t trace_hash_ = 0;
  std::uint64_t cache_generation_ = 1;
  std::uint64_t cold_reads_ = 0;
  std::uint64_t crash_at_ = kNeverCrash;
  std::map<std::uint64_t, int> failures_;  // operation index -> errno
  std::function<void(const SimOperation&)> hook_;
};

}  // namespace oncelog::sim
