// Operations and resource types are spelled as kafka-acls and Kafka's authorizer log spell them.
#include "tools/broker/authorization/denial_log.h"

#include <array>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

std::string describe_denial(const Denial& denial) {
  constexpr std::array kOperations{"Unknown",
                                   "Any",
                                   "All",
                                   "Read",
                                   "Write",
                                   "Create",
                                   "Delete",
                                   "Alter",
                                   "Describe",
                                   "ClusterAction",
                                   "DescribeConfigs",
                                   "AlterConfigs",
                                   "IdempotentWrite",
                                   "CreateTokens",
                                   "DescribeTokens",
                                   "TwoPhaseCommit"};
  constexpr std::array kTypes{
      "Unknown", "Any", "Topic", "Group", "Cluster", "TransactionalId", "DelegationToken", "User"};
  constexpr std::size_t kNameBytesMax = 255;
  return text("{} is denied {} on {} '{}'", denial.principal.substr(0, kNameBytesMax),
              kOperations.at(static_cast<std::size_t>(denial.operation)),
              kTypes.at(static_cast<std::size_t>(denial.type)),
              denial.name.substr(0, kNameBytesMax));
}

}  // namespace

void DenialLog::report(std::int64_t now_ms, const Denial& denial) {
  ++count_;
  if (now_ms < window_start_ms_ || now_ms - window_start_ms_ >= kWindowMs) {
    window_start_ms_ = now_ms;
    logged_.clear();
    principals_.clear();
  }
  const bool has_room =
      logged_.size() < kLinesPerWindow && principals_.count(denial.principal) < kLinesPerPrincipal;
  // Names come from the client, so they appear only in the message, which is escaped.
  std::string message = has_room ? describe_denial(denial) : "";
  if (!has_room || !logged_.insert(message).second) {
    ++suppressed_;
    return;
  }
  principals_.emplace(denial.principal);
  if (suppressed_ > 0)
    message += text("; {} earlier denials were not logged", std::exchange(suppressed_, 0));
  log_event(Level::kWarn, "access_denied", denial.host, message);
}

}  // namespace oncelog::tools::broker
