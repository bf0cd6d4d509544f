// Matching partition directories with topic ids, and changing them in batches that share flushes.
#include "tools/broker/cluster/replica_logs.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>

#include "oncelog/state_file.h"

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/kept_records.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/descriptor_budget.h"
#include "tools/broker/topics/remote_deletions.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

LocalLog local_log_of(const TopicId& id, const Result<std::shared_ptr<Log>>& opened) {
  if (opened.ok()) return {id, *opened};
  return {id, nullptr, opened.error()};
}

bool fails_writes(FileSystem& files, const std::string& data_dir) {
  constexpr StateFile kProbeFile{.name = "oncelog.tmp.probe"};
  const Status written = kProbeFile.save(files, data_dir, "probe\n");
  if (written.ok()) static_cast<void>(files.unlink(kProbeFile.path_in(data_dir)));
  return !written.ok() && written.error().sys_errno == EIO;
}

/// EIO from a file of one partition is a bad sector or, on btrfs and ZFS, a failed checksum. The
/// failure of a whole data directory says nothing about the replica.
bool is_unreadable_file(const Store& store, FileSystem& files, const TopicPartition& name,
                        const Error& error) {
  const auto holds_file = [&](const std::string& data_dir) {
    return error.path.starts_with(text("{}/{}/", data_dir, to_string(name))) &&
           !fails_writes(files, data_dir);
  };
  return error.sys_errno == EIO &&
         std::ranges::any_of(data_directories_of(store).online, holds_file);
}

/// An unreadable file counts as corruption if another replica can replace it.
Result<std::shared_ptr<Log>> classify_open(const Store& store, FileSystem& files,
                                           const TopicPartition& name, const TopicSpec& topic,
                                           const Result<std::shared_ptr<Log>>& opened) {
  if (opened.ok() || !topic.is_replicated ||
      !is_unreadable_file(store, files, name, opened.error()))
    return opened;
  Error error = opened.error();
  error.code = ErrorCode::kDamaged;
  return error;
}

bool is_not_found(const Status& status) {
  return !status.ok() && status.error().code == ErrorCode::kNotFound;
}

/// A leader gives its followers its own log start offset. If Kafka has tiered the log, that is the
/// first local offset here, and a Java broker would later delete the remote segments below it.
void refuse_if_tiered_by_kafka(const LogOptions& wanted, OpenOutcome& opened) {
  if (!opened.log.ok() || !wanted.remote_storage_enable) return;
  const std::shared_ptr<Log> log = *opened.log;
  if (log->options().remote_storage_enable) return;
  const Result<LogState> state = log->partial_state();
  if (!state.ok() || state->leader_epochs.empty()) return;
  const Offset first = state->leader_epochs.front().start_offset;
  if (first >= state->log_start) return;
  static_cast<void>(log->close());  // after an error, the next open recovers it
  opened.log = make_error(ErrorCode::kPolicyViolation,
                          text("offsets {} to {} are only in Apache Kafka's tiered storage, which "
                               "oncelog cannot read; keep this partition on Java brokers",
                               first, state->log_start - 1))
                   .at(log->directory());
}

}  // namespace

Result<std::shared_ptr<Log>> open_replica_log(Store& store, const TopicPartition& name,
                                              const LogSettings& settings) {
  const LogOptions options = hold_tiering_at_open(store, name, settings.options);
  return open_partition_logs(store, {{{name, options}, settings.origin}}).at(0).log;
}

StorageFaults find_storage_faults(Store& store) {
  StorageFaults faults;
  for (const LogSummary& summary : store.logs()) {
    if (!summary.failed) continue;
    if (const auto log = store.find_log(summary.name); log.ok())
      faults.failed_logs[summary.name] = {(*log)->topic_id(), (*log)->flush()};
  }
  for (const DataDirSummary& directory : store.data_dirs()) {
    if (directory.state == DataDirSummary::State::kFull)
      faults.full_directories.insert(directory.id);
  }
  return faults;
}

