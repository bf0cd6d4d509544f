// Finding the group that a request is for, and what concerns groups as a whole.
#include "tools/broker/groups/groups.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "tools/broker/groups/rules/consumer_records.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kDead = "Dead";
constexpr std::size_t kGroupsForgottenPerStep = 512;

/// A group that never had members exists while it has offsets. Blocks.
void describe_from_offsets(OffsetStore& offsets, DescribeGroupsResponse::Group& group) {
  const Result<std::vector<GroupOffset>> found = offsets.offsets(group.name);
  if (!found.ok() && offsets.log_of(group.name).ok()) {
    group.error = error_of(found.status(), KafkaApi::kDescribeGroups);
  } else {
    group.state = found.ok() && !found->empty() ? to_string(GroupState::kEmpty) : kDead;
  }
}

/// -1 for an invalid group id.
std::int32_t partition_of(const std::string& group, std::int32_t partition_count) {
  const Result<std::int32_t> partition = coordinator_partition(group, partition_count);
  return partition.ok() ? *partition : -1;
}

/// Kafka lets a classic group replace a streams group without members.
/// Its members cannot reach this broker, so they count as expired.
bool excludes_classic(GroupType type) {
  return type == GroupType::kShare;
}

bool is_listed_by_type(GroupType type) {
  return type == GroupType::kShare || type == GroupType::kStreams;
}

}  // namespace

Result<StoredGroups> read_groups(OffsetStore& offsets, std::int32_t partition) {
  StoredGroups stored;
  ONCELOG_TRY_ASSIGN(stored.classic, offsets.stored_groups(partition));
  ONCELOG_TRY_ASSIGN(stored.others, offsets.other_groups(partition));
  ONCELOG_TRY_ASSIGN(const std::vector<ConsumerGroupRecords> groups,
                     offsets.consumer_groups(partition));
  for (const ConsumerGroupRecords& group : groups) {
    Result<ConsumerState> state = load_consumer_state(group.records);
    if (state.ok()) {
      stored.consumer.emplace(group.group, std::move(*state));
      stored.others.erase(group.group);
    } else {
      log_event(Level::kWarn, "group_unreadable", text("__consumer_offsets-{}", partition),
                text("group {}: {}", group.group, state.error().message));
    }
  }
  return stored;
}

Groups::Groups(Loop& loop, std::shared_ptr<OffsetStore> offsets, const GroupsOptions& options)
    : loop_(loop),
      offsets_(std::move(offsets)),
      options_(options),
      world_{loop, options.group,
             [this](const GroupMetadata& group, std::function<void(Status)> done) {
               offsets_->store_group(group, on_loop(loop_, std::move(done)));
             }},
      consumer_world_{world_, options.image,
                      [this](const ConsumerGroupRecords& change, std::function<void(Status)> done) {
                        offsets_->store_consumer_group(change, on_loop(loop_, std::move(done)));
                      },
                      [this](const GroupMetadata& group) { make_classic_group(group); }} {
  if (options.seed) world_.random.emplace(*options.seed);
  expire_later();
}

Groups::~Groups() {
  if (expiry_ != 0) loop_.cancel(expiry_);
}

Result<std::unique_ptr<Groups>> Groups::open(Loop& loop, std::shared_ptr<OffsetStore> offsets,
                                             const GroupsOptions& options) {
  auto out = std::make_unique<Groups>(loop, std::move(offsets), options);

  for (std::int32_t partition = 0; partition < options.partitions; ++partition) {
    ONCELOG_TRY_ASSIGN(const StoredGroups stored, read_groups(*out->offsets_, partition));
    out->add(stored);
  }
  out->has_all_partitions_ = true;
  return out;
}

void Groups::adopt(const LedPartition& led, const StoredGroups& stored) {
  ++handovers_;
  partition_count_ = led.partition_count;
  adopted_.insert(led.partition);
  add(stored);
}

void Groups::put(const std::string& name, std::shared_ptr<CoordinatedGroup> group) {
  if (partition_count_ > 0) names_by_partition_[partition_of(name, partition_count_)].insert(name);
  groups_[name] = std::move(group);
}

void Groups::add(const StoredGroups& stored) {
  for (const auto& [name, state] : stored.consumer)
    put(name, std::make_shared<ConsumerGroup>(consumer_world_, name, state, true));
  for (const GroupMetadata& group : stored.classic)
    put(group.group, std::make_shared<Group>(world_, group));
  others_.insert(stored.others.begin(), stored.others.end());
}

