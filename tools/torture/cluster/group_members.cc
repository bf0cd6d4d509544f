// Each member sends one heartbeat at a time, and takes its time to release partitions.
#include "tools/torture/cluster/group_members.h"

#include <algorithm>

namespace oncelog::tools::broker::simulation {

namespace {

constexpr const char* kReaderGroup = "readers";
constexpr std::int32_t kReaderRebalanceMs = 3000;

}  // namespace

GroupMembers::GroupMembers(RunContext& run)
    : run_(run), members_(static_cast<std::size_t>(run.between(2, 4))) {
  for (Member& member : members_) {
    member.client = std::make_unique<ClusterClient>(run, text("member {}", starts_));
    member.request.group = kReaderGroup;
    member.request.rebalance_timeout_ms = kReaderRebalanceMs;
    if (run.random().percent(30)) member.request.instance = member.client->name();
    restart(member);
    run_.after(0, 1500, [this, &member] { send(member); });
  }
}

void GroupMembers::restart(Member& member) {
  member.request.member = text("m{}-{}", run_.between(0, 9), ++starts_);
  member.request.epoch = kJoinEpoch;
  member.assigned.clear();
  member.owned.clear();
  member.lease_end_ms = 0;
  member.reconciled_ms = run_.cluster().elapsed_ms();

  choose_subscription(member.request);
}

void GroupMembers::choose_subscription(ConsumerHeartbeatRequest& request) {
  request.topics = std::vector<std::string>{
      kEventsTopic, run_.random().percent(70) ? kOrdersTopic : kScratchTopic};
  request.pattern = run_.random().percent(30) ? "ord.*|scr.*" : "";
  request.assignor = run_.random().percent(30) ? kRangeAssignor : kUniformAssignor;
}

void GroupMembers::act(Member& member) {
  const std::int64_t choice = run_.is_calm() ? 99 : run_.between(0, 99);
  if (choice >= 50) member.owned = member.assigned;
  if (choice < 2) return run_.after(1000, 3500, [this, &member] { send(member); });
  if (choice < 8) {
    member.owned.clear();
    member.request.epoch = member.request.instance && choice < 6 ? kStaticLeaveEpoch : kLeaveEpoch;
  } else if (choice < 16) {
    choose_subscription(member.request);
  }
  send(member);
}

void GroupMembers::send(Member& member) {
  member.client->locate(group_route(kReaderGroup), [this, &member](ClusterClient::Location at) {
    const auto received = [this, &member, sent_ms = run_.cluster().elapsed_ms()](
                              const std::optional<ConsumerHeartbeatResponse>& response) {
      on_response(member, sent_ms,
                  response.value_or(ConsumerHeartbeatResponse{KafkaError::kNetworkException}));
    };
    member.request.owned = grouped_by_id(member.owned);
    member.client->wire().send<ConsumerHeartbeatResponse>({at.node, api::kConsumerHeartbeat, 1},
                                                          member.request, received);
  });
}

void GroupMembers::on_response(Member& member, std::int64_t sent_ms,
                               const ConsumerHeartbeatResponse& response) {
  using enum KafkaError;
  const KafkaError error = response.error;
  // A join declares that the member owns nothing. If this one is only delayed, the coordinator
  // cannot distinguish it from a new one, so the next attempt takes another id.
  if (error == kNetworkException && member.request.epoch == kJoinEpoch)
    member.request.member += '+';
  if (is_retriable_error(error) || error == kUnreleasedInstanceId)
    return member.client->back_off(group_route(kReaderGroup), error,
                                   [this, &member] { send(member); });
  run_.trace().line("{}: {} sent epoch {} at {} ms, got error {} and epoch {}",
                    member.client->name(), member.request.member, member.request.epoch, sent_ms,
                    static_cast<int>(error), response.epoch);
  if (error != kNone || member.request.epoch < kJoinEpoch) {
    const bool is_removed = error == kUnknownMemberId || error == kFencedInstanceId;
    member.client->check_error(api::kConsumerHeartbeat, error,
                               error == kFencedMemberEpoch || is_removed);
    run_.note(error == kNone ? "members_left" : "members_fenced");
    restart(member);
    return run_.after(0, 600, [this, &member] { send(member); });
  }
  member.request.epoch = response.epoch;
  member.assigned = partition_set(response.assignment.value_or(std::vector<PartitionsById>()));
  for (const PartitionId& partition : member.assigned) {
    if (member.owned.insert(partition).second) run_.note("partitions_assigned");
  }
  if (member.owned == member.assigned) member.reconciled_ms = sent_ms;
  const std::int32_t session_ms =
      run_.cluster().machine(1).options().group.consumer.session_timeout.ms;
  member.lease_end_ms = std::min(sent_ms + session_ms, member.reconciled_ms + kReaderRebalanceMs);
  check_sole_owner(member);
  run_.after(20, 300, [this, &member] { act(member); });
}

bool GroupMembers::has_lease(const Member& member) {
  return run_.cluster().elapsed_ms() < member.lease_end_ms;
}

void GroupMembers::check_sole_owner(const Member& member) {
  for (const Member& other : members_) {
    if (&other == &member || !has_lease(member) || !has_lease(other)) continue;
    const auto shared = std::ranges::find_first_of(member.owned, other.owned);
    run_.check(Invariant::kTwoOwners, shared == member.owned.end(), [&] {
      return text("{} and {} both own {}-{}", member.request.member, other.request.member,
                  run_.controller().topic_name(shared->first), shared->second);
    });
  }
}

std::string GroupMembers::unfinished() {
  std::size_t owned = 0;
  for (const Member& member : members_) {
    if (!has_lease(member) || member.owned != member.assigned ||
        member.request.epoch != members_.front().request.epoch)
      return text("{} has no stable assignment; {}", member.client->name(),
                  member.client->last_error());
    for (const auto& [id, number] : member.owned)
      owned += run_.controller().topic_name(id) == kEventsTopic ? 1U : 0U;
  }
  const std::size_t count = run_.controller().state().topics.at(kEventsTopic).partitions.size();
  return owned == count
             ? ""
             : text("the group owns {} of the {} partitions of {}", owned, count, kEventsTopic);
}

}  // namespace oncelog::tools::broker::simulation
