// Checks the recovered logs one by one.
#include "tools/torture/check/check.h"

#include "tools/torture/check/log_check.h"

namespace oncelog::torture {

CheckResult RecoveryCheck::run(const std::vector<std::shared_ptr<Log>>& logs,
                               const std::vector<Error>& errors, const History& history,
                               const CheckOptions& options) {
  CheckResult out;
  out.violations = history.violations();
  out.logs.resize(history.logs());
  for (std::size_t n = 0; n < history.logs(); ++n) {
    const auto number = static_cast<LogNumber>(n);
    const bool is_corrupted = (options.damaged >> n & 1U) != 0;
    if (!options.running)
      out.checks.count(is_corrupted ? Invariant::kDamageSilent : Invariant::kDoesNotOpen);
    if (n < logs.size() && logs[n]) {
      LogCheck(number, *logs[n], history, options, {buffer_, replay_, shorter_}, out).run();
      continue;
    }
    const Error error = n < errors.size() ? errors[n] : Error{};
    if (is_corrupted && error.code == ErrorCode::kDamaged) continue;
    out.violations.push_back(
        {Invariant::kDoesNotOpen, number, "the log does not open: " + to_string(error)});
  }
  return out;
}

CheckResult check_recovered(const std::vector<std::shared_ptr<Log>>& logs,
                            const std::vector<Error>& errors, const History& history,
                            const CheckOptions& options) {
  return RecoveryCheck().run(logs, errors, history, options);
}

}  // namespace oncelog::torture