std::map<TopicPartition, LogSummary> ReplicaLogs::list() const {
  std::map<TopicPartition, LogSummary> logs;
  for (const LogSummary& log : store_->logs())
    logs.emplace(log.name, log);
  return logs;
}

/// Those that hold logs but are no longer in log.dirs. Their files are never modified.
std::vector<std::string> ReplicaLogs::dropped_directories() const {
  std::vector<std::string> dropped = data_directories_of(*store_).offline;
  for (const std::string& data_dir : data_dirs_)
    std::erase(dropped, data_dir);
  return dropped;
}

LocalLogs ReplicaLogs::open_existing(const std::map<std::string, TopicSpec>& topics,
                                     std::int64_t logs_max) {
  LocalLogs found;
  const std::vector<std::string> dropped = dropped_directories();
  for (const LogSummary& log : store_->logs()) {
    if (!io_->files().stat(log.directory).ok()) continue;
    const bool is_replicated =
        topics.contains(log.name.topic) && topics.at(log.name.topic).is_replicated;
    if (is_replicated && std::ranges::count(dropped, data_dir_of(log.directory)) > 0) continue;
    const Result<TopicId> id = read_partition_topic_id(io_->files(), log.directory);
    if (id.ok()) {
      found[log.name].id = *id;
    } else if (is_replicated && is_unreadable_file(*store_, io_->files(), log.name, id.error())) {
      found[log.name].id = kNoTopicId;
    }
  }
  const auto is_known = [&](const TopicPartition& name) {
    return found.contains(name) && topics.contains(name.topic) &&
           topics.at(name.topic).id == found.at(name).id;
  };
  std::vector<TopicPartition> names;
  for (const auto& [name, local] : found) {
    if (is_known(name)) names.push_back(name);
  }
  const std::set<TopicPartition> excess = logs_beyond_limit(names, logs_max);
  std::vector<LogWithOrigin> wanted;
  for (const TopicPartition& name : names) {
    const TopicSpec& topic = topics.at(name.topic);
    if (!excess.contains(name))
      wanted.push_back({{name, hold_tiering_at_open(*store_, name, topic.options)}, topic.origin});
  }
  for (OpenOutcome& opened : open_partition_logs(*store_, wanted)) {
    const TopicSpec& topic = topics.at(opened.name.topic);
    if (topic.is_replicated) refuse_if_tiered_by_kafka(topic.options, opened);
    found[opened.name] = local_log_of(
        topic.id, classify_open(*store_, io_->files(), opened.name, topic, opened.log));
  }
  for (const TopicPartition& name : excess)
    found[name].trouble = descriptor_limit_error(logs_max);
  restore_claims(found);
  return found;
}

/// Adds the logs that are new copies of damaged ones to the budget.
void ReplicaLogs::restore_claims(const LocalLogs& logs) {
  for (const auto& [partition, bytes] : measure_damaged_copies(*store_, io_->files())) {
    const auto local = logs.find(partition.first);
    if (local != logs.end() && local->second.log && local->second.id == partition.second)
      budget_->restore(partition.first, bytes, data_dir_of(local->second.log->directory()));
  }
}

LocalLogs ReplicaLogs::apply(const LogChanges& changes, SettingsFailures* unconfigured) {
  delete_damaged_copies_of(*store_, io_->files(), changes.deleted_topics);
  remove(changes.removals);
  LocalLogs created = create(changes.creations);
  const auto may_be_replica = [](const LogRemoval& it) { return it.current_id.has_value(); };
  if (std::ranges::any_of(changes.removals, may_be_replica)) restore_claims(created);
  SettingsFailures failures = configure_partition_logs(changes.options);
  if (unconfigured != nullptr) *unconfigured = std::move(failures);
  return created;
}

