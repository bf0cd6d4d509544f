// What the members of a generation ask for, and how it ends.
#include "tools/broker/groups/group.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <random>
#include <span>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Longer names of clients are cut in the ids of their members.
constexpr std::size_t kClientInIdBytesMax = 255;

}  // namespace

std::string make_member_id(GroupWorld& world, std::string_view client) {
  const auto random = [&] {
    return world.random ? static_cast<unsigned>((*world.random)()) : std::random_device()();
  };
  std::size_t size = std::min(client.size(), kClientInIdBytesMax);
  while (size > 0 && size < client.size() &&
         (static_cast<unsigned char>(client[size]) & 0xc0U) == 0x80)
    --size;  // not inside a UTF-8 character
  std::string id(client.substr(0, size));
  for (int i = 0; i < 4; ++i) {
    std::array<char, 16> part{};
    std::snprintf(part.data(), part.size(), "-%08x", random());
    id += part.data();
  }
  return id;
}

std::string_view to_string(GroupState state) noexcept {
  switch (state) {
    case GroupState::kEmpty:
      return "Empty";
    case GroupState::kPreparing:
      return "PreparingRebalance";
    case GroupState::kCompleting:
      return "CompletingRebalance";
    case GroupState::kStable:
      return "Stable";
  }
  return "Dead";
}

Group::Group(GroupWorld& world, std::string name) : world_(world), name_(std::move(name)) {}

Group::Group(GroupWorld& world, const GroupMetadata& stored)
    : world_(world),
      name_(stored.group),
      state_(stored.members.empty() ? GroupState::kEmpty : GroupState::kStable),
      state_ms_(stored.state_ms),
      protocol_type_(stored.protocol_type),
      generation_(stored.generation),
      protocol_(stored.protocol.value_or("")),
      leader_(stored.leader.value_or("")) {
  for (const GroupMember& one : stored.members) {
    Member& member = members_[one.id];
    member.id = one.id;
    member.instance = one.instance_id;
    member.client_id = one.client_id;
    member.client_host = one.client_host;
    member.session_timeout_ms = one.session_timeout_ms;
    member.rebalance_timeout_ms = one.rebalance_timeout_ms;
    member.protocols = {{protocol_, one.subscription}};
    member.assignment = one.assignment;
    member.knows_its_id = true;
    keep_alive(member);
  }
}

Group::~Group() {
  stop_timer(phase_);
  for (auto& [id, timer] : promised_)
    stop_timer(timer);
  for (auto& [id, member] : members_)
    stop_timer(member.session);
}

KafkaError Group::check_identity(const std::string& id,
                                 const std::optional<std::string>& instance) const {
  const auto member = members_.find(id);
  if (member != members_.end() && member->second.instance == instance) return KafkaError::kNone;
  if (instance) {
    const auto holder = std::find_if(members_.begin(), members_.end(), [&](const auto& one) {
      return one.second.instance == instance;
    });
    if (holder == members_.end()) return KafkaError::kUnknownMemberId;
    if (holder->first != id) return KafkaError::kFencedInstanceId;
  }
  return member != members_.end() ? KafkaError::kNone : KafkaError::kUnknownMemberId;
}

KafkaError Group::check_member(const std::string& id, const std::optional<std::string>& instance,
                               std::int32_t generation) const {
  const KafkaError error = check_identity(id, instance);
  if (error != KafkaError::kNone) return error;
  return generation == generation_ ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

Group::Member* Group::find_instance(const std::string& instance) {
  for (auto& [id, member] : members_) {
    if (member.instance == instance) return &member;
  }
  return nullptr;
}

void Group::sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) {
  KafkaError error = check_member(request.member, request.instance, request.generation);
  const bool same_protocol = request.protocol_type.value_or(protocol_type_) == protocol_type_ &&
                             request.protocol.value_or(protocol_) == protocol_;
  if (error == KafkaError::kNone && !same_protocol) error = KafkaError::kInconsistentGroupProtocol;
  if (error == KafkaError::kNone && state_ == GroupState::kPreparing)
    error = KafkaError::kRebalanceInProgress;
  if (error != KafkaError::kNone) {
    world_.loop.post([reply, error] { reply({error, {}}); });
    return;
  }
  Member& member = members_.at(request.member);
  answer_sync(member, KafkaError::kRebalanceInProgress);  // it asks a second time
  unsynced_.erase(member.id);
  member.syncing = reply;
  stop_timer(member.session);
  if (state_ == GroupState::kStable) {
    answer_sync(member, KafkaError::kNone);
  } else if (member.id == leader_ && !assigning_) {
    assign(request);
  }
}

