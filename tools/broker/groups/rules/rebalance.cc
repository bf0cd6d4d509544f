// Computes targets, and reconciles members with them.
#include "tools/broker/groups/rules/rebalance.h"

#include <algorithm>
#include <tuple>

#include "tools/broker/groups/rules/assignors.h"

namespace oncelog::tools::broker {

namespace {

/// Static members come first and by instance id, so that a restart does not change their ranges.
std::vector<std::string> in_assignment_order(const ConsumerState& state) {
  std::set<std::tuple<bool, std::optional<std::string>, std::string>> sorted;
  for (const auto& [id, member] : state.members())
    sorted.emplace(!member.profile.instance, member.profile.instance, id);
  std::vector<std::string> ids;
  ids.reserve(sorted.size());
  for (const auto& [is_dynamic, instance, id] : sorted)
    ids.push_back(id);
  return ids;
}

std::vector<AssignedTopic> topics_to_assign(const ConsumerState& state,
                                            const ClusterMetadata& image,
                                            const std::vector<std::string>& ids) {
  std::vector<AssignedTopic> topics;
  std::map<std::string, std::size_t> indexes;
  for (const std::string& name : state.subscribed_topics()) {
    const auto topic = image.topics.find(name);
    if (topic == image.topics.end()) continue;
    indexes[name] = topics.size();
    topics.push_back(
        {topic->second.id, static_cast<std::int32_t>(topic->second.partitions.size())});
  }
  // Most members have the subscription of the previous one.
  const MemberProfile* previous = nullptr;
  std::vector<std::size_t> subscribed;
  for (std::size_t member = 0; member < ids.size(); ++member) {
    const MemberProfile& profile = state.members().at(ids[member]).profile;
    if (previous == nullptr || previous->topics != profile.topics ||
        previous->pattern != profile.pattern) {
      previous = &profile;
      subscribed.clear();
      for (const std::string& name : state.topics_of(profile)) {
        if (indexes.contains(name)) subscribed.push_back(indexes[name]);
      }
    }
    for (const std::size_t topic : subscribed)
      topics[topic].subscribers.push_back(member);
  }
  std::erase_if(topics, [](const AssignedTopic& topic) { return topic.subscribers.empty(); });
  return topics;
}

void compute_target(ConsumerState& state, const RuleInput& input) {
  const std::vector<std::string> ids = in_assignment_order(state);
  const std::vector<AssignedTopic> topics = topics_to_assign(state, input.image, ids);
  Targets previous;
  for (const std::string& id : ids)
    previous.push_back(state.members().at(id).target);
  Targets targets = chosen_assignor(state, input.options) == kRangeAssignor
                        ? assign_ranges(topics, ids.size())
                        : assign_uniformly(topics, previous);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    if (targets[i] == previous[i]) continue;
    const ConsumerMember& member = state.members().at(ids[i]);
    state.put(ids[i], ConsumerMember{member.profile, std::move(targets[i]), member.current});
  }
  GroupEpochs epochs = state.epochs();
  epochs.target_epoch = epochs.epoch;
  epochs.target_ms = input.now_ms;
  state.set_epochs(epochs);
}

/// The interval lets many joins share one computation. A sole member gains nothing from it, and a
/// classic one would have to join again.
bool is_target_due(const ConsumerState& state, const RuleInput& input,
                   const MemberProfile& asking) {
  const GroupEpochs& epochs = state.epochs();
  if (epochs.target_epoch == epochs.epoch || input.keeps_target) return false;
  return asking.classic || state.members().size() == 1 || input.now_ms < epochs.target_ms ||
         input.now_ms - input.options.assignment_interval.ms >= epochs.target_ms;
}

bool may_own_any(const std::optional<PartitionSet>& owned, const HeldPartitions& partitions) {
  return std::ranges::any_of(
      partitions, [&](const auto& held) { return !owned || owned->contains(held.first); });
}

/// The target can be older than the subscription.
PartitionSet still_subscribed(const ConsumerState& state, const RuleInput& input,
                              const MemberProfile& profile, PartitionSet partitions) {
  const std::set<std::string> topics = state.topics_of(profile);
  std::erase_if(partitions, [&](const PartitionId& partition) {
    const auto name = input.image.topic_names.find(partition.first);
    return name == input.image.topic_names.end() || !topics.contains(name->second);
  });
  return partitions;
}

HeldPartitions take_all_but(HeldPartitions& held, const PartitionSet& kept) {
  HeldPartitions taken;
  std::erase_if(
      held, [&](const auto& one) { return !kept.contains(one.first) && taken.insert(one).second; });
  return taken;
}

MemberAssignment next_assignment(const ConsumerState& state, const RuleInput& input,
                                 const ConsumerMember& member,
                                 const std::optional<PartitionSet>& owned) {
  MemberAssignment next = member.current;
  if (may_own_any(owned, next.revoking)) {
    HeldPartitions dropped =
        take_all_but(next.assigned,
                     still_subscribed(state, input, member.profile, partition_set(next.assigned)));
    if (may_own_any(owned, dropped)) next.revoking.merge(dropped);
    return next;
  }
  const PartitionSet target = still_subscribed(state, input, member.profile, member.target);
  next.previous_epoch = next.epoch;
  next.revoking = take_all_but(next.assigned, target);
  next.phase = MemberPhase::kRevoking;
  if (may_own_any(owned, next.revoking)) return next;
  next.revoking.clear();
  next.epoch = state.epochs().target_epoch;
  for (const PartitionId& partition : target) {
    if (!state.is_held(partition) || member.current.revoking.contains(partition))
      next.assigned.emplace(partition, next.epoch);
  }
  next.phase = next.assigned.size() == target.size() ? MemberPhase::kStable : MemberPhase::kWaiting;
  return next;
}

/// Returns whether the change needs a new target.
bool put_profile(ConsumerState& state, const RuleInput& input, const std::string& id,
                 MemberProfile profile) {
  const ConsumerMember* const known = state.find(id);
  if (known != nullptr && known->profile == profile) return false;
  ConsumerMember member = known != nullptr ? *known : ConsumerMember();
  const bool subscribes =
      member.profile.topics != profile.topics || member.profile.pattern != profile.pattern;
  const std::string& assignor = chosen_assignor(state, input.options);
  member.profile = std::move(profile);
  state.put(id, std::move(member));
  return subscribes || assignor != chosen_assignor(state, input.options);
}

/// Returns whether the topics differ. Of two concurrent results, that for the later metadata is
/// kept.
bool put_matches(ConsumerState& state, const std::string& pattern, PatternMatches matches) {
  const auto known = state.patterns().find(pattern);
  const bool is_new = known == state.patterns().end();
  if (!is_new && known->second.checked_version >= matches.checked_version) return false;
  const bool differs = is_new || known->second.topics != matches.topics;
  state.put_pattern(pattern, std::move(matches));
  return differs;
}

}  // namespace