void Groups::drop(std::int32_t partition) {
  if (adopted_.erase(partition) == 0) return;
  ++handovers_;
  const auto is_dropped = [&](const auto& entry) {
    return partition_of(entry.first, partition_count_) == partition;
  };
  for (const std::string& name : std::exchange(names_by_partition_[partition], {})) {
    if (const auto group = groups_.extract(name)) group.mapped()->resign();
  }
  std::erase_if(others_, is_dropped);
}

GroupType Groups::other_type(const std::string& name) const {
  const auto found = others_.find(name);
  return found == others_.end() ? GroupType::kNone : found->second;
}

const ConsumerState* Groups::find_consumers(const std::string& name) const {
  const auto* const group = find<ConsumerGroup>(name);
  return group == nullptr ? nullptr : &group->state();
}

void Groups::make_classic_group(const GroupMetadata& metadata) {
  if (CoordinatedGroup* const former = find(metadata.group)) former->resign();
  const auto group = std::make_shared<Group>(world_, metadata);
  put(metadata.group, group);
  if (metadata.members.empty()) return;
  world_.activity.log(Level::kInfo, "group_converted", metadata.group,
                      text("group {} now uses the classic protocol", metadata.group));
  group->rebalance();
}

Refusal Groups::make_consumer_group(const ConsumerHeartbeatRequest& request) {
  const std::string& name = request.group;
  if (other_type(name) != GroupType::kNone)
    return {
        KafkaError::kGroupIdNotFound,
        text("only Kafka can coordinate the stored group {}; delete it, or use another id", name)};
  if (request.epoch != kJoinEpoch)
    return {KafkaError::kGroupIdNotFound, text("{} is not a consumer group", name)};
  auto* const classic = find<Group>(name);
  const RuleInput input = rule_input(name);
  Result<ConsumerState> state =
      classic == nullptr ? ConsumerState()
                         : upgrade_group(classic->metadata(), classic->protocols(), input);
  if (!state.ok()) return {KafkaError::kGroupIdNotFound, state.error().message};
  if (Refusal refusal = check_heartbeat(*state, input, {request});
      refusal.error != KafkaError::kNone)
    return refusal;
  if (classic != nullptr && !state->members().empty()) {
    classic->fail_waiting(KafkaError::kRebalanceInProgress);
    world_.activity.log(Level::kInfo, "group_converted", name,
                        text("group {} now uses the consumer protocol", name));
  }
  put(name, std::make_shared<ConsumerGroup>(consumer_world_, name, std::move(*state), false));
  return {};
}

void Groups::consumer_heartbeat(ConsumerHeartbeat beat,
                                const Reply<ConsumerHeartbeatResponse>& reply) {
  const std::string name = beat.request.group;
  if (beat.request.member.empty()) beat.request.member = make_member_id(world_, "consumer");
  Refusal refusal =
      find<ConsumerGroup>(name) == nullptr ? make_consumer_group(beat.request) : Refusal();
  if (auto* const group = find<ConsumerGroup>(name))
    return group->consumer_heartbeat(std::move(beat), reply);
  if (beat.may_be_replaced) refusal = {KafkaError::kCoordinatorNotAvailable};
  loop_.post([reply, refusal] { reply({refusal.error, refusal.message}); });
}

void Groups::join(const RequestContext& context, const JoinGroupRequest& request,
                  const Reply<JoinGroupResponse>& reply) {
  const ConsumerState* const consumers = find_consumers(request.group);
  const bool is_new =
      consumers != nullptr ? consumers->members().empty() : find(request.group) == nullptr;
  KafkaError error = KafkaError::kNone;
  if (!offsets_->log_of(request.group).ok()) {
    error = KafkaError::kInvalidGroupId;
  } else if (request.session_timeout_ms < options_.group.session_timeout_min_ms ||
             request.session_timeout_ms > options_.group.session_timeout_max_ms) {
    error = KafkaError::kInvalidSessionTimeout;
  } else if (excludes_classic(other_type(request.group))) {
    error = KafkaError::kInconsistentGroupProtocol;
  } else if (is_new && !request.member.empty()) {
    error = KafkaError::kUnknownMemberId;
  }
  if (error != KafkaError::kNone) {
    JoinGroupResponse response;
    response.error = error;
    response.member = request.member;
    loop_.post([reply, response] { reply(response); });
    return;
  }
  if (is_new)
    make_classic_group(
        {.group = request.group, .state_ms = consumers != nullptr ? loop_.now_ms() : kNoTimestamp});
  others_.erase(request.group);
  groups_.at(request.group)->join(context, request, reply);
}

