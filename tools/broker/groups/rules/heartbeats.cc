// Validates and applies the joins, heartbeats and leaves of KIP-848 members.
#include "tools/broker/groups/rules/heartbeats.h"

#include <algorithm>

#include "oncelog/coordinator_cluster.h"

#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// Null if the request is well formed.
const char* fault_of_heartbeat(const ConsumerHeartbeatRequest& request, std::int16_t version) {
  const auto is_blank = [](const std::string& value) { return trim_blanks(value).empty(); };
  if (is_blank(request.member) &&
      (version > 0 || request.epoch > 0 || request.epoch == kLeaveEpoch))
    return "the member id is empty";
  if (is_blank(request.group)) return "the group id is empty";
  if (request.instance && is_blank(*request.instance)) return "the instance id is empty";
  if (request.rack && is_blank(*request.rack)) return "the rack id is empty";
  if (!coordinator_partition(request.member, 1).ok()) return "the member id is not UTF-8";
  if (request.epoch < kStaticLeaveEpoch) return "the member epoch is below -2";
  if (request.epoch == kStaticLeaveEpoch && !request.instance)
    return "member epoch -2 needs an instance id";
  if (request.epoch != kJoinEpoch) return nullptr;
  if (request.rebalance_timeout_ms == -1) return "a join needs a rebalance timeout";
  if (!request.owned || !request.owned->empty())
    return "a join needs an empty list of owned partitions";
  return request.topics || request.pattern ? nullptr : "a join needs topic names or a pattern";
}

/// The previous epoch is valid if the response with the current one may have been lost.
bool has_valid_epoch(const MemberAssignment& current, const ConsumerHeartbeatRequest& request) {
  if (request.epoch >= current.epoch) return request.epoch == current.epoch;
  return request.epoch == current.previous_epoch && request.owned &&
         std::ranges::includes(partition_set(current.assigned), partition_set(*request.owned));
}

MemberReport report_of(const ConsumerMember* known, const ConsumerHeartbeat& heartbeat) {
  const ConsumerHeartbeatRequest& request = heartbeat.request;
  MemberReport out{known != nullptr ? known->profile : MemberProfile()};
  MemberProfile& profile = out.profile;
  // A join has the whole subscription, so null means none. Later it means unchanged.
  if (request.epoch == kJoinEpoch) {
    profile.topics.clear();
    profile.pattern.clear();
  }
  if (request.instance) profile.instance = request.instance;
  if (request.rack) profile.rack = request.rack;
  if (request.rebalance_timeout_ms != -1)
    profile.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topics) profile.topics = {request.topics->begin(), request.topics->end()};
  if (request.pattern) profile.pattern = *request.pattern;
  if (request.assignor) profile.assignor = request.assignor;
  profile.client_id = heartbeat.client.id;
  profile.client_host = heartbeat.client.host;
  profile.classic.reset();
  if (request.owned) out.owned = partition_set(*request.owned);
  if (!profile.pattern.empty() && profile.pattern == heartbeat.resolved_pattern)
    out.matches = heartbeat.matches;
  return out;
}

void leave_for_successor(ConsumerState& state, const std::string& id) {
  ConsumerMember member = state.members().at(id);
  member.current.epoch = kStaticLeaveEpoch;
  member.current.revoking.clear();
  for (auto& [partition, epoch] : member.current.assigned)
    epoch = kJoinEpoch;
  state.put(id, std::move(member));
}

}  // namespace

Refusal check_heartbeat_form(const ConsumerHeartbeatRequest& request, std::int16_t version,
                             const ConsumerGroupOptions& options) {
  if (const char* const fault = fault_of_heartbeat(request, version))
    return {KafkaError::kInvalidRequest, fault};
  if (!request.assignor || std::ranges::count(options.assignors, *request.assignor) > 0) return {};
  return {KafkaError::kUnsupportedAssignor, text("assignor {} is not supported; use one of {}",
                                                 *request.assignor, join_list(options.assignors))};
}

