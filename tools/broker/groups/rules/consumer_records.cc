// The values of the records, and their order in a batch.
#include "tools/broker/groups/rules/consumer_records.h"

#include <algorithm>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

constexpr WireFormat kGroupValueFormat{0, true};

void describe_epoch(Wire& wire, GroupEpochs& it) {
  wire.int32(it.epoch);
  wire.tags({{0, it.metadata_hash != 0, [&](Wire& w) { w.int64(it.metadata_hash); }}});
}

void describe_target_epoch(Wire& wire, GroupEpochs& it) {
  wire.int32(it.target_epoch);
  wire.tags({{0, it.target_ms != 0, [&](Wire& w) { w.int64(it.target_ms); }}});
}

/// Kafka takes a member without this tag for a classic one, so a null is written too.
void describe_classic(Wire& wire, std::optional<ClassicProfile>& it) {
  bool is_present = it.has_value();
  wire.boolean(is_present);
  if (!is_present) return;
  if (!it) it.emplace();
  wire.int32(it->session_timeout_ms);
  wire.array(it->protocols);
  wire.tags();
  if (it->protocols.empty()) it->protocols.emplace_back();
}

void describe_profile(Wire& wire, MemberProfile& it) {
  std::vector<std::string> topics(it.topics.begin(), it.topics.end());
  std::optional<std::string> pattern = it.pattern;
  wire.nullable_string(it.instance);
  wire.nullable_string(it.rack);
  wire.string(it.client_id);
  wire.string(it.client_host);
  wire.array(topics);
  wire.nullable_string(pattern);
  wire.int32(it.rebalance_timeout_ms);
  wire.nullable_string(it.assignor);
  wire.tags({{0, true, [&](Wire& w) { describe_classic(w, it.classic); }}});
  it.topics.insert(topics.begin(), topics.end());
  it.pattern = pattern.value_or("");
}

void describe_target(Wire& wire, PartitionSet& it) {
  std::vector<PartitionsById> topics = grouped_by_id(it);
  wire.array(topics);
  wire.tags();
  if (wire.is_reading()) it = partition_set(topics);
}

/// Before 4.3, Kafka stored no epoch for each partition.
void describe_held(Wire& wire, HeldPartitions& it, std::int32_t default_epoch) {
  std::vector<PartitionsById> topics = grouped_by_id(partition_set(it));
  wire.array(topics, [&](Wire& fields, PartitionsById& topic) {
    std::vector<std::int32_t> epochs;
    epochs.reserve(topic.partitions.size());
    for (const std::int32_t number : topic.partitions)
      epochs.push_back(it.at({topic.id, number}));
    fields.uuid(topic.id);
    fields.array(topic.partitions);
    fields.tags({{0, true, [&](Wire& w) { w.array(epochs); }}});
    epochs.resize(topic.partitions.size(), default_epoch);
    for (std::size_t i = 0; i < epochs.size(); ++i)
      it[{topic.id, topic.partitions[i]}] = epochs[i];
  });
}

void describe_assignment(Wire& wire, MemberAssignment& it) {
  auto phase = static_cast<std::int8_t>(it.phase);
  wire.int32(it.epoch);
  wire.int32(it.previous_epoch);
  wire.int8(phase);
  describe_held(wire, it.assigned, std::max(it.epoch, 0));
  describe_held(wire, it.revoking, std::max(it.epoch, 0));
  wire.tags();
  it.phase = static_cast<MemberPhase>(phase);
}

void describe_matches(Wire& wire, PatternMatches& it) {
  wire.array(it.topics);
  wire.int64(it.metadata_offset);
  wire.int64(it.time_ms);
  wire.tags();
}

template <class Value>
GroupRecord record_of(GroupRecordType type, const std::string& name,
                      void (*describe_value)(Wire&, Value&), Value value) {
  Wire wire(kGroupValueFormat);
  std::int16_t version = kGroupValueFormat.version;
  wire.int16(version);
  describe_value(wire, value);
  const std::vector<std::byte> bytes = std::move(wire).take().bytes;
  return {type, name, std::string(reinterpret_cast<const char*>(bytes.data()), bytes.size())};
}

