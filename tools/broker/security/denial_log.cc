// Operations and resource types are spelled as kafka-acls and Kafka's authorizer log spell them.
#include "tools/broker/security/denial_log.h"

#include <array>
#include <string>

#include "tools/broker/net/event_log.h"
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
  // Names come from the client, so they appear only in the message, which is escaped.
  const std::string message = describe_denial(denial);
  const std::lock_guard lock(mutex_);
  if (!limit_.admit(now_ms, denial.principal, message)) return;
  log_event(Level::kWarn, "access_denied", denial.host,
            message + limit_.take_suppressed_text("denial"));
}

}  // namespace oncelog::tools::broker