void Groups::sync(const SyncGroupRequest& request, const Reply<SyncGroupResponse>& reply) {
  if (CoordinatedGroup* const group = find(request.group); group != nullptr) {
    group->sync(request, reply);
    return;
  }
  loop_.post([reply] { reply({KafkaError::kUnknownMemberId, {}}); });
}

KafkaError Groups::heartbeat(const HeartbeatRequest& request) {
  CoordinatedGroup* const group = find(request.group);
  return group == nullptr ? KafkaError::kUnknownMemberId : group->heartbeat(request);
}

LeaveGroupResponse Groups::leave(const LeaveGroupRequest& request) {
  LeaveGroupResponse response;
  response.members.reserve(request.members.size());
  for (const LeaveGroupRequest::Member& member : request.members) {
    CoordinatedGroup* const group = find(request.group);
    const KafkaError error = group == nullptr ? KafkaError::kUnknownMemberId : group->leave(member);
    response.members.push_back({member.id, member.instance, error});
  }
  return response;
}

void Groups::ensure_exists(const std::string& name) {
  if (!groups_.contains(name) && !is_listed_by_type(other_type(name)))
    put(name, std::make_shared<Group>(world_, name));
}

KafkaError Groups::check_commit(const std::string& group, const Committer& who,
                                const CommitScope& scope) {
  if (other_type(group) == GroupType::kShare) return KafkaError::kGroupIdNotFound;
  if (const ConsumerState* const state = find_consumers(group))
    return check_offset_commit(*state, options_.image(), who, scope);
  if (auto* const classic = find<Group>(group))
    return scope.is_transactional ? classic->check_transactional_commit(who)
                                  : classic->check_commit(who);
  return who.generation < 0 ? KafkaError::kNone : KafkaError::kIllegalGeneration;
}

void Groups::describe(const std::vector<std::string>& names,
                      const Reply<DescribeGroupsResponse>& reply) {
  const auto response = std::make_shared<DescribeGroupsResponse>();
  response->groups.reserve(names.size());
  std::vector<std::size_t> unknown;
  for (const std::string& name : names) {
    const auto* const group = find<Group>(name);
    if (find(name) == nullptr) unknown.push_back(response->groups.size());
    response->groups.push_back(group == nullptr ? DescribeGroupsResponse::Group()
                                                : group->description());
    response->groups.back().name = name;
    if (find_consumers(name) != nullptr) response->groups.back().state = kDead;
  }
  loop_.block(
      [offsets = offsets_, response, unknown = std::move(unknown)] {
        for (const std::size_t index : unknown)
          describe_from_offsets(*offsets, response->groups[index]);
      },
      [response, reply] { reply(std::move(*response)); });
}

void Groups::list(const std::vector<std::string>& states, const Reply<ListGroupsResponse>& reply) {
  ask(
      loop_, [offsets = offsets_] { return offsets->groups(); },
      [this, states, reply](const Result<std::vector<std::string>>& with_offsets) {
        ListGroupsResponse response;
        const auto add = [&](const std::string& name, std::string_view state,
                             const std::string& protocol, const std::string& type = "classic") {
          const std::string word(state);
          if (states.empty() || std::find(states.begin(), states.end(), word) != states.end())
            response.groups.push_back({name, protocol, word, type});
        };
        for (const auto& [name, group] : groups_) {
          const GroupSummary summary = group->summary();
          add(name, summary.state, summary.protocol_type,
              summary.type == GroupType::kConsumer ? "consumer" : "classic");
        }
        for (const auto& [name, type] : others_) {
          const std::string word = type == GroupType::kShare ? "share" : "streams";
          if (is_listed_by_type(type)) add(name, to_string(GroupState::kEmpty), word, word);
        }
        if (!with_offsets.ok()) {
          response.error = error_of(with_offsets.status(), KafkaApi::kListGroups);
        } else {
          for (const std::string& name : *with_offsets) {
            if (find(name) == nullptr && !is_listed_by_type(other_type(name)))
              add(name, to_string(GroupState::kEmpty), {});
          }
        }
        reply(std::move(response));
      });
}