void ReplicaLogs::remove(const std::vector<LogRemoval>& removals) {
  const auto report = [](const TopicPartition& name, const Status& status) {
    if (!status.ok() && !is_not_found(status))
      log_event(Level::kWarn, "cleanup_failed", to_string(name), to_string(status.error()));
    return status.ok();
  };
  std::map<TopicPartition, LogSummary> logs;
  std::map<TopicPartition, std::string> reasons;
  std::map<std::string, std::vector<TopicPartition>> emptied;  // by data directory
  std::vector<TopicPartition> names;
  std::vector<TopicPartition> of_deleted_topics;
  for (const LogRemoval& removal : removals) {
    const TopicPartition& name = removal.name;
    if (logs.empty() && (removal.keeps_files || removal.required_id)) logs = list();
    const auto lacks_id = [&](const TopicId& required) {
      const Result<TopicId> id = read_partition_topic_id(io_->files(), logs.at(name).directory);
      return !id.ok() || *id != required;
    };
    if (removal.required_id && !logs.contains(name)) continue;
    if (!removal.keeps_files && !(removal.required_id && lacks_id(*removal.required_id))) {
      names.push_back(name);
      if (removal.is_topic_deleted) of_deleted_topics.push_back(name);
      reasons.emplace(name, removal.reason);
      continue;
    }
    if (logs.contains(name) && report(name, set_stray_aside(logs.at(name), removal)))
      emptied[data_dir_of(logs.at(name).directory)].push_back(name);
  }
  for (const auto& [data_dir, in_directory] : emptied) {
    if (report(in_directory.front(), io_->files().sync_directory(data_dir)))
      names.insert(names.end(), in_directory.begin(), in_directory.end());
  }
  if (names.empty()) return;
  const std::vector<Status> outcomes = note_and_delete_logs(
      *store_, io_->files(), find_tiered_logs(*store_, io_->files(), of_deleted_topics), names);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (report(names[i], outcomes[i]) && reasons.contains(names[i]))
      log_event(Level::kInfo, "partition_deleted", to_string(names[i]), reasons.at(names[i]));
  }
}

/// Returns the new path. Leaves an empty directory, because the store forgets a log's checkpoints
/// only by deleting it. The caller does that after it has synced the data directory.
Result<std::string> ReplicaLogs::set_aside(const LogSummary& log) {
  // The store could not finish the deletion there, and its journal may hold records of the log.
  const std::string data_dir = data_dir_of(log.directory);
  if (std::ranges::count(data_directories_of(*store_).offline, data_dir) > 0)
    return make_error(ErrorCode::kIo, text("the data directory {} is offline", data_dir));
  if (const auto open = store_->find_log(log.name); open.ok()) static_cast<void>((*open)->close());
  std::string path = free_stray_path(*io_, log.name, log.directory);
  ONCELOG_TRY(io_->files().rename(log.directory, path));
  ONCELOG_TRY(io_->files().make_directory(log.directory));
  return path;
}

Status ReplicaLogs::set_stray_aside(const LogSummary& log, const LogRemoval& removal) {
  const bool is_noted =
      removal.current_id && prepare_damaged_copy(io_->files(), log, *removal.current_id, {}).ok();
  ONCELOG_TRY_ASSIGN(const std::string path, set_aside(log));
  log_event(Level::kWarn, "partition_stray", to_string(log.name),
            text("{}; it is not served, and is kept as {} until you remove it{}", removal.reason,
                 path, is_noted ? ", unless the new replica turns out to have its records" : ""));
  return {};
}

/// Returns the data directory for the new copy, which is preferably that of the old one.
Result<std::string> ReplicaLogs::set_damaged_aside(const LogSummary& existing,
                                                   const TopicSpec& topic, const WholeCopy& copy) {
  const std::string own = data_dir_of(existing.directory);
  std::vector<std::string> candidates = data_directories_of(*store_).online;
  std::erase_if(candidates, [&](const std::string& data_dir) {
    return !topic.data_dirs.empty() && std::ranges::count(topic.data_dirs, data_dir) == 0;
  });
  if (candidates.empty()) candidates.push_back(own);
  std::stable_partition(candidates.begin(), candidates.end(),
                        [&](const std::string& it) { return it == own; });
  ONCELOG_TRY_ASSIGN(
      std::string data_dir,
      budget_->claim(existing.name, RepairBudget::Use::kPartition,
                     segment_bytes_in(io_->files(), existing.directory), candidates));
  const Status prepared = prepare_damaged_copy(io_->files(), existing, topic.id, copy.committed);
  const Result<std::string> path = prepared.ok() ? set_aside(existing) : prepared.error();
  if (!path.ok()) {
    budget_->release(existing.name);
    return path.error();
  }
  log_event(Level::kWarn, "repair_started", to_string(existing.name),
            text("copying the whole replica from the leader, because {}; the damaged files are "
                 "kept as {} until the copy is verified",
                 copy.reason, *path));
  return data_dir;
}

