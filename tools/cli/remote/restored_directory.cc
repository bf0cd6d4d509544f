// The marker is written first and removed last, and every step between them can be repeated.
#include "tools/cli/remote/restored_directory.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/inspect.h"
#include "oncelog/store.h"

#include "storage/internal/private_files.h"
#include "tools/common/metadata/restore_marker.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"
#include "txn/internal/startup.h"

namespace oncelog::tools::remote {
namespace {

std::string planned_topic_id(const PlannedTopic& topic, std::int32_t partition) {
  const auto log = topic.logs.find(partition);
  return log == topic.logs.end() ? format_topic_id(topic.entry.id) : log->second->id.topic_id;
}

Error occupied_directory(const std::string& reason, const std::string& path) {
  return make_error(ErrorCode::kAlreadyExists,
                    text("{}; restore into a new or empty directory", reason))
      .at(path);
}

/// Restarting a log can remove its records, so only one that has none is taken over.
Status check_earlier_attempt(FileSystem& files, const std::string& path, const TopicPartition& name,
                             const RestorePlan& plan) {
  const auto topic = std::ranges::find(plan.topics, name.topic, &PlannedTopic::name);
  ONCELOG_TRY_ASSIGN(const TopicId id, read_partition_topic_id(files, path));
  if (topic == plan.topics.end() || name.partition >= topic->entry.partitions ||
      format_topic_id(id) != planned_topic_id(*topic, name.partition))
    return occupied_directory("the unfinished restore had another bucket or other options", path);
  ONCELOG_TRY_ASSIGN(const auto log, PartitionInspector::open(files, path, {INT64_MAX}));
  bool has_records = false;
  const auto stop_at_record = [&](const RecordView&) { return !(has_records = true); };
  ONCELOG_TRY(log.read({.isolation = Isolation::kReadUncommitted}, stop_at_record).status());
  if (has_records) return occupied_directory("records were appended during the restore", path);
  return {};
}

Status create_missing_directories(FileSystem& files, const std::filesystem::path& path) {
  const Result<FileStat> existing = files.stat(path);
  if (existing.ok() || existing.error().code != ErrorCode::kNotFound) return existing.status();
  ONCELOG_TRY(create_missing_directories(files, path.parent_path()));
  ONCELOG_TRY(make_private_directory(files, path));
  return files.sync_directory(path.parent_path());
}

/// Above every epoch in the topic's manifests, so that consumers detect the lost records.
LeaderEpoch epoch_after(const PlannedTopic& topic) {
  LeaderEpoch epoch = 0;
  for (const auto& partition : topic.logs)
    epoch = std::max(epoch, partition.second->manifest->writer_epoch);
  return epoch == INT32_MAX ? epoch : epoch + 1;
}

Status restore_partition(Store& store, const PlannedTopic& topic, std::int32_t partition,
                         LeaderEpoch epoch) {
  const TopicPartition name{topic.name, partition};
  const Progress progress(text("restoring {}", to_string(name)));
  // A new manifest gets these options, so they still have the retention limits.
  LogOptions options = topic.options;
  const auto remote = topic.logs.find(partition);
  if (remote != topic.logs.end()) {
    ONCELOG_TRY_ASSIGN(options, writer_options(*remote->second->manifest));
  }
  Result<std::shared_ptr<Log>> opened = store.open_log(name, options, IfMissing::kFail);
  if (!opened.ok() && opened.error().code == ErrorCode::kNotFound)
    opened = store.create_logs({{name, options, planned_topic_id(topic, partition)}}).front().log;
  ONCELOG_TRY(opened.status());
  Log& log = **opened;
  ONCELOG_TRY(log.restart_from_remote(std::max(epoch, log.leader_epoch())));
  if (!topic.suspended_retention.empty()) options = without_total_retention(options);
  ONCELOG_TRY(set_log_settings(log, {options, origin_of(topic.entry)}));
  return log.close();
}

/// Makes a broker that still runs compare its logs at its next heartbeat, and so refuse appends.
Status announce_restore(Store& store, ObjectStore& bucket) {
  const Result<std::optional<RemoteHeartbeat>> last = read_remote_heartbeat(bucket);
  if (last.ok() && !last->has_value()) return {};
  RemoteHeartbeat heartbeat = last.ok() ? **last : RemoteHeartbeat();
  heartbeat.writer = "oncelog remote restore";
  std::optional<Status> renewed;
  store.renew_remote_heartbeat(heartbeat, [&renewed](const Status& status) { renewed = status; });
  while (!renewed)
    store.poll(10'000'000);
  return *renewed;
}

Status restore_topics(Store& store, FileSystem& files, const std::string& data_dir,
                      const RestorePlan& plan) {
  TopicFile contents;
  for (const PlannedTopic& topic : plan.topics) {
    const LeaderEpoch epoch = epoch_after(topic);
    for (std::int32_t partition = 0; partition < topic.entry.partitions; ++partition)
      ONCELOG_TRY(restore_partition(store, topic, partition, epoch));
    contents.topics[topic.name] = topic.entry;
  }
  return save_topics(files, data_dir, contents);
}

}  // namespace

Status check_restore_target(FileSystem& files, const std::string& data_dir,
                            const RestorePlan& plan) {
  const Result<std::vector<DirEntry>> entries = files.list(data_dir);
  if (!entries.ok())
    return entries.error().code == ErrorCode::kNotFound ? Status() : entries.status();
  const bool is_unfinished = has_unfinished_restore(files, data_dir);
  for (const DirEntry& entry : *entries) {
    if (entry.name == "lost+found") continue;
    if (!is_unfinished)
      return occupied_directory(text("the directory contains {}", entry.name), data_dir);
    if (const std::optional<TopicPartition> name = parse_partition_name(entry.name))
      ONCELOG_TRY(check_earlier_attempt(files, text("{}/{}", data_dir, entry.name), *name, plan));
  }
  return {};
}

Status write_restored_directory(const std::shared_ptr<Io>& io, const std::string& data_dir,
                                const std::shared_ptr<ObjectStore>& bucket,
                                const RestorePlan& plan) {
  FileSystem& files = io->files();
  const std::string marker = restore_marker_path(data_dir);
  ONCELOG_TRY(create_missing_directories(files, data_dir));
  ONCELOG_TRY(files.open(marker, OpenMode::kCreate).status());
  ONCELOG_TRY(files.sync_directory(data_dir));
  StoreOptions options;
  options.data_dirs = {data_dir};
  options.io = io;
  options.driver = Driver::kCaller;
  options.background = false;
  options.remote.store = bucket;
  // A resumed restore briefly reapplies the retention that it suspended, which needs no warning.
  options.listener = [](const StoreEvent&) {};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<Store> store,
                     start_store(options, {.is_restoring = true}));
  Status restored = restore_topics(*store, files, data_dir, plan);
  if (restored.ok()) restored = announce_restore(*store, *bucket);
  const Status closed = store->close();
  ONCELOG_TRY(restored);
  ONCELOG_TRY(closed);
  ONCELOG_TRY(files.unlink(marker));
  return files.sync_directory(data_dir);
}

}  // namespace oncelog::tools::remote