void add_member_records(const ConsumerState& state, const ConsumerState::Replaced& replaced,
                        std::vector<GroupRecord>& out) {
  using enum GroupRecordType;
  for (const auto& [id, before] : replaced.members) {
    if (before && state.find(id) == nullptr)
      out.insert(out.end(), {{kMemberAssignment, id}, {kMemberTarget, id}, {kMember, id}});
  }
  for (const auto& [id, before] : replaced.members) {
    const ConsumerMember* const now = state.find(id);
    if (now != nullptr && (!before || before->profile != now->profile))
      out.push_back(record_of(kMember, id, describe_profile, now->profile));
  }
  for (const auto& [pattern, before] : replaced.patterns) {
    const auto now = state.patterns().find(pattern);
    if (now == state.patterns().end()) {
      if (before) out.push_back({kPattern, pattern});
    } else if (!before || before->topics != now->second.topics) {
      out.push_back(record_of(kPattern, pattern, describe_matches, now->second));
    }
  }
}

std::vector<GroupRecord> records_since(const ConsumerState& state,
                                       const ConsumerState::Replaced& replaced) {
  using enum GroupRecordType;
  std::vector<GroupRecord> out;
  add_member_records(state, replaced, out);
  const GroupEpochs& epochs = state.epochs();
  if (epochs.epoch != replaced.epochs.epoch || replaced.needs_write)
    out.push_back(record_of(kGroup, {}, describe_epoch, epochs));
  std::multimap<std::size_t, GroupRecord> assignments;
  for (const auto& [id, before] : replaced.members) {
    const ConsumerMember* const now = state.find(id);
    if (now == nullptr) continue;
    if (!before || before->target != now->target)
      out.push_back(record_of(kMemberTarget, id, describe_target, now->target));
    if (!before || before->current != now->current)
      assignments.emplace(replaced.reassigned.at(id),
                          record_of(kMemberAssignment, id, describe_assignment, now->current));
  }
  if (epochs.target_epoch != replaced.epochs.target_epoch ||
      epochs.target_ms != replaced.epochs.target_ms)
    out.push_back(record_of(kTarget, {}, describe_target_epoch, epochs));
  for (auto& [order, record] : assignments)
    out.push_back(std::move(record));
  return out;
}

}  // namespace

std::vector<GroupRecord> changed_records(const ConsumerState& state) {
  return records_since(state, state.replaced());
}

std::vector<GroupRecord> all_records(const ConsumerState& state) {
  ConsumerState::Replaced nothing{{.epoch = -1, .target_epoch = -1}};
  for (const auto& [id, member] : state.members()) {
    nothing.members.emplace(id, std::nullopt);
    nothing.reassigned.emplace(id, 0);
  }
  for (const auto& [pattern, matches] : state.patterns())
    nothing.patterns.emplace(pattern, std::nullopt);
  return records_since(state, nothing);
}

Result<ConsumerState> load_consumer_state(const std::vector<GroupRecord>& records) {
  using enum GroupRecordType;
  GroupEpochs epochs;
  std::map<std::string, ConsumerMember> members;
  std::map<std::string, PatternMatches> patterns;
  for (const GroupRecord& record : records) {
    std::string bytes = record.value.value_or("");
    Wire wire(std::as_writable_bytes(std::span(bytes)), kGroupValueFormat);
    wire.trust();
    std::int16_t version = 0;
    wire.int16(version);
    if (record.type == kGroup) describe_epoch(wire, epochs);
    if (record.type == kTarget) describe_target_epoch(wire, epochs);
    if (record.type == kMember) describe_profile(wire, members[record.name].profile);
    if (record.type == kMemberTarget) describe_target(wire, members[record.name].target);
    if (record.type == kMemberAssignment) describe_assignment(wire, members[record.name].current);
    if (record.type == kPattern) describe_matches(wire, patterns[record.name]);
    if (version == 0 && wire.ok()) continue;
    return make_error(ErrorCode::kDamaged,
                      text("cannot decode its record of type {} and version {}: {}",
                           static_cast<int>(record.type), version,
                           version == 0 ? wire.fault() : "unknown version"));
  }
  ConsumerState state;
  state.set_epochs(epochs);
  for (auto& [id, member] : members)
    state.put(id, std::move(member));
  for (auto& [pattern, matches] : patterns)
    state.put_pattern(pattern, std::move(matches));
  state.keep_changes();
  return state;
}

}  // namespace oncelog::tools::broker
