// What the parts of a FaultIo share: the Io below, the plan, and the clock that rules can move.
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
  /// The rule that hits a blocking call; one that delays has had its effect and is not returned.
  std::optional<FaultRule> next(FaultPoint point, const std::string& path,
                                const std::string& second_path = {});

 private:
  void wait(std::int64_t ms);

  std::shared_ptr<Io> inner_;
  std::shared_ptr<FaultPlan> plan_;
  FaultClock clock_;
};

/// What a rule makes of a call that transfers no bytes.
struct FaultOutcome {
  Status status;
  bool skipped = false;  // a lie: success without the call
};

/// Repeats an interrupted call as the real implementations do.
FaultOutcome fault_on(FaultContext& context, FaultPoint point, const std::string& path,
                      const std::string& second_path = {});

}  // namespace oncelog::sim
