// Translates between the classic protocol and a KIP-848 group's state.
#include "tools/broker/groups/rules/classic_members.h"

#include <algorithm>

#include "storage/base/assert.h"
#include "tools/broker/groups/rules/consumer_queries.h"
#include "tools/broker/protocol/messages/embedded_protocol.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

PartitionSet with_topic_ids(const ClusterMetadata& image,
                            const std::vector<ByTopic<std::int32_t>>& topics) {
  PartitionSet out;
  for (const ByTopic<std::int32_t>& topic : topics) {
    for (const std::int32_t number : topic.partitions) {
      if (image.find_partition(topic.topic, number) != nullptr)
        out.emplace(image.topics.at(topic.topic).id, number);
    }
  }
  return out;
}

/// Nothing if the subscription is malformed.
std::optional<MemberReport> classic_report(const ClusterMetadata& image, const GroupMember& member,
                                           const std::vector<GroupProtocol>& protocols) {
  if (protocols.empty()) return std::nullopt;
  const auto subscription = decode_embedded<EmbeddedSubscription>(protocols.front().metadata);
  if (!subscription) return std::nullopt;
  return MemberReport{{.instance = member.instance_id,
                       .rack = subscription->rack == "" ? std::nullopt : subscription->rack,
                       .client_id = member.client_id,
                       .client_host = member.client_host,
                       .topics = {subscription->topics.begin(), subscription->topics.end()},
                       .rebalance_timeout_ms = member.rebalance_timeout_ms,
                       .classic = ClassicProfile{member.session_timeout_ms, protocols}},
                      with_topic_ids(image, subscription->owned)};
}

const GroupProtocol* find_common_protocol(const ConsumerState& state,
                                          const std::vector<GroupProtocol>& protocols) {
  const auto found = std::ranges::find_if(
      protocols, [&](const GroupProtocol& one) { return state.is_common_protocol(one.name); });
  return found == protocols.end() ? nullptr : &*found;
}

KafkaError check_classic_join(const ConsumerState& state, const RuleInput& input,
                              const ClassicJoin& join) {
  const JoinGroupRequest& request = join.request;
  if (is_full_for(state, input, request.member, request.instance))
    return KafkaError::kGroupMaxSizeReached;
  const bool may_mix = input.options.can_upgrade || input.options.can_downgrade ||
                       state.find(request.member) != nullptr;
  if (!may_mix || request.protocol_type != kConsumerProtocolType ||
      find_common_protocol(state, request.protocols) == nullptr)
    return KafkaError::kInconsistentGroupProtocol;
  if (request.member.empty())
    return join.can_rejoin_with_id && !request.instance ? KafkaError::kMemberIdRequired
                                                        : KafkaError::kNone;
  return request.instance ? check_membership(state, request.member, request.instance)
                          : KafkaError::kNone;
}

template <class Request>
KafkaError check_classic_member(const ConsumerState& state, const Request& request) {
  if (const KafkaError error = check_membership(state, request.member, request.instance);
      error != KafkaError::kNone)
    return error;
  const ConsumerMember& member = state.members().at(request.member);
  if (!member.profile.classic) return KafkaError::kUnknownMemberId;
  return request.generation == member.current.epoch ? KafkaError::kNone
                                                    : KafkaError::kIllegalGeneration;
}

const ClassicProfile& classic_profile_of(const ConsumerMember& member) {
  ONCELOG_ASSERT(member.profile.classic.has_value());
  return *member.profile.classic;
}

/// In the version of the member's subscription.
std::string embedded_assignment(const ClusterMetadata& image, const ConsumerMember& member,
                                const PartitionSet& partitions) {
  const auto subscription =
      decode_embedded<EmbeddedSubscription>(classic_profile_of(member).protocols.front().metadata);
  return encode_embedded(EmbeddedAssignment{
      subscription ? std::min(subscription->version, kEmbeddedVersionMax) : std::int16_t{0},
      with_topic_names(image, partitions)});
}

void claim_free_partitions(ConsumerState& state, const std::string& id,
                           const PartitionSet& partitions) {
  ConsumerMember member = state.members().at(id);
  for (const PartitionId& partition : partitions) {
    if (!state.is_held(partition)) member.current.assigned.emplace(partition, member.current.epoch);
  }
  member.target = partition_set(member.current.assigned);
  state.put(id, std::move(member));
}

}  // namespace

JoinGroupResponse apply_classic_join(ConsumerState& state, const RuleInput& input,
                                     const ClassicJoin& join) {
  const JoinGroupRequest& request = join.request;
  const GroupMember joining{
      join.id,
      request.instance,
      join.client.id,
      join.client.host,
      request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms,
      request.session_timeout_ms};
  std::optional<MemberReport> reported = classic_report(input.image, joining, request.protocols);
  JoinGroupResponse response;
  response.error =
      reported ? check_classic_join(state, input, join) : KafkaError::kInconsistentGroupProtocol;
  if (reported && !state.has_room_for(
                      join.id, {reported->profile.topics.begin(), reported->profile.topics.end()}))
    response.error = KafkaError::kGroupMaxSizeReached;
  response.member = response.error == KafkaError::kMemberIdRequired ? join.id : request.member;
  if (!reported || response.error != KafkaError::kNone) return response;
  if (request.member.empty() && request.instance &&
      state.id_of_instance(*request.instance) != nullptr) {
    succeed_member(state, input, *request.instance, join.id);
    reported->owned.emplace();
  }
  if (const ConsumerMember* const known = state.find(join.id);
      known != nullptr && !reported->profile.rack)
    reported->profile.rack = known->profile.rack;
  update_member(state, input, join.id, std::move(*reported));
  response.member = join.id;
  response.generation = state.members().at(join.id).current.epoch;
  response.protocol_type = kConsumerProtocolType;
  response.protocol = request.protocols.front().name;
  return response;
}

