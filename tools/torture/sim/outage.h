// Faults whose effect must stay contained: descriptor exhaustion and one failed data directory.
//
// Other injected faults may fail any call. A shortage must leave no trace once it ends, and a
// failed directory must not affect the logs of another one.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/fault_io.h"
#include "oncelog/sim_disk.h"

#include "storage/sim/random.h"
#include "tools/torture/check/event.h"
#include "tools/torture/check/fault_kind.h"
#include "tools/torture/load/swarm.h"

namespace oncelog::torture {

/// Injects at most one outage at a time.
class Outage {
 public:
  /// For `Machine::start_process_now`.
  const std::shared_ptr<FaultPlan>& plan() const { return plan_; }

  /// Calls that need a descriptor fail with EMFILE, starting within `delay_max` calls of each kind.
  void exhaust_descriptors(sim::Random& random, std::uint64_t delay_max);
  /// One of the data directories starts to fail with EIO. REQUIRES: the swarm has two.
  void fail_directory(const Swarm& swarm, const SimDisk& disk, sim::Random& random);
  void end();

  bool is_active() const { return active_; }
  bool has_hit() const { return active_ && plan_->hits() > 0; }
  FaultKind kind() const { return kind_; }
  /// True for a log in the healthy directory while the other one fails.
  bool spares(LogNumber log) const { return (spared_ >> log & 1U) != 0; }

 private:
  std::shared_ptr<FaultPlan> plan_ = std::make_shared<FaultPlan>();
  bool active_ = false;
  FaultKind kind_ = FaultKind::kNoDescriptors;
  std::uint32_t spared_ = 0;  // one bit per log
};

}  // namespace oncelog::torture
