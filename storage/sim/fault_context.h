// The state that the parts of a FaultIo share: the inner Io, the plan and an adjustable clock.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/fault_io.h"

namespace oncelog::sim {

class FaultClock final : public Clock {
 public:
  FaultClock(std::shared_ptr<Io> inner, std::shared_ptr<FaultPlan> plan)
      : inner_(std::move(inner)), plan_(std::move(plan)) {}
  std::int64_t wall_ms() override { return inner_->clock().wall_ms() + plan_->wall_offset_ms(); }
  std::int64_t monotonic_ns() override { return inner_->clock().monotonic_ns(); }
  void sleep_ns(std::int64_t duration_ns) override { inner_->clock().sleep_ns(duration_ns); }

 private:
  std::shared_ptr<Io> inner_;
  std::shared_ptr<FaultPlan> plan_;
};

class FaultContext {
 public:
  FaultContext(std::shared_ptr<Io> inner, std::shared_ptr<FaultPlan> plan);

  FaultPlan& plan() { return *plan_; }
  Clock& clock() { return clock_; }
  /// The rule that a blocking call triggers, if any. A delay is applied here and not returned.
  std::optional<FaultRule> next(FaultPoint point, const std::string& path,
                                const std::string& second_path = {});

 private:
  void wait(std::int64_t ms);

  std::shared_ptr<Io> inner_;
  std::shared_ptr<FaultPlan> plan_;
  FaultClock clock_;
};

/// The effect of a rule on a call that transfers no bytes.
struct FaultOutcome {
  Status status;
  bool skipped = false;  // report success without making the call
};

/// Applies the plan to one call, retrying interrupted calls as the real backends do.
FaultOutcome fault_on(FaultContext& context, FaultPoint point, const std::string& path,
                      const std::string& second_path = {});

}  // namespace oncelog::sim
