// The keys of KIP-848 and streams groups that may be live in an offsets log.
//
// Such a group has several records per member. If its successor replaced only the main record,
// compaction would bring the former members back, and Kafka could not load the partition.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace oncelog {

/// A write that is pending or has failed may be in the log. So a key counts from the start of its
/// write until a later tombstone is known to be stored.
///
/// THREADS  one at a time.
class GroupKeys {
 public:
  /// `write` numbers the writes of this process from 1, and is 0 for a record that was read. Keys
  /// of other types are ignored.
  void add(const std::string& key, std::uint64_t write);
  void remove(const std::string& key, std::uint64_t write);

  /// The keys to delete before a group is replaced, in the order that Kafka's loader needs.
  std::vector<std::string> tombstones_of(const std::string& group) const;

 private:
  using Writes = std::map<std::string, std::uint64_t>;  // the latest of each key

  /// By group and record type. The classic key is kept only while it may hide other keys.
  std::map<std::string, std::map<std::int16_t, Writes>> groups_;
};

std::string classic_group_key(const std::string& group);

}  // namespace oncelog
