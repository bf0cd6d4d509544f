// JoinGroup: admits members, and completes the rebalance that starts the next generation.
#include <algorithm>
#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/groups/group.h"
#include "tools/broker/net/lifetime.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int16_t kSkipAssignmentVersion = 9;
/// If only static members are left and none has rejoined, the rebalance waits for another rebalance
/// timeout. Clients choose that timeout, and 0 would make the timer spin, so this is its minimum.
/// It delays no response, because no JoinGroup request is pending.
constexpr std::int32_t kAbsentWaitMsMin = 1'000;

const std::string* find_metadata(const std::vector<GroupProtocol>& protocols,
                                 const std::string& name) {
  const auto found = std::find_if(protocols.begin(), protocols.end(),
                                  [&](const GroupProtocol& one) { return one.name == name; });
  return found == protocols.end() ? nullptr : &found->metadata;
}

}  // namespace

void Group::join(const RequestContext& context, const JoinGroupRequest& request,
                 const Reply<JoinGroupResponse>& reply) {
  const auto refuse = [&](KafkaError error) {
    JoinGroupResponse response;
    response.error = error;
    response.member = request.member;
    world_.loop.post([reply, response] { reply(response); });
  };
  if (!supports(request)) return refuse(KafkaError::kInconsistentGroupProtocol);
  if (request.member.empty()) {
    const Member* const known = request.instance ? find_instance(*request.instance) : nullptr;
    if (known != nullptr) return replace_static(std::string(known->id), context, request, reply);
    if (members_.size() + promised_.size() >= world_.options.members_max)
      return refuse(KafkaError::kGroupMaxSizeReached);
    if (context.version >= kIdFirstVersion && !request.instance)
      return promise_id(context, request, reply);
    return admit(make_member_id(world_, request.instance.value_or(context.client_id)), context,
                 request, reply);
  }
  if (const auto promised = promised_.find(request.member); promised != promised_.end()) {
    stop_timer(promised->second);
    promised_.erase(promised);
    admit(request.member, context, request, reply);
    return;
  }
  const KafkaError error = check_identity(request.member, request.instance);
  if (error != KafkaError::kNone) return refuse(error);
  rejoin(members_.at(request.member), context, request, reply);
}

/// Whether the request has the group's protocol type, and a protocol that every member supports.
bool Group::supports(const JoinGroupRequest& request) const {
  if (request.protocol_type.empty() || request.protocols.empty()) return false;
  if (members_.empty()) return true;
  return request.protocol_type == protocol_type_ &&
         std::any_of(request.protocols.begin(), request.protocols.end(),
                     [&](const GroupProtocol& protocol) {
                       return std::all_of(members_.begin(), members_.end(), [&](const auto& one) {
                         return find_metadata(one.second.protocols, protocol.name) != nullptr;
                       });
                     });
}

void Group::promise_id(const RequestContext& context, const JoinGroupRequest& request,
                       const Reply<JoinGroupResponse>& reply) {
  JoinGroupResponse response;
  response.error = KafkaError::kMemberIdRequired;
  response.member = make_member_id(world_, context.client_id);
  promised_[response.member] =
      world_.loop.after(request.session_timeout_ms, [this, id = response.member] {
        promised_.erase(id);
        complete_if_all_joined();
      });
  world_.loop.post([reply, response] { reply(response); });
}

void Group::admit(const std::string& id, const RequestContext& context,
                  const JoinGroupRequest& request, const Reply<JoinGroupResponse>& reply) {
  if (members_.empty()) protocol_type_ = request.protocol_type;
  Member& member = members_[id];
  member.id = id;
  member.instance = request.instance;
  member.knows_its_id = id == request.member;
  if (leader_.empty()) leader_ = id;
  newcomer_ = true;
  wait_for_join(member, context, request, reply);
  rebalance();
}

void Group::rejoin(Member& member, const RequestContext& context, const JoinGroupRequest& request,
                   const Reply<JoinGroupResponse>& reply) {
  // A leader rejoins a stable group to request a new assignment, as when a topic gains partitions.
  const bool settled =
      state_ == GroupState::kCompleting || (state_ == GroupState::kStable && member.id != leader_);
  if (settled && member.protocols == request.protocols) {
    keep_alive(member);
    world_.loop.post([reply, response = generation_for(member)] { reply(response); });
    return;
  }
  wait_for_join(member, context, request, reply);
  rebalance();
}