LocalLogs ReplicaLogs::create(const std::map<TopicPartition, TopicSpec>& creations) {
  LocalLogs created;
  if (creations.empty()) return created;
  std::vector<LogWithOrigin> wanted;
  wanted.reserve(creations.size());
  for (const auto& [name, topic] : creations)
    wanted.push_back(
        {{name, topic.options, format_topic_id(topic.id), topic.data_dirs}, topic.origin});
  std::map<TopicPartition, LogSummary> logs;
  for (const OpenOutcome& outcome : create_partition_logs(*store_, wanted)) {
    const TopicSpec& topic = creations.at(outcome.name);
    if (!outcome.log.ok() && logs.empty()) logs = list();
    const bool is_taken = !outcome.log.ok() && logs.contains(outcome.name);
    created[outcome.name] =
        local_log_of(topic.id, is_taken ? replace(logs.at(outcome.name), topic) : outcome.log);
    created[outcome.name].has_replaced_damaged = topic.replaces_damaged.has_value();
  }
  return created;
}

/// Handles a name that is taken by a damaged log, a failed creation or deletion, or a disk that is
/// gone.
Result<std::shared_ptr<Log>> ReplicaLogs::replace(const LogSummary& existing,
                                                  const TopicSpec& topic) {
  std::vector<std::string> data_dirs = topic.data_dirs;
  LogOptions options = topic.options;
  const Status present = io_->files().stat(existing.directory).status();
  const bool is_dropped =
      topic.is_replicated &&
      std::ranges::count(dropped_directories(), data_dir_of(existing.directory)) > 0;
  if (!is_dropped && !is_not_found(present)) {
    ONCELOG_TRY(present);
    ONCELOG_TRY_ASSIGN(const TopicId id, read_partition_topic_id(io_->files(), existing.directory));
    const auto open = store_->find_log(existing.name);
    if (id == topic.id && !topic.replaces_damaged) {
      if (open.ok()) static_cast<void>((*open)->close());
      return classify_open(*store_, io_->files(), existing.name, topic,
                           open_replica_log(*store_, existing.name, {topic.options, topic.origin}));
    }
    if (topic.replaces_damaged) {
      // As a leader, the new copy may have to delete the objects.
      options = hold_tiering_at_open(*store_, existing.name, options);
      ONCELOG_TRY_ASSIGN(const std::string data_dir,
                         set_damaged_aside(existing, topic, *topic.replaces_damaged));
      data_dirs = {data_dir};
    } else {
      ONCELOG_TRY(
          set_stray_aside(existing, {existing.name, true,
                                     text("the directory has the topic id {}, and not {}",
                                          format_topic_id(id), format_topic_id(topic.id))}));
    }
    ONCELOG_TRY(io_->files().sync_directory(data_dir_of(existing.directory)));
  } else if (!is_dropped && topic.replaces_damaged &&
             is_member_directory(io_->files(), data_dir_of(existing.directory))) {
    // Only the partition's directory is gone, and the store needs one to delete.
    ONCELOG_TRY(io_->files().make_directory(existing.directory));
  }
  // For a missing directory, the store refuses this while its disk is listed and may come back.
  ONCELOG_TRY(store_->delete_log(existing.name));
  const NewLog log{existing.name, options, format_topic_id(topic.id), data_dirs};
  return create_partition_logs(*store_, {{log, topic.origin}}).at(0).log;
}

}  // namespace oncelog::tools::broker