void Group::assign(const SyncGroupRequest& request) {
  assigning_ = true;
  for (const SyncGroupRequest::Assignment& one : request.assignments) {
    const auto member = members_.find(one.member);
    if (member != members_.end()) member->second.assignment = one.assignment;
  }
  state_ms_ = world_.loop.now_ms();
  world_.store(metadata(),
               guard(weak_from_this(), [this, generation = generation_](const Status& stored) {
                 assigned(generation, stored);
               }));
}

void Group::assigned(std::int32_t generation, const Status& stored) {
  // Else somebody came or left meanwhile, and all were told to join again.
  if (generation != generation_ || state_ != GroupState::kCompleting) return;
  if (stored.ok()) {
    world_.activity.log(
        Level::kInfo, "group_rebalanced", name_,
        text("group {}: generation {}, members: {}", name_, generation_, members_.size()));
    state_ = GroupState::kStable;
    answer_syncs(KafkaError::kNone);
    return;
  }
  const bool too_large = stored.error().code == ErrorCode::kMessageTooLarge;
  if (too_large) {
    log_event(
        Level::kWarn, "group_too_large", "groups",
        text("cannot store group {}: {}; raise message.max.bytes", name_, stored.error().message));
  }
  answer_syncs(too_large ? KafkaError::kUnknownServerError : KafkaError::kCoordinatorNotAvailable);
  rebalance();
}

/// Who has joined and then never asked what it is to read would keep its share from the others.
void Group::drop_unsynced() {
  const std::set<std::string> late = std::exchange(unsynced_, {});
  if (late.empty()) return;
  for (const std::string& id : late) {
    world_.activity.log(
        Level::kWarn, "member_expired", name_,
        text("group {}: member {} did not ask for its assignment in time", name_, id));
    forget(id);
  }
  rebalance();
}

void Group::become_empty() {
  stop_timer(phase_);
  state_ = GroupState::kEmpty;
  state_ms_ = world_.loop.now_ms();
  generation_ = generation_ == std::numeric_limits<std::int32_t>::max() ? 1 : generation_ + 1;
  protocol_.clear();
  leader_.clear();
  unsynced_.clear();
  // When this is lost, the members come back with a restart, and go when they are silent.
  world_.store(metadata(), [](const Status&) {});
}

KafkaError Group::heartbeat(const HeartbeatRequest& request) {
  const KafkaError error = check_member(request.member, request.instance, request.generation);
  if (error != KafkaError::kNone) return error;
  keep_alive(members_.at(request.member));
  return state_ == GroupState::kPreparing ? KafkaError::kRebalanceInProgress : KafkaError::kNone;
}

KafkaError Group::leave(const LeaveGroupRequest::Member& who) {
  if (const auto promised = promised_.find(who.id); promised != promised_.end()) {
    stop_timer(promised->second);
    promised_.erase(promised);
    complete_if_all_joined();
    return KafkaError::kNone;
  }
  if (who.id.empty() && who.instance) {
    const Member* const member = find_instance(*who.instance);
    if (member == nullptr) return KafkaError::kUnknownMemberId;
    remove(std::string(member->id));
    return KafkaError::kNone;
  }
  const KafkaError error = check_identity(who.id, who.instance);
  if (error == KafkaError::kNone) remove(who.id);
  return error;
}

KafkaError Group::check_commit(const Committer& who) {
  // Of an empty group anybody may set the offsets: tools, and consumers that share no work.
  if (who.generation < 0 && state_ == GroupState::kEmpty) return KafkaError::kNone;
  const KafkaError error = check_member(who.member, who.instance, who.generation);
  if (error != KafkaError::kNone) return error;
  keep_alive(members_.at(who.member));
  // It knows the generation, and not yet what it reads in it: what it has read was of the last one.
  return state_ == GroupState::kCompleting ? KafkaError::kRebalanceInProgress : KafkaError::kNone;
}

KafkaError Group::check_transactional_commit(const Committer& who) const {
  if (who.generation < 0 && who.member.empty() && !who.instance) return KafkaError::kNone;
  return check_member(who.member, who.instance, who.generation);
}

void Group::fail_waiting(KafkaError error) {
  for (auto& [id, member] : members_) {
    JoinGroupResponse moved;
    moved.error = error;
    if (member.knows_its_id || error == KafkaError::kRebalanceInProgress) moved.member = id;
    answer_join(member, moved);
  }
  answer_syncs(error);
}

void Group::silent(const std::string& id) {
  const auto found = members_.find(id);
  if (found == members_.end() || found->second.joining || found->second.syncing) return;
  world_.activity.log(Level::kWarn, "member_expired", name_,
                      text("group {}: member {} sent no heartbeat for {} ms", name_, id,
                           found->second.session_timeout_ms));
  remove(id);
}

void Group::forget(const std::string& id) {
  const auto found = members_.find(id);
  if (found == members_.end()) return;
  JoinGroupResponse unknown;
  unknown.error = KafkaError::kUnknownMemberId;
  answer_join(found->second, unknown);
  answer_sync(found->second, KafkaError::kUnknownMemberId);
  stop_timer(found->second.session);
  members_.erase(found);
  unsynced_.erase(id);
  if (leader_ == id) leader_.clear();
}

