// Applies fault rules and delays to blocking calls.
#include "storage/sim/fault_context.h"

#include "storage/io/pause.h"
#include "storage/io/transfer.h"
#include "storage/sim/errno_error.h"

namespace oncelog::sim {

FaultContext::FaultContext(std::shared_ptr<Io> inner, std::shared_ptr<FaultPlan> plan)
    : inner_(std::move(inner)), plan_(std::move(plan)), clock_(inner_, plan_) {}

std::optional<FaultRule> FaultContext::next(FaultPoint point, const std::string& path,
                                            const std::string& second_path) {
  std::optional<FaultRule> rule = plan_->next(point, path, second_path);
  if (!rule || rule->delay_ms == 0) return rule;
  wait(rule->delay_ms);
  return std::nullopt;
}

void FaultContext::wait(std::int64_t ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  static_cast<void>(pause(*inner_, ms * kNsPerMs));  // time does not advance for a dead process
}

FaultOutcome fault_on(FaultContext& context, FaultPoint point, const std::string& path,
                      const std::string& second_path) {
  Transfer transfer(IoRequest::Kind::kSync, 0);
  for (;;) {
    const std::optional<FaultRule> rule = context.next(point, path, second_path);
    if (!rule) return {};
    if (rule->lie) return {{}, true};
    if (transfer.advance(-rule->sys_errno) == Transfer::Next::kFail)
      return {errno_error(transfer.error_number(), path), false};
  }
}

}  // namespace oncelog::sim