/// A static member has restarted, or a second process uses its `group.instance.id`. The caller
/// takes over the membership under a new member id, and pending requests of the old id fail with
/// FENCED_INSTANCE_ID.
void Group::replace_static(const std::string& old_id, const RequestContext& context,
                           const JoinGroupRequest& request, const Reply<JoinGroupResponse>& reply) {
  auto node = members_.extract(old_id);
  ONCELOG_ASSERT(!node.empty());
  JoinGroupResponse fenced;
  fenced.error = KafkaError::kFencedInstanceId;
  answer_join(node.mapped(), fenced);
  answer_sync(node.mapped(), KafkaError::kFencedInstanceId);
  stop_timer(node.mapped().session);
  const std::string id = make_member_id(world_, *request.instance);
  node.key() = id;
  node.mapped().id = id;
  node.mapped().knows_its_id = true;  // it can rejoin by its instance id
  Member& member = members_.insert(std::move(node)).position->second;
  if (unsynced_.erase(old_id) > 0) unsynced_.insert(id);
  const std::string old_leader = std::exchange(leader_, leader_ == old_id ? id : leader_);

  wait_for_join(member, context, request, reply);
  if (state_ != GroupState::kStable || choose_protocol() != protocol_) return rebalance();
  // A stable group would not distribute a new assignment. A returning leader must still learn the
  // subscriptions, because it watches their topics for new partitions (KIP-814). Clients that
  // cannot skip the assignment are treated as followers.
  JoinGroupResponse response = generation_for(member);
  if (context.version >= kSkipAssignmentVersion) {
    response.skip_assignment = leader_ == id;
  } else {
    response.leader = old_leader;
    response.members.clear();
  }
  world_.store(metadata(), guard(weak_from_this(), [this, id, response](const Status& stored) {
                 // A rebalance that began meanwhile responds instead.
                 if (generation_ != response.generation) return;
                 const auto found = members_.find(id);
                 if (found == members_.end() || state_ != GroupState::kStable) return;
                 JoinGroupResponse outcome = response;
                 if (!stored.ok()) outcome.error = KafkaError::kCoordinatorNotAvailable;
                 answer_join(found->second, std::move(outcome));
               }));
}

void Group::wait_for_join(Member& member, const RequestContext& context,
                          const JoinGroupRequest& request, const Reply<JoinGroupResponse>& reply) {
  JoinGroupResponse again;
  again.error = KafkaError::kRebalanceInProgress;
  again.member = member.id;
  answer_join(member, again);  // a JoinGroup that is pending on another connection
  stop_timer(member.session);
  member.client_id = context.client_id;
  member.client_host = '/' + context.client_host;
  member.session_timeout_ms = request.session_timeout_ms;
  member.rebalance_timeout_ms =
      request.rebalance_timeout_ms < 0 ? request.session_timeout_ms : request.rebalance_timeout_ms;
  member.protocols = request.protocols;
  member.joining = reply;
  member.join = ++joins_;
  context.caller->when_closed(
      context.number, guard(weak_from_this(),
                            [this, id = member.id, join = member.join] { caller_gone(id, join); }));
}

/// The client has closed its side of the connection. A member that knows its id can join again.
void Group::caller_gone(const std::string& id, std::uint64_t join) {
  const auto found = members_.find(id);
  if (found == members_.end() || !found->second.joining || found->second.join != join) return;
  if (!found->second.knows_its_id) return remove(id);
  JoinGroupResponse again;
  again.error = KafkaError::kRebalanceInProgress;
  again.member = id;
  answer_join(found->second, again);
}