SyncGroupResponse classic_sync(const ConsumerState& state, const ClusterMetadata& image,
                               const SyncGroupRequest& request) {
  if (const KafkaError error = check_classic_member(state, request); error != KafkaError::kNone)
    return {error, {}};
  const ConsumerMember& member = state.members().at(request.member);
  const std::string& protocol = classic_profile_of(member).protocols.front().name;
  if (request.protocol_type.value_or(kConsumerProtocolType) != kConsumerProtocolType)
    return {KafkaError::kInconsistentGroupProtocol, {}};
  // A member that joined before the group was converted may name the protocol that was chosen then.
  if (member.current.epoch != state.epochs().target_epoch &&
      member.current.phase != MemberPhase::kRevoking)
    return {KafkaError::kRebalanceInProgress, {}};
  if (request.protocol.value_or(protocol) != protocol)
    return {KafkaError::kInconsistentGroupProtocol, {}};
  return {KafkaError::kNone,
          embedded_assignment(image, member, partition_set(member.current.assigned)),
          request.protocol_type, request.protocol};
}

KafkaError classic_heartbeat(ConsumerState& state, const RuleInput& input,
                             const HeartbeatRequest& request) {
  if (const KafkaError error = check_classic_member(state, request); error != KafkaError::kNone)
    return error;
  const ConsumerMember& member = state.members().at(request.member);
  const MemberAssignment& current = member.current;
  const auto is_available = [&](const PartitionId& partition) {
    return current.assigned.contains(partition) || !state.is_held(partition);
  };
  // Without the heartbeats of a KIP-848 member, only a join computes the next target.
  const bool are_all_classic = state.classic_members() == std::ssize(state.members());
  if (are_all_classic && has_metadata_changed(state, input))
    return KafkaError::kRebalanceInProgress;
  const std::int32_t latest = are_all_classic ? state.epochs().epoch : state.epochs().target_epoch;
  const bool must_join =
      current.epoch != latest || current.phase == MemberPhase::kRevoking ||
      (current.phase == MemberPhase::kWaiting && std::ranges::all_of(member.target, is_available));
  return must_join ? KafkaError::kRebalanceInProgress : KafkaError::kNone;
}

Result<ConsumerState> upgrade_group(const GroupMetadata& classic, const MemberProtocols& protocols,
                                    const RuleInput& input) {
  ConsumerState state;
  if (classic.members.empty()) return state;
  const auto refuse = [&](const char* why) {
    return make_error(
        ErrorCode::kUnsupported,
        text("classic group {} cannot be converted while it has members: {}", classic.group, why));
  };
  if (!input.options.can_upgrade) return refuse("group.consumer.migration.policy forbids it");
  if (classic.protocol_type != kConsumerProtocolType) return refuse("they are not consumers");
  std::map<std::string, PartitionSet> owned;
  for (const GroupMember& member : classic.members) {
    const std::optional<MemberReport> reported =
        classic_report(input.image, member, protocols.at(member.id));
    const auto assignment = member.assignment.empty()
                                ? EmbeddedAssignment()
                                : decode_embedded<EmbeddedAssignment>(member.assignment);
    if (!reported || !assignment) return refuse("a subscription or assignment is malformed");
    if (!assignment->user_data.empty()) return refuse("their assignor passes user data");
    state.put(member.id,
              ConsumerMember{reported->profile, {}, {classic.generation, classic.generation}});
    claim_free_partitions(state, member.id, with_topic_ids(input.image, assignment->topics));
    owned[member.id] = reported->owned.value_or(PartitionSet());
  }
  // During a rebalance, cooperative consumers own partitions that no assignment lists.
  for (const auto& [id, partitions] : owned)
    claim_free_partitions(state, id, partitions);
  state.set_epochs({.epoch = classic.generation, .target_epoch = classic.generation});
  state.keep_changes();
  return state;
}

GroupMetadata downgrade_group(const ConsumerState& state, const ClusterMetadata& image) {
  GroupMetadata out{.group = {}, .protocol_type = kConsumerProtocolType};
  for (const auto& [id, member] : state.members()) {
    const MemberProfile& profile = member.profile;
    const ClassicProfile& classic = classic_profile_of(member);
    const GroupProtocol* const common = find_common_protocol(state, classic.protocols);
    if (!out.protocol)
      out.protocol = (common != nullptr ? *common : classic.protocols.front()).name;

    out.generation = std::max(out.generation, member.current.epoch);
    out.members.push_back({id, profile.instance, profile.client_id, profile.client_host,
                           profile.rebalance_timeout_ms, classic.session_timeout_ms,
                           classic.protocols.front().metadata,
                           embedded_assignment(image, member, member.current.held())});
  }
  return out;
}

}  // namespace oncelog::tools::broker
