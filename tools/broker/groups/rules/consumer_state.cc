// Keeps the indexes of a KIP-848 group, and the values that are needed to undo changes.
#include "tools/broker/groups/rules/consumer_state.h"

#include <algorithm>

namespace oncelog::tools::broker {

namespace {

template <class Key>
void change_count(std::map<Key, int>& counts, const Key& key, int change) {
  if ((counts[key] += change) == 0) counts.erase(key);
}

/// Returns the previous value.
template <class Value>
std::optional<Value> exchange_entry(std::map<std::string, Value>& entries, const std::string& key,
                                    std::optional<Value> value) {
  auto previous = entries.extract(key);
  if (value) entries.emplace(key, std::move(*value));
  if (!previous) return std::nullopt;
  return std::move(previous.mapped());
}

}  // namespace

PartitionSet partition_set(const std::vector<PartitionsById>& topics) {
  PartitionSet out;
  for (const PartitionsById& topic : topics) {
    for (const std::int32_t number : topic.partitions)
      out.emplace(topic.id, number);
  }
  return out;
}

PartitionSet partition_set(const HeldPartitions& held) {
  PartitionSet out;
  for (const auto& [partition, epoch] : held)
    out.insert(out.end(), partition);
  return out;
}

std::vector<PartitionsById> grouped_by_id(const PartitionSet& partitions) {
  std::vector<PartitionsById> out;
  for (const auto& [id, number] : partitions) {
    if (out.empty() || out.back().id != id) out.push_back({id});
    out.back().partitions.push_back(number);
  }
  return out;
}

PartitionSet MemberAssignment::held() const {
  PartitionSet out = partition_set(assigned);
  out.merge(partition_set(revoking));
  return out;
}

const ConsumerMember* ConsumerState::find(const std::string& id) const {
  const auto found = members_.find(id);
  return found == members_.end() ? nullptr : &found->second;
}

const std::string* ConsumerState::id_of_instance(const std::string& instance) const {
  const auto found = instances_.lower_bound({instance, {}});
  return found != instances_.end() && found->first == instance ? &found->second : nullptr;
}

std::set<std::string> ConsumerState::topics_of(const MemberProfile& profile) const {
  std::set<std::string> out = profile.topics;
  if (const auto found = patterns_.find(profile.pattern); found != patterns_.end())
    out.insert(found->second.topics.begin(), found->second.topics.end());
  return out;
}

std::set<std::string> ConsumerState::subscribed_topics() const {
  std::set<std::string> out;
  for (const auto& [topic, count] : topics_)
    out.insert(out.end(), topic);
  for (const auto& [topic, count] : matched_)
    out.insert(topic);
  return out;
}

bool ConsumerState::has_unresolved_pattern() const {
  return std::ranges::any_of(pattern_uses_,
                             [this](const auto& used) { return !patterns_.contains(used.first); });
}

bool ConsumerState::has_room_for(const std::string& id,
                                 const std::vector<std::string>& topics) const {
  const ConsumerMember* const known = find(id);
  const std::int64_t added =
      std::ssize(topics) - (known == nullptr ? 0 : std::ssize(known->profile.topics));
  const auto unknown = static_cast<std::size_t>(std::ranges::count_if(
      topics, [this](const std::string& name) { return !topics_.contains(name); }));
  return (added <= 0 || names_ + added <= kNamesMax) &&
         (unknown == 0 || topics_.size() + unknown <= kDistinctNamesMax);
}

bool ConsumerState::is_common_protocol(const std::string& name) const {
  return (protocols_.contains(name) ? protocols_.at(name) : 0) == classic_members_;
}

void ConsumerState::index(const std::string& id, const ConsumerMember& member, int change) {
  for (const HeldPartitions* const held : {&member.current.assigned, &member.current.revoking}) {
    for (const auto& [partition, epoch] : *held)
      change_count(holders_, partition, change);
  }
  const MemberProfile& profile = member.profile;
  if (profile.instance && change > 0) instances_.emplace(*profile.instance, id);
  if (profile.instance && change < 0) instances_.erase({*profile.instance, id});
  for (const std::string& topic : profile.topics)
    change_count(topics_, topic, change);
  names_ += change * std::ssize(profile.topics);
  if (!profile.pattern.empty()) change_count(pattern_uses_, profile.pattern, change);
  if (profile.assignor) change_count(assignors_, *profile.assignor, change);
  if (!profile.classic) return;
  classic_members_ += change;
  std::set<std::string> seen;
  for (const GroupProtocol& protocol : profile.classic->protocols) {
    if (seen.insert(protocol.name).second) change_count(protocols_, protocol.name, change);
  }
}

void ConsumerState::put(const std::string& id, std::optional<ConsumerMember> member) {
  const ConsumerMember* const before = find(id);
  if (before == nullptr || !member || before->current != member->current)
    replaced_.reassigned.emplace(id, replaced_.reassigned.size());
  if (before != nullptr) index(id, *before, -1);
  if (member) index(id, *member, 1);
  if (before != nullptr && !pattern_uses_.contains(before->profile.pattern))
    put_pattern(before->profile.pattern, std::nullopt);
  replaced_.members.try_emplace(id, exchange_entry(members_, id, std::move(member)));
}

std::optional<PatternMatches> ConsumerState::exchange_matches(
    const std::string& pattern, std::optional<PatternMatches> matches) {
  const auto count = [this](const PatternMatches& counted, int change) {
    for (const std::string& topic : counted.topics)
      change_count(matched_, topic, change);
  };
  if (matches) count(*matches, 1);
  if (patterns_.contains(pattern)) count(patterns_.at(pattern), -1);
  return exchange_entry(patterns_, pattern, std::move(matches));
}

void ConsumerState::put_pattern(const std::string& pattern, std::optional<PatternMatches> matches) {
  if (matches || patterns_.contains(pattern))
    replaced_.patterns.try_emplace(pattern, exchange_matches(pattern, std::move(matches)));
}

void ConsumerState::undo_changes() {
  for (auto& [id, member] : replaced_.members) {
    if (const ConsumerMember* const changed = find(id)) index(id, *changed, -1);
    if (member) index(id, *member, 1);
    exchange_entry(members_, id, std::move(member));
  }
  for (auto& [pattern, matches] : replaced_.patterns)
    exchange_matches(pattern, std::move(matches));
  epochs_ = replaced_.epochs;
  keep_changes();
}

}  // namespace oncelog::tools::broker
