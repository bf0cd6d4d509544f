// The durable side of topics: oncelog.topics, the partitions' logs and their group offsets.
//
// INVARIANTS
//   A change commits when the topics file is replaced in one data directory, and is served only
//   after that was tried in all that are online. No log is created next to an outdated copy.
//   The file announces new partitions before their logs exist, and keeps a deleted topic until its
//   logs and offsets are gone. Leftovers are therefore never adopted, and are removed before the
//   name is used again.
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
#include "tools/metadata/topic_file.h"

namespace oncelog::tools::broker {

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

  /// Creates a topic, or extends it if it exists, to `wanted.partitions`. Returns the new logs.
  Result<std::vector<OpenOutcome>> add_partitions(const std::string& name,
                                                  const TopicEntry& wanted);
  /// After an error, `entries` shows whether the change was committed.
  Status configure(const std::string& name, const TopicConfig& config);
  Status configure_group(const std::string& group, const TopicConfig& config);
  /// Commits a deletion. After an error, `entries` shows whether the topic may still be served.
  Status mark_deleted(const std::string& name);
  /// Removes what a deletion or a failed creation left of a topic. Failures are also logged.
  Status clean_up(const std::string& name);

 private:
  Status in_any_directory(const std::function<Status(const std::string&)>& step);
  Status write_copies(TopicFile contents);
  Status save();
  Status save_deletion(const std::string& name);
  Status commit(TopicFile next);
  std::vector<OpenOutcome> open_logs();
  std::string marker_path(const std::string& data_dir, const std::string& name) const;
  void gather_internal(const std::vector<OpenOutcome>& logs);
  LogOptions options_of(const std::string& name, const TopicConfig& config) const;
  Result<std::vector<OpenOutcome>> create_logs(const std::string& name, const TopicEntry& entry,
                                               std::int32_t begin);
  std::vector<LogSummary> logs_between(const std::string& name, std::int32_t begin,
                                       std::int32_t end) const;
  Status delete_logs(const std::string& name, std::int32_t begin, std::int32_t end,
                     std::string_view reason);
  Status undo_creation(const std::string& name);
  std::set<TopicId> ids_of(const std::string& name) const;
  Status finish_deletion(const std::string& name);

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