void Group::remove(const std::string& id) {
  forget(std::string(id));
  rebalance();
}

void Group::answer_join(Member& member, JoinGroupResponse response) {
  if (!member.joining) return;
  if (response.error == KafkaError::kNone) member.knows_its_id = true;
  world_.loop.post([reply = std::exchange(member.joining, nullptr),
                    response = std::move(response)] { reply(response); });
  keep_alive(member);
}

void Group::answer_sync(Member& member, KafkaError error) {
  if (!member.syncing) return;
  SyncGroupResponse response{error, {}};
  if (error == KafkaError::kNone) response = {error, member.assignment, protocol_type_, protocol_};
  world_.loop.post([reply = std::exchange(member.syncing, nullptr),
                    response = std::move(response)] { reply(response); });
  keep_alive(member);
}

void Group::answer_syncs(KafkaError error) {
  for (auto& [id, member] : members_)
    answer_sync(member, error);
}

void Group::keep_alive(Member& member) {
  stop_timer(member.session);
  member.session =
      world_.loop.after(member.session_timeout_ms, [this, id = member.id] { silent(id); });
}

void Group::stop_timer(Loop::Timer& timer) {
  if (timer != 0) world_.loop.cancel(std::exchange(timer, 0));
}

void Group::start_phase(std::int64_t ms, std::function<void()> over) {
  stop_timer(phase_);
  phase_ = world_.loop.after(ms, std::move(over));
}

std::int32_t Group::rebalance_timeout_ms() const {
  std::int32_t longest = 0;
  for (const auto& [id, member] : members_)
    longest = std::max(longest, member.rebalance_timeout_ms);
  return longest;
}

std::optional<std::set<std::string>> Group::subscribed_topics() const {
  std::set<std::string> subscribed;
  for (const auto& [id, member] : members_) {
    if (!is_consumer_group()) return std::nullopt;
    for (const GroupProtocol& protocol : member.protocols) {
      // Every version of a subscription begins with these two fields.
      std::string bytes = protocol.metadata;
      Wire wire(std::as_writable_bytes(std::span(bytes)), {});
      std::int16_t version = 0;
      std::vector<std::string> topics;
      wire.int16(version);
      wire.array(topics);
      if (!wire.ok()) return std::nullopt;
      subscribed.insert(topics.begin(), topics.end());
    }
  }
  return subscribed;
}

GroupSummary Group::summary() const {
  return {GroupType::kClassic,
          to_string(state_),
          protocol_type_,
          generation_,
          members_.size(),
          state_ms_,
          state_ == GroupState::kStable};
}

std::map<std::string, std::vector<GroupProtocol>> Group::protocols() const {
  std::map<std::string, std::vector<GroupProtocol>> out;
  for (const auto& [id, member] : members_)
    out.emplace(id, member.protocols);
  return out;
}

GroupMetadata Group::metadata() const {
  GroupMetadata out{.group = name_, .protocol_type = protocol_type_, .generation = generation_};
  if (!protocol_.empty()) out.protocol = protocol_;
  if (!leader_.empty()) out.leader = leader_;
  out.state_ms = state_ms_;
  out.members.reserve(members_.size());
  for (const auto& [id, member] : members_) {
    const auto chosen =
        std::find_if(member.protocols.begin(), member.protocols.end(),
                     [&](const GroupProtocol& protocol) { return protocol.name == protocol_; });
    out.members.push_back(
        {.id = id,
         .instance_id = member.instance,
         .client_id = member.client_id,
         .client_host = member.client_host,
         .rebalance_timeout_ms = member.rebalance_timeout_ms,
         .session_timeout_ms = member.session_timeout_ms,
         .subscription = chosen == member.protocols.end() ? std::string() : chosen->metadata,
         .assignment = member.assignment});
  }
  return out;
}

DescribeGroupsResponse::Group Group::description() const {
  const bool stable = state_ == GroupState::kStable;
  DescribeGroupsResponse::Group out;
  out.name = name_;
  out.state = to_string(state_);
  out.protocol_type = protocol_type_;
  if (stable) out.protocol = protocol_;
  GroupMetadata now = metadata();
  out.members.reserve(now.members.size());
  for (GroupMember& member : now.members) {
    // Between two generations it is not settled who reads what.
    if (!stable) {
      member.subscription.clear();
      member.assignment.clear();
    }
    out.members.push_back({std::move(member.id), std::move(member.instance_id),
                           std::move(member.client_id), std::move(member.client_host),
                           std::move(member.subscription), std::move(member.assignment)});
  }
  return out;
}

}  // namespace oncelog::tools::broker