Refusal check_heartbeat(const ConsumerState& state, const RuleInput& input,
                        const ConsumerHeartbeat& heartbeat) {
  const ConsumerHeartbeatRequest& request = heartbeat.request;
  if (request.epoch >= kJoinEpoch && is_full_for(state, input, request.member, request.instance))
    return {KafkaError::kGroupMaxSizeReached,
            text("the group has reached group.consumer.max.size, {}", input.options.members_max)};
  if (request.epoch >= kJoinEpoch && request.topics &&
      !state.has_room_for(request.member, *request.topics))
    return {
        KafkaError::kGroupMaxSizeReached,
        text("a group's subscriptions can have {} topic names, {} of them different; use a pattern",
             ConsumerState::kNamesMax, ConsumerState::kDistinctNamesMax)};
  if (request.epoch == kJoinEpoch) {
    // The holder itself joins again if it has lost the response.
    const std::string* const holder =
        request.instance ? state.id_of_instance(*request.instance) : nullptr;
    if (holder == nullptr || *holder == request.member) return {};
    const ConsumerMember& member = state.members().at(*holder);
    if (member.profile.classic || member.current.epoch == kStaticLeaveEpoch) return {};
    return {KafkaError::kUnreleasedInstanceId,
            text("member {} has this instance id until it leaves or its session expires", *holder)};
  }
  const KafkaError error = check_membership(state, request.member, request.instance);
  if (error == KafkaError::kFencedInstanceId)
    return {error, "another member has taken this instance id"};
  if (error != KafkaError::kNone)
    return {error, text("{} is not a member of the group", request.member)};
  const MemberAssignment& current = state.members().at(request.member).current;
  if (request.epoch < kJoinEpoch || has_valid_epoch(current, request)) return {};
  return {KafkaError::kFencedMemberEpoch,
          text("the member has epoch {}, not {}; it must release its partitions and join again",
               current.epoch, request.epoch)};
}

ConsumerHeartbeatResponse apply_heartbeat(ConsumerState& state, const RuleInput& input,
                                          const ConsumerHeartbeat& heartbeat) {
  const ConsumerHeartbeatRequest& request = heartbeat.request;
  const std::string& id = request.member;
  if (heartbeat.may_be_replaced) state.require_write();
  if (const Refusal refusal = check_heartbeat(state, input, heartbeat);
      refusal.error != KafkaError::kNone)
    return {refusal.error, refusal.message};
  if (request.epoch == kLeaveEpoch) remove_member(state, input, id);
  if (request.epoch == kStaticLeaveEpoch) leave_for_successor(state, id);
  if (request.epoch < kJoinEpoch) return {.member = id, .epoch = request.epoch};

  if (request.epoch == kJoinEpoch && request.instance &&
      state.id_of_instance(*request.instance) != nullptr)
    succeed_member(state, input, *request.instance, id);
  const ConsumerMember* const known = state.find(id);
  const HeldPartitions before = known != nullptr ? known->current.assigned : HeldPartitions();
  update_member(state, input, id, report_of(known, heartbeat));

  const MemberAssignment& current = state.members().at(id).current;
  ConsumerHeartbeatResponse response{
      .member = id, .epoch = current.epoch, .interval_ms = input.options.heartbeat_interval.ms};
  // Clients send every field when they join and after an error.
  const bool is_complete =
      request.rebalance_timeout_ms != -1 && (request.topics || request.pattern) && request.owned;
  if (is_complete || current.assigned != before)
    response.assignment = grouped_by_id(partition_set(current.assigned));
  // An outdated assignment must not give back a partition that the member has released since.
  if (is_complete && request.owned && current.assigned == before &&
      !std::ranges::includes(partition_set(*request.owned), partition_set(before)))
    state.require_write();
  return response;
}

}  // namespace oncelog::tools::broker
