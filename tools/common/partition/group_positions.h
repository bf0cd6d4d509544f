// The positions of consumer groups and the targets of a reset, read without locking the store.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/read_only_store.h"

namespace oncelog::tools {

struct TopicSelection {
  std::string name;
  std::set<std::int32_t> partitions = {};  ///< empty: all
};

/// Parses TOPIC or TOPIC:0,1,2, as kafka-consumer-groups.sh does.
Result<TopicSelection> parse_topic_selection(const std::string& input);

struct ResetTarget {
  enum class Kind : std::uint8_t { kOffset, kTime, kEarliest, kLatest };
  Kind kind = Kind::kOffset;
  std::int64_t value = 0;  ///< the offset or the time
};

struct PositionQuery {
  std::vector<std::string> data_dirs;
  std::string group = {};                   ///< empty: all
  std::vector<TopicSelection> topics = {};  ///< empty: all that have an offset
  /// Needs a group. The result then also has the partitions of `topics` that have no offset yet.
  std::optional<ResetTarget> reset = {};
};

struct GroupPosition {
  std::string group;
  GroupOffset stored;
  Result<PartitionOffsets> log;  ///< kNotFound if the store does not have the partition
  Offset target = kNoOffset;     ///< of the reset

  /// The offsets from `offset` to the high watermark that were not deleted; -1 if it is unknown.
  std::int64_t lag_at(Offset offset) const;
};

/// Sorted by group and partition. Errors:
/// - kNotFound: the query names a group or topic and matches nothing, or resets a missing log.
/// - kOffsetOutOfRange: a log does not have the offset of the reset.
/// - those of ReadOnlyStore.
Result<std::vector<GroupPosition>> read_group_positions(const PositionQuery& query);

}  // namespace oncelog::tools