void Groups::remove(const std::vector<std::string>& names,
                    const Reply<DeleteGroupsResponse>& reply) {
  const auto response = std::make_shared<DeleteGroupsResponse>();
  response->groups.reserve(names.size());
  const auto left = std::make_shared<std::size_t>(1);
  const auto finish_one = [response, left, reply] {
    if (--*left == 0) reply(*response);
  };
  std::vector<std::pair<std::string, std::function<void(Status)>>> removals;
  for (const std::string& name : names) {
    const CoordinatedGroup* const group = find(name);
    // A client that has only been given a member id does not count. It will ask for a new one.
    const bool used = group != nullptr && group->summary().members > 0;
    response->groups.push_back({name, used ? KafkaError::kNonEmptyGroup : KafkaError::kNone});
    if (used) continue;
    ++*left;
    const auto removed = [this, &outcome = response->groups.back(), handovers = handovers_,
                          finish_one](const Status& status) {
      finish_removal(outcome, status, handovers);
      finish_one();
    };
    removals.emplace_back(name, on_loop<Status>(loop_, removed));
  }
  loop_.block(
      [offsets = offsets_, removals = std::move(removals)] {
        for (const auto& [name, removed] : removals)
          offsets->remove(name, {}, removed);
      },
      finish_one);
}

void Groups::finish_removal(DeleteGroupsResponse::Group& outcome, const Status& removed,
                            std::uint64_t handovers) {
  const CoordinatedGroup* const group = find(outcome.name);
  const GroupType other = other_type(outcome.name);
  const bool had_none = !removed.ok() && removed.error().code == ErrorCode::kNotFound;
  if (removed.ok())
    log_event(Level::kInfo, "group_deleted", "groups", "deleted the offsets of " + outcome.name);
  if (!removed.ok() && !had_none) {
    outcome.error = error_of(removed, KafkaApi::kDeleteGroups);
  } else if (handovers != handovers_) {
    outcome.error = KafkaError::kNotCoordinator;
  } else if (group == nullptr && (other == GroupType::kNone || excludes_classic(other))) {
    if (had_none) outcome.error = KafkaError::kGroupIdNotFound;
  } else if (group == nullptr || group->summary().members == 0) {  // a member may have joined
    forget(outcome.name);
  }
}

/// Its record goes behind all that were stored before, and in front of what a successor stores.
void Groups::forget(const std::string& name) {
  if (const auto group = groups_.extract(name)) group.mapped()->resign();
  if (partition_count_ > 0) names_by_partition_[partition_of(name, partition_count_)].erase(name);
  others_.erase(name);
  offsets_->forget_group(name, [](const Status&) {});
}

void Groups::expire(std::function<void()> done) {
  // The topics whose offsets each group keeps; no set means all.
  std::map<std::string, std::optional<std::set<std::string>>> in_use;
  const std::int64_t now_ms = loop_.now_ms();
  for (const auto& [name, group] : groups_) {
    const GroupSummary summary = group->summary();
    if (!group->is_unused() || summary.state_ms > now_ms - options_.retention_ms)
      in_use[name] = summary.has_settled_topics ? group->subscribed_topics() : std::nullopt;
  }
  auto is_used = [in_use = std::move(in_use), has_all = has_all_partitions_, adopted = adopted_,
                  count = partition_count_](const std::string& group, const std::string& topic) {
    // The members of a loaded partition are unknown until it is adopted.
    if (!has_all && !adopted.contains(partition_of(group, count))) return true;
    const auto found = in_use.find(group);
    return found != in_use.end() && (!found->second || found->second->contains(topic));
  };
  ask_async<Result<std::size_t>>(
      loop_,
      [offsets = offsets_, is_used = std::move(is_used)](const auto& answer) {
        offsets->expire(is_used, answer);
      },
      [this, done = std::move(done)](const Result<std::size_t>& expired) {
        if (!expired.ok()) return done();
        if (*expired > 0) {
          log_event(Level::kInfo, "offsets_expired", "groups",
                    "deleted " + std::to_string(*expired) + " expired offsets");
        }
        forget_unused(done);
      });
}

/// Forgets the groups that have neither members nor offsets.
void Groups::forget_unused(std::function<void()> done) {
  ask(
      loop_, [offsets = offsets_] { return offsets->groups(); },
      [this, handovers = handovers_,
       done = std::move(done)](const Result<std::vector<std::string>>& with_offsets) {
        if (!with_offsets.ok() || handovers != handovers_) return done();
        std::vector<std::string> over;
        for (const auto& [name, group] : groups_) {
          if (group->is_unused() && !std::ranges::binary_search(*with_offsets, name))
            over.push_back(name);
          if (over.size() == kGroupsForgottenPerStep) break;
        }
        for (const std::string& name : over)
          forget(name);
        if (over.size() == kGroupsForgottenPerStep) return forget_unused(done);
        done();
      });
}

void Groups::expire_later() {
  if (options_.expiry_interval_ms == 0) return;
  expiry_ =
      loop_.after(options_.expiry_interval_ms, [this] { expire([this] { expire_later(); }); });
}

}  // namespace oncelog::tools::broker
