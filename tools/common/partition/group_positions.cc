// Reads the offsets before the logs, so that a running job is never ahead of its input.
#include "tools/common/partition/group_positions.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <memory>
#include <utility>

#include "tools/common/system_files.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using StoredOffsets = std::map<std::pair<std::string, TopicPartition>, GroupOffset>;

bool selects(const TopicSelection& topic, const TopicPartition& name) {
  return name.topic == topic.name &&
         (topic.partitions.empty() || topic.partitions.contains(name.partition));
}

Result<StoredOffsets> select_stored_offsets(const ReadOnlyStore& store,
                                            const PositionQuery& query) {
  ONCELOG_TRY_ASSIGN(const auto groups, store.group_offsets());
  StoredOffsets selected;
  for (const auto& [group, offsets] : groups) {
    if (!query.group.empty() && group != query.group) continue;
    for (const GroupOffset& offset : offsets) {
      const auto has_it = [&](const TopicSelection& one) { return selects(one, offset.partition); };
      if (query.topics.empty() || std::ranges::any_of(query.topics, has_it))
        selected[{group, offset.partition}] = offset;
    }
  }
  return selected;
}

Status add_named_partitions(const ReadOnlyStore& store, const PositionQuery& query,
                            StoredOffsets& selected) {
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> logs, store.logs());
  const auto add = [&](const TopicPartition& name) {
    selected[{query.group, name}].partition = name;
  };
  for (const TopicSelection& topic : query.topics) {
    if (std::ranges::count(logs, topic.name, &TopicPartition::topic) == 0)
      return make_error(ErrorCode::kNotFound, text("the store has no topic {}", topic.name));
    for (const std::int32_t partition : topic.partitions)
      add({topic.name, partition});
    for (const TopicPartition& name : logs) {
      if (selects(topic, name)) add(name);
    }
  }
  return {};
}

Result<Offset> resolve_reset(ReadOnlyLog& log, const ResetTarget& target) {
  const PartitionOffsets ends = log.offsets();
  if (target.kind == ResetTarget::Kind::kEarliest) return ends.log_start;
  if (target.kind == ResetTarget::Kind::kLatest) return ends.high_watermark;
  if (target.kind == ResetTarget::Kind::kTime) {
    ONCELOG_TRY_ASSIGN(const std::optional<Offset> found, log.offset_for_time(target.value));
    return found.value_or(ends.high_watermark);
  }
  if (target.value >= ends.log_start && target.value <= ends.high_watermark) return target.value;
  return make_error(ErrorCode::kOffsetOutOfRange,
                    text("cannot reset to offset {}: the log starts at {} and ends at {}",
                         target.value, ends.log_start, ends.high_watermark))
      .at(to_string(log.name()));
}

Result<PartitionOffsets> read_log_range(const ReadOnlyStore& store, const TopicPartition& name) {
  ONCELOG_TRY_ASSIGN(const std::unique_ptr<ReadOnlyLog> log, store.open_log(name));
  return log->offsets();
}

}  // namespace

Result<TopicSelection> parse_topic_selection(const std::string& input) {
  TopicSelection topic{input.substr(0, input.find(':'))};
  const char* const end = input.data() + input.size();
  bool is_valid = !topic.name.empty();
  for (const char* at = input.data() + topic.name.size(); is_valid && at != end;) {
    std::int32_t partition = -1;
    at = std::from_chars(at + 1, end, partition).ptr;
    is_valid = partition >= 0 && (at == end || *at == ',');
    topic.partitions.insert(partition);
  }
  if (is_valid) return topic;
  return make_error(ErrorCode::kInvalidArgument,
                    text("--topic must be like orders or orders:0,1, not \"{}\"", input));
}

std::int64_t GroupPosition::lag_at(Offset offset) const {
  if (offset < 0 || !log.ok()) return -1;
  return std::max<Offset>(log->high_watermark - std::max(offset, log->log_start), 0);
}

Result<std::vector<GroupPosition>> read_group_positions(const PositionQuery& query) {
  ONCELOG_TRY_ASSIGN(const auto io, system_io());
  ONCELOG_TRY_ASSIGN(const auto store, ReadOnlyStore::open({query.data_dirs, io}));
  ONCELOG_TRY_ASSIGN(StoredOffsets selected, select_stored_offsets(*store, query));
  if (query.reset) ONCELOG_TRY(add_named_partitions(*store, query, selected));
  if (selected.empty() && !(query.group.empty() && query.topics.empty())) {
    return make_error(
        ErrorCode::kNotFound,
        text("{} committed offset{}",
             query.group.empty() ? "no group has a" : text("group \"{}\" has no", query.group),
             query.topics.empty() ? "" : " in these partitions"));
  }
  std::vector<GroupPosition> positions;
  std::map<TopicPartition, Result<PartitionOffsets>> ranges;
  for (const auto& [key, stored] : selected) {
    const TopicPartition& name = stored.partition;
    if (query.reset) {
      ONCELOG_TRY_ASSIGN(const std::unique_ptr<ReadOnlyLog> log, store->open_log(name));
      ONCELOG_TRY_ASSIGN(const Offset target, resolve_reset(*log, *query.reset));
      positions.push_back({key.first, stored, log->offsets(), target});
    } else {
      if (!ranges.contains(name)) ranges.emplace(name, read_log_range(*store, name));
      positions.push_back({key.first, stored, ranges.at(name)});
    }
  }
  return positions;
}

}  // namespace oncelog::tools
