// The replicas of this broker that are not sound, and the file `oncelog.repairs` that remembers
// them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/types.h"

#include "tools/broker/replication/rules/replica_health.h"

namespace oncelog::tools::broker {

class HealthTable {
 public:
  ReplicaHealth of(const TopicPartition& name) const;
  void set(const TopicPartition& name, ReplicaHealth health);
  const std::map<TopicPartition, ReplicaHealth>& entries() const { return entries_; }
  bool are_all_complete() const;

  /// Whether the table has changed since the last call, in a way that `save` stores.
  bool take_change();
  void mark_changed() { has_changed_ = true; }

  /// Whether the directory has the file, which a member writes at every start. Blocks.
  static bool is_stored_in(FileSystem& files, const std::string& data_dir);
  /// Adds the entries of a directory's file. Blocks. Errors: kDamaged, and those of the file
  /// system.
  Status load(FileSystem& files, const std::string& data_dir);
  /// Writes the damaged and incomplete replicas to each directory. Blocks. Fails only if all writes
  /// do.
  Status save(FileSystem& files, const std::vector<std::string>& data_dirs) const;

 private:
  std::map<TopicPartition, ReplicaHealth> entries_;
  bool has_changed_ = false;
};

}  // namespace oncelog::tools::broker
