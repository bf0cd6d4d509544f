// ConsumerGroupHeartbeat and ConsumerGroupDescribe.
#include <utility>

#include "tools/broker/groups/groups.h"
#include "tools/broker/groups/topic_pattern.h"
#include "tools/broker/handlers/coordinators/group_apis.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/requests/repeated.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

Refusal check_group_version(const Node& broker) {
  if (!broker.is_member() || broker.image().feature_level("group.version") > 0) return {};
  return {KafkaError::kUnsupportedVersion,
          "the consumer protocol needs the feature group.version=1; use group.protocol=classic"};
}

KafkaError check_group_id(CoordinatorServices& broker, const std::string& group) {
  const KafkaError error = broker.coordination().check(KeyType::kGroup, group);
  return error == KafkaError::kNone && !broker.offsets()->log_of(group).ok()
             ? KafkaError::kInvalidGroupId
             : error;
}

/// The member's pattern if it has not been matched in this version of the topics and ACLs.
/// Otherwise empty.
std::string stale_pattern(const ConsumerState* state, const ConsumerHeartbeatRequest& request,
                          std::uint64_t version) {
  if (request.epoch < kJoinEpoch) return {};
  const ConsumerMember* const member = state == nullptr ? nullptr : state->find(request.member);
  if (member == nullptr) return request.pattern.value_or("");
  const std::string pattern =
      request.pattern.value_or(request.epoch == kJoinEpoch ? "" : member->profile.pattern);
  const auto matches = state->patterns().find(pattern);
  return matches != state->patterns().end() && matches->second.checked_version == version
             ? std::string()
             : pattern;
}

/// A pattern matches only the topics that the client may describe.
void resolve_and_beat(CoordinatorServices& broker, const Access& access,
                      const ConsumerHeartbeat& beat,
                      const Reply<ConsumerHeartbeatResponse>& reply) {
  const auto resolved = [&broker, access, beat,
                         reply](const Result<std::vector<std::string>>& topics) {
    if (!topics.ok()) return reply({KafkaError::kInvalidRegularExpression, topics.error().message});
    if (const KafkaError error = check_group_id(broker, beat.request.group);
        error != KafkaError::kNone)
      return reply({error});
    ConsumerHeartbeat complete = beat;
    for (const std::string& topic : *topics) {
      if (access.would_allow(AclOperation::kDescribe, ResourceType::kTopic, topic))
        complete.matches.topics.push_back(topic);
    }
    broker.groups().consumer_heartbeat(std::move(complete), reply);
  };
  const ConsumerState* const state = broker.groups().find_consumers(beat.request.group);
  const bool is_accepted = state != nullptr && state->patterns().contains(beat.resolved_pattern);
  ask_on(
      broker.loop(), is_accepted ? kPatternPool : kNewPatternPool,
      [pattern = beat.resolved_pattern, names = broker.groups().topic_hashes().names()] {
        return match_topics(pattern, *names);
      },
      resolved);
}

ConsumerDescribeResponse::Group describe_consumer_group(CoordinatorServices& broker,
                                                        const std::string& name) {
  if (const Refusal refusal = check_group_version(broker); refusal.error != KafkaError::kNone)
    return {refusal.error, refusal.message};
  if (const KafkaError error = check_group_id(broker, name); error != KafkaError::kNone)
    return {error};
  const ConsumerState* const state = broker.groups().find_consumers(name);
  if (state != nullptr) return describe_consumers(*state, broker.groups().rule_input(name));
  // Kafka's tools show this text.
  return {KafkaError::kGroupIdNotFound,
          text("Group {} {}.", name,
               broker.groups().all().contains(name) ? "is not a consumer group" : "not found")};
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.
void consumer_heartbeat(CoordinatorServices& broker, const RequestContext& context,
                        ConsumerHeartbeatRequest request, Reply<ConsumerHeartbeatResponse> reply) {
  Refusal refusal = check_group_version(broker);
  if (refusal.error == KafkaError::kNone)
    refusal = check_heartbeat_form(request, context.version, broker.options().group.consumer);
  if (refusal.error == KafkaError::kNone) refusal.error = check_group_id(broker, request.group);
  if (refusal.error != KafkaError::kNone) return reply({refusal.error, refusal.message});

  Groups& groups = broker.groups();
  const Access access = broker.access(context);
  groups.topic_hashes().refresh(broker.image());
  const std::uint64_t version = groups.topic_hashes().version() + access.acl_version();
  std::string pattern = stale_pattern(groups.find_consumers(request.group), request, version);
  ConsumerHeartbeat beat{std::move(request),
                         {context.client_id, '/' + context.client_host},
                         std::move(pattern),
                         {{}, broker.image().log_end - 1, broker.loop().now_ms(), version}};
  beat.may_be_replaced = broker.has_lost_controller();
  if (!beat.resolved_pattern.empty()) return resolve_and_beat(broker, access, beat, reply);
  groups.consumer_heartbeat(std::move(beat), reply);
}

void consumer_describe(CoordinatorServices& broker, const RequestContext&,
                       ConsumerDescribeRequest request, Reply<ConsumerDescribeResponse> reply) {
  drop_repeated(request.groups);
  ConsumerDescribeResponse response;
  for (const std::string& name : request.groups) {
    ConsumerDescribeResponse::Group& group =
        response.groups.emplace_back(describe_consumer_group(broker, name));
    group.name = name;
    if (request.operations && group.error == KafkaError::kNone) group.operations = kGroupOperations;
  }
  reply(std::move(response));
}
// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