void Group::rebalance() {
  if (state_ == GroupState::kCompleting) answer_syncs(KafkaError::kRebalanceInProgress);
  const bool first = state_ == GroupState::kEmpty;
  if (state_ != GroupState::kPreparing) {
    state_ = GroupState::kPreparing;
    gathering_ = first && world_.options.initial_delay_ms > 0;
    if (gathering_) {
      gather(std::max(rebalance_timeout_ms(), world_.options.initial_delay_ms));
    } else {
      start_phase(rebalance_timeout_ms(), [this] { complete_join(); });
    }
  }
  complete_if_all_joined();
}

/// Consumers that are started together should not see a rebalance for each of them.
void Group::gather(std::int64_t left_ms) {
  const std::int64_t now_ms = std::min<std::int64_t>(world_.options.initial_delay_ms, left_ms);
  newcomer_ = false;
  start_phase(now_ms, [this, left_ms = left_ms - now_ms] {
    if (newcomer_ && left_ms > 0) {
      gather(left_ms);
    } else {
      complete_join();
    }
  });
}

void Group::complete_if_all_joined() {
  if (state_ != GroupState::kPreparing || gathering_ || !promised_.empty()) return;
  const bool all = std::all_of(members_.begin(), members_.end(),
                               [](const auto& one) { return one.second.joining != nullptr; });
  if (all) complete_join();
}

void Group::complete_join() {
  gathering_ = false;
  bool anybody = false;
  std::vector<std::string> absent;
  for (const auto& [id, member] : members_) {
    anybody = anybody || member.joining != nullptr;
    // Static members keep their place until their session ends.
    if (!member.joining && !member.instance) absent.push_back(id);
  }
  for (const std::string& id : absent) {
    world_.activity.log(Level::kWarn, "member_expired", name_,
                        text("group {}: member {} did not rejoin in time", name_, id));
    forget(id);
  }
  if (members_.empty()) return become_empty();
  if (!anybody) {
    return start_phase(std::max(rebalance_timeout_ms(), kAbsentWaitMsMin),
                       [this] { complete_join(); });
  }

  generation_ = generation_ == std::numeric_limits<std::int32_t>::max() ? 1 : generation_ + 1;
  elect_leader();
  protocol_ = choose_protocol();
  state_ = GroupState::kCompleting;
  assigning_ = false;
  unsynced_.clear();
  start_phase(rebalance_timeout_ms(), [this] { drop_unsynced(); });
  for (auto& [id, member] : members_) {
    member.assignment.clear();
    unsynced_.insert(id);
    answer_join(member, generation_for(member));
  }
}

void Group::elect_leader() {
  const auto leader = members_.find(leader_);
  if (leader != members_.end() && leader->second.joining) return;
  for (const auto& [id, member] : members_) {
    if (!member.joining) continue;
    leader_ = id;
    return;
  }
}

/// Each member votes for the first of its protocols that all members support. The leader's order of
/// preference breaks a tie.
std::string Group::choose_protocol() const {
  std::map<std::string, std::size_t> known;
  for (const auto& [id, member] : members_) {
    for (const GroupProtocol& protocol : member.protocols)
      ++known[protocol.name];
  }
  std::map<std::string, std::size_t> votes;
  for (const auto& [id, member] : members_) {
    const auto vote = std::find_if(
        member.protocols.begin(), member.protocols.end(),
        [&](const GroupProtocol& protocol) { return known[protocol.name] >= members_.size(); });
    if (vote != member.protocols.end()) ++votes[vote->name];
  }
  const auto leader = members_.find(leader_);
  std::string best;
  for (const GroupProtocol& protocol :
       (leader == members_.end() ? members_.begin() : leader)->second.protocols) {
    if (best.empty() || votes[protocol.name] > votes[best]) best = protocol.name;
  }
  return best;
}

JoinGroupResponse Group::generation_for(const Member& member) const {
  JoinGroupResponse response;
  response.generation = generation_;
  response.protocol = protocol_;
  response.protocol_type = protocol_type_;
  response.leader = leader_;
  response.member = member.id;
  if (member.id != leader_) return response;
  response.members.reserve(members_.size());
  for (const auto& [id, one] : members_) {
    const std::string* const metadata = find_metadata(one.protocols, protocol_);
    response.members.push_back({id, one.instance, metadata == nullptr ? std::string() : *metadata});
  }
  return response;
}

}  // namespace oncelog::tools::broker
