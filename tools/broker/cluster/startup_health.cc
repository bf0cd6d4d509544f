// Until it is recorded, each finding keeps its evidence: a missing directory, an unchanged corrupt
// log, or a recorded loss.
#include "tools/broker/cluster/startup_health.h"

#include <algorithm>
#include <vector>

#include "oncelog/recorded_loss.h"

#include "tools/broker/net/event_log.h"
#include "tools/broker/replication/replica_condition.h"
#include "tools/broker/replication/rules/partition_state.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/metadata/member_file.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// What a data directory shows about the program that used it last.
enum class LastUser : std::uint8_t {
  kPredecessor,  ///< the process of the node's last registration
  kMember,       ///< a member of oncelog, for all that is known
  kUnknown,      ///< the directory is new, or was offline, or another broker has registered since
  kOfflineCommand,
};

LastUser last_user_of(FileSystem& files, const std::string& data_dir,
                      const std::optional<ClusterBroker>& registered) {
  const Result<MemberFile> file = load_member_file(files, data_dir);
  if (!file.ok()) {
    if (!HealthTable::is_stored_in(files, data_dir)) return LastUser::kUnknown;
    log_event(Level::kWarn, "startup_note", "broker",
              to_string(file.error()) + "; assuming that no other program has changed the logs");
    return LastUser::kMember;
  }
  if (file->incarnations.empty()) return LastUser::kOfflineCommand;
  if (!registered) return LastUser::kMember;
  if (std::ranges::count(file->incarnations, registered->incarnation) > 0)
    return LastUser::kPredecessor;
  return file->broker_epoch == registered->epoch ? LastUser::kMember : LastUser::kUnknown;
}

/// Only uploaded segments are deleted locally, so a copy of the manifest reaches the local part
/// unless it was lost, which resets its serial number.
Status check_opened_log(const Log& log) {
  ONCELOG_TRY(log.integrity());
  const LogOffsets offsets = log.offsets();
  const RemoteState remote = log.remote_state();
  if (!remote.manifest || remote.manifest->serial == 0 || remote.needs_restart ||
      remote.manifest->end >= offsets.local_start)
    return {};
  return make_error(ErrorCode::kDamaged,
                    text("the log lacks offsets {} to {}, which it does not know to be uploaded",
                         remote.manifest->end, offsets.local_start - 1))
      .at(log.directory());
}

ReplicaHealth assess_replica(const TopicPartition& name, const LocalLog& local,
                             const StoredHealth& stored, bool has_crashed) {
  ReplicaHealth health = stored.table.of(name);
  if (has_crashed && !health.is_incomplete()) health.completeness = Completeness::kUnconfirmed;
  if (!local.log || stored.is_table_invalid ||
      stored.lost_journals.contains(data_dir_of(local.log->directory())))
    health.completeness = Completeness::kIncomplete;
  return health_after_open(name, local, health);
}

}  // namespace

StoredHealth read_stored_health(Store& store, FileSystem& files,
                                const std::optional<ClusterBroker>& registered) {
  const DataDirectories directories = data_directories_of(store);
  StoredHealth stored;
  std::set<LastUser> users;
  for (const std::string& data_dir : directories.online) {
    if (const Status loaded = stored.table.load(files, data_dir); !loaded.ok()) {
      stored.is_table_invalid = true;
      log_event(Level::kWarn, "startup_note", "broker",
                to_string(loaded.error()) + "; all replicas count as incomplete");
    }
    users.insert(last_user_of(files, data_dir, registered));
    const Result<std::vector<RecordedLoss>> losses = list_recorded_losses(files, data_dir);
    const Result<std::string> path = files.absolute_path(data_dir);
    if (!losses.ok() || !losses->empty())
      stored.lost_journals.insert({data_dir, path.ok() ? *path : data_dir});
  }
  if (registered) stored.broker_epoch = registered->epoch;
  if (directories.offline.empty() && users.size() == 1 && users.contains(LastUser::kPredecessor))
    stored.predecessor = registered;
  stored.is_sole_writer =
      !users.contains(LastUser::kOfflineCommand) &&
      (users.contains(LastUser::kPredecessor) || users.contains(LastUser::kMember));
  return stored;
}

ReplicaHealth health_after_open(const TopicPartition& name, const LocalLog& local,
                                ReplicaHealth before) {
  const Status found = local.log       ? check_opened_log(*local.log)
                       : local.trouble ? Status(*local.trouble)
                                       : Status();
  if (found.ok() || !shows_damage(found.error())) return before;
  if (!before.is_damaged)
    log_event(Level::kError, "replica_damaged", to_string(name), to_string(found.error()));
  return {Completeness::kIncomplete, true};
}

StartupHealth assess_replicas(const ClusterMetadata& image, std::int32_t node,
                              const LocalLogs& logs, const StoredHealth& stored, bool has_crashed) {
  StartupHealth result;
  const StoredHealth nothing;
  for (const auto& [topic_name, topic] : image.topics) {
    for (const auto& [number, state] : topic.partitions) {
      if (!has_node(state.replicas, node)) continue;
      const TopicPartition name{topic_name, number};
      const auto local = logs.find(name);
      const bool exists = local != logs.end() && local->second.id == topic.id;
      // A sole replica is never copied again, so only a restart can end its damaged state.
      const bool is_sole = state.replicas.size() == 1;
      const ReplicaHealth health =
          assess_replica(name, exists ? local->second : LocalLog(),
                         exists && !is_sole ? stored : nothing, has_crashed);
      result.table.set(name, health);
      const bool is_electable = has_node(state.isr, node) || has_node(state.eligible_leaders, node);
      if (is_electable && health.is_incomplete()) result.lacks_records = true;
      if (is_sole) result.has_sole_replicas = true;
    }
  }
  return result;
}

Status record_startup(Store& store, FileSystem& files, const StoredHealth& stored,
                      const StartupHealth& health, const TopicId& incarnation) {
  const std::vector<std::string> data_dirs = data_directories_of(store).online;
  ONCELOG_TRY(health.table.save(files, data_dirs));
  for (const std::string& data_dir : stored.lost_journals) {
    if (!health.has_sole_replicas) ONCELOG_TRY(accept_recorded_losses(files, data_dir));
  }
  ONCELOG_TRY(store.checkpoint());  // the next start compares the logs with it
  std::vector<TopicId> incarnations{incarnation};
  if (stored.predecessor)
    incarnations.push_back(stored.predecessor->incarnation);  // this one may never register
  for (const std::string& data_dir : data_dirs)
    ONCELOG_TRY(save_member_file(files, data_dir, {incarnations, stored.broker_epoch}));
  return {};
}

}  // namespace oncelog::tools::broker
