// The durable side of topics: oncelog.topics, the partitions' logs and their group offsets.
//
// INVARIANTS
//   A change commits when the topics file is replaced in one data directory, and is served only
//   after that was tried in all that are online. No log is created next to an outdated copy.
//   The file announces new partitions before their logs exist, and keeps a deleted topic until its
//   logs and offsets are gone. Leftovers are therefore never adopted, and are removed before the
//   name is used again.
//   The topics of one call share their flushes.
// THREADS  one call at a time; calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/options/topic_options.h"
#include "tools/broker/topics/partition_logs.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::broker {

using TopicNames = std::set<std::string>;
using TopicFailures = std::map<std::string, Error>;  ///< by topic

template <class Value>
TopicNames names_in(const std::map<std::string, Value>& by_topic) {
  TopicNames names;
  for (const auto& [name, value] : by_topic)
    names.insert(names.end(), name);
  return names;
}

/// Empty if `status` is a success.
TopicFailures for_all(const TopicNames& names, const Status& status);

struct AddedPartitions {
  std::vector<OpenOutcome> logs = {};  ///< of the topics that did not fail
  TopicFailures failures = {};
};

class TopicStorage {
 public:
  TopicStorage(std::shared_ptr<Store> store, TopicOptions options)
      : store_(std::move(store)), options_(std::move(options)) {}

  /// Determines the topics, opens their logs and creates the internal topics. Returns an outcome
  /// for each partition that has a directory.
  Result<std::vector<OpenOutcome>> load();
  /// Resumes interrupted deletions. Call it once, after `load` and before any change. If
  /// `offsets` is null, deletions remain unfinished.
  void attach(std::shared_ptr<OffsetStore> offsets);
  const TopicEntries& entries() const { return file_.topics; }
  const GroupConfigs& groups() const { return file_.groups; }

  /// Creates each topic, or extends it if it exists, to its `partitions`.
  AddedPartitions add_partitions(const TopicEntries& wanted);
  /// Commits the `config` and `kept` of each topic. On a full disk, a change that only shortens
  /// retention succeeds, and is saved later.
  TopicFailures configure(const TopicEntries& wanted);
  /// Passes the committed settings to the logs of those topics that exist.
  SettingsFailures apply_settings(const TopicNames& names);
  /// Call once, after `load`; see `renew_pending_settings`.
  SettingsFailures renew_pending();
  /// Whether an online data directory lacks the current topics file.
  bool has_outdated_copy() const { return !is_saved_ || !outdated_.empty(); }
  void save_outdated_copies();
  /// Stores the `config` of each group.
  Status configure_groups(const TopicEntries& wanted);
  /// Commits deletions. After an error, `entries` shows whether the topics may still be served.
  Status mark_deleted(const TopicNames& names);
  /// Removes what deletions or failed creations left of these topics. Failures are also logged.
  TopicFailures clean_up(const TopicNames& names);

 private:
  Status in_any_directory(const std::function<Status(const std::string&)>& step);
  Status write_copies(TopicFile contents);
  Status save();
  Status save_deletions(const TopicNames& names);
  Status commit(TopicFile next);
  std::vector<OpenOutcome> open_logs();
  std::string marker_path(const std::string& data_dir, const std::string& name) const;
  std::vector<std::string> directories_for(const std::string& name) const;
  std::int32_t partitions_of(const std::string& name) const;
  Result<TopicEntry> plan_addition(const std::string& name, const TopicEntry& wanted) const;
  AddedPartitions create_logs(const TopicEntries& planned);
  std::map<TopicPartition, Error> begin_leading(const std::vector<OpenOutcome>& logs) const;
  std::vector<LogSummary> logs_between(const std::string& name, std::int32_t begin,
                                       std::int32_t end) const;
  TopicFailures delete_logs(const std::vector<TopicPartition>& names, std::string_view reason,
                            const std::vector<DeletedRemoteLog>& remote = {});
  TopicFailures delete_offsets(const TopicNames& names);
  TopicFailures undo_creations(TopicNames names);
  std::set<TopicId> ids_of(const std::string& name) const;
  std::vector<DeletedRemoteLog> remote_logs_of(const std::vector<TopicPartition>& names) const;
  TopicFailures finish_deletions(TopicNames names);
  Status forget_deleted(const std::map<std::string, std::set<TopicId>>& ids);

  const std::shared_ptr<Store> store_;
  const TopicOptions options_;
  std::shared_ptr<OffsetStore> offsets_;
  bool is_attached_ = false;
  TopicFile file_;
  std::string run_;  // identifies this process in `history_`
  TopicHistory history_;
  std::map<std::string, Error> outdated_;  // directories in which the last write failed
  bool is_saved_ = false;                  // the disk is known to hold `file_` durably
};

}  // namespace oncelog::tools::broker