const std::string& chosen_assignor(const ConsumerState& state,
                                   const ConsumerGroupOptions& options) {
  const ConsumerState::Counts& votes = state.assignor_votes();
  return *std::ranges::max_element(options.assignors, {}, [&](const std::string& name) {
    return votes.contains(name) ? votes.at(name) : 0;
  });
}

void raise_group_epoch(ConsumerState& state, const RuleInput& input) {
  GroupEpochs epochs = state.epochs();
  epochs.epoch = epochs.epoch == INT32_MAX ? 1 : epochs.epoch + 1;
  epochs.metadata_hash = input.hashes.hash_of(state.subscribed_topics());
  epochs.checked_version = input.hashes.version();
  if (state.members().empty()) {
    epochs.target_epoch = epochs.epoch;
    epochs.target_ms = input.now_ms;
  }
  state.set_epochs(epochs);
}

bool has_metadata_changed(ConsumerState& state, const RuleInput& input) {
  GroupEpochs epochs = state.epochs();
  if (std::exchange(epochs.checked_version, input.hashes.version()) == input.hashes.version())
    return false;
  if (input.hashes.hash_of(state.subscribed_topics()) != epochs.metadata_hash) return true;
  state.set_epochs(epochs);
  return false;
}

void update_member(ConsumerState& state, const RuleInput& input, const std::string& id,
                   MemberReport report) {
  bool has_changed = put_profile(state, input, id, std::move(report.profile));
  if (report.matches &&
      put_matches(state, state.members().at(id).profile.pattern, std::move(*report.matches)))
    has_changed = true;
  if (has_changed || has_metadata_changed(state, input) || state.epochs().epoch <= kJoinEpoch)
    raise_group_epoch(state, input);
  if (is_target_due(state, input, state.members().at(id).profile)) compute_target(state, input);

  const ConsumerMember& member = state.members().at(id);
  if (!has_changed && member.current.phase == MemberPhase::kStable &&
      member.current.epoch == state.epochs().target_epoch)
    return;
  MemberAssignment next = next_assignment(state, input, member, report.owned);
  if (next != member.current)
    state.put(id, ConsumerMember{member.profile, member.target, std::move(next)});
}

void succeed_member(ConsumerState& state, const RuleInput& input, const std::string& instance,
                    const std::string& id) {
  const std::string former = *state.id_of_instance(instance);
  ConsumerMember member = state.members().at(former);
  member.current.epoch = member.current.previous_epoch = kJoinEpoch;
  if (id != former) remove_member(state, input, id);
  state.put(id, std::move(member));
  if (id != former) state.put(former, std::nullopt);
}

void remove_member(ConsumerState& state, const RuleInput& input, const std::string& id) {
  if (state.find(id) == nullptr) return;
  state.put(id, std::nullopt);
  raise_group_epoch(state, input);
}

KafkaError check_membership(const ConsumerState& state, const std::string& id,
                            const std::optional<std::string>& instance) {
  if (!instance)
    return state.find(id) != nullptr ? KafkaError::kNone : KafkaError::kUnknownMemberId;
  const std::string* const holder = state.id_of_instance(*instance);
  if (holder == nullptr) return KafkaError::kUnknownMemberId;
  return *holder == id ? KafkaError::kNone : KafkaError::kFencedInstanceId;
}

bool is_full_for(const ConsumerState& state, const RuleInput& input, const std::string& id,
                 const std::optional<std::string>& instance) {
  return std::ssize(state.members()) >= input.options.members_max && state.find(id) == nullptr &&
         (!instance || state.id_of_instance(*instance) == nullptr);
}

}  // namespace oncelog::tools::broker
