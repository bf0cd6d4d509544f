// Locks the directories and chooses among replicas.
#include "tools/cli/migrate/source_directories.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

#include "oncelog/inspect.h"
#include "oncelog/recorded_loss.h"

#include "tools/common/partition/replayed_view.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

Status require_intact(const PartitionInspector& log, Offset acknowledged_end) {
  const auto corrupt = [&](const std::string& cause) {
    return make_error(
               ErrorCode::kDamaged,
               text("the source is corrupt: {}; see `oncelog verify` and `oncelog repair`", cause))
        .at(log.directory().path);
  };
  // Without its checkpoints, a log would expose deleted records or hide lost ones.
  if (!log.directory().notes.empty()) return corrupt(log.directory().notes.front());
  const RecoveryReport& report = log.recovery_report();
  if (!report.damage.empty()) return corrupt(to_string(report.damage.front()));
  const Offset end = log.offsets().log_end;
  if (report.verdict == Verdict::kHoledTail)
    return corrupt(text("valid batches follow an invalid one at offset {}", end));
  if (end < acknowledged_end)
    return corrupt(text("the log ends at offset {}, but had reached {}", end, acknowledged_end));
  return {};
}

Status add_losses(FileSystem& files, const std::string& directory, std::vector<std::string>& out) {
  ONCELOG_TRY_ASSIGN(const auto losses, list_recorded_losses(files, directory));
  for (const RecordedLoss& loss : losses)
    out.push_back(text("{}: {}", directory, to_string(loss)));
  return {};
}

void set_sync_state(Replica& replica, const ClusterPartition& partition, const std::string& node) {
  const auto is_in = [&](const std::vector<std::int32_t>& nodes) {
    return std::ranges::any_of(nodes, [&](std::int32_t id) { return std::to_string(id) == node; });
  };
  if (!partition.isr.empty()) {
    replica.in_sync = replica.has_log_end = is_in(partition.isr);
    return;
  }
  const bool is_eligible = is_in(partition.eligible_leaders);
  const bool was_leader = is_in(partition.last_known_leaders);
  // A leader that restarted after an unclean shutdown may have lost records, and is not eligible.
  replica.in_sync = partition.eligible_leaders.empty() ? was_leader : is_eligible;
  replica.has_log_end = was_leader || (is_eligible && partition.eligible_leaders.size() == 1);
}

}  // namespace

Result<SourceDirectories> SourceDirectories::open(FileSystem& files,
                                                  const std::vector<std::string>& paths,
                                                  Findings& findings) {
  SourceDirectories out;
  out.files_ = &files;
  std::vector<PartitionListing> listings;
  for (const std::string& path : paths) {
    ONCELOG_TRY_ASSIGN(listings.emplace_back(), list_partitions(files, path));
    ONCELOG_TRY(out.add(listings.back(), findings));
  }
  for (const PartitionListing& listing : listings) {
    if (!listing.has_journal) continue;
    ONCELOG_TRY_ASSIGN(JournalView view, open_replayed_view(files, listing.data_dir, out.files_));
    out.files_ = out.views_.emplace_back(std::move(view)).files.get();
  }
  ONCELOG_TRY_ASSIGN(out.topics_, read_source_topics(*out.files_, listings, findings));
  return out;
}

Status SourceDirectories::add(const PartitionListing& listing, Findings& findings) {
  if (!listing.is_data_dir) {
    return make_error(ErrorCode::kInvalidArgument,
                      "not a data directory; give its parent, and select topics with --topic")
        .at(listing.partitions.front());
  }
  if (!listing.unreadable.empty()) {
    return make_error(ErrorCode::kIo, "the partition is not a readable directory")
        .at(listing.unreadable.front());
  }
  ONCELOG_TRY(lock(listing.data_dir));
  data_dirs_.push_back(listing.data_dir);
  if (read_meta_property(*files_, data_dirs_.front(), "cluster.id") !=
      read_meta_property(*files_, listing.data_dir, "cluster.id")) {
    return make_error(ErrorCode::kInvalidArgument, text("{} and {} belong to different clusters",
                                                        data_dirs_.front(), listing.data_dir));
  }
  for (const auto& [path, reason] : listing.skipped) {
    if (!path.ends_with("/__cluster_metadata-0") &&
        std::ranges::count(listing.journal_guards, path) == 0)
      findings.notes.push_back(text("{} is skipped: {}", path, reason));
  }
  return add_losses(*files_, listing.data_dir, losses_);
}

Status SourceDirectories::lock(const std::string& data_dir) {
  const auto file = files_->open(data_dir + "/.lock", OpenMode::kRead);
  if (!file.ok()) return file.error().code == ErrorCode::kNotFound ? Status{} : file.status();
  struct flock request {};
  request.l_type = F_RDLCK;
  // Other failures mean that the file system has no locks, so no broker can run on it.
  if (::fcntl((*file)->native_handle(), F_OFD_SETLK, &request) != 0 &&
      (errno == EAGAIN || errno == EACCES))
    return make_error(ErrorCode::kLocked, "the source is in use; stop its broker first")
        .at(data_dir);
  locks_.push_back(*file);
  return {};
}

Result<Replica> SourceDirectories::load(const std::string& data_dir,
                                        const TopicPartition& name) const {
  const std::string path = text("{}/{}", data_dir, to_string(name));
  ONCELOG_TRY_ASSIGN(const auto log, PartitionInspector::open(*files_, path));
  Offset acknowledged_end = log.directory().checkpoints.high_watermark.value_or(0);
  for (const JournalView& view : views_) {
    if (view.durable_ends.contains(name))
      acknowledged_end = std::max(acknowledged_end, view.durable_ends.at(name));
  }
  ONCELOG_TRY(require_intact(log, acknowledged_end));
  ONCELOG_TRY_ASSIGN(PartitionLayout layout, log.layout());
  // The checkpointed high watermark lags, so records above it may have been acknowledged.
  Replica out{{files_, name, path, std::move(layout.segments), log.offsets().log_start,
               log.offsets().log_end}};
  for (const LeaderEpochInfo& epoch : log.leader_epochs()) {
    if (epoch.start_offset < out.log.log_end) out.last_epoch = epoch.epoch;
  }
  ONCELOG_TRY_ASSIGN(out.topic_id, read_partition_topic_id(*files_, path));
  ONCELOG_TRY(add_losses(*files_, path, out.losses));
  out.remote = RemotePart::read(*files_, log);
  if (!topics_.cluster || !topics_.cluster->topics.contains(name.topic)) return out;
  const auto& partitions = topics_.cluster->topics.at(name.topic).partitions;
  if (const auto found = partitions.find(name.partition); found != partitions.end())
    set_sync_state(out, found->second, node_of(*files_, data_dir));
  return out;
}

Result<std::optional<Replica>> SourceDirectories::best_replica(const TopicPartition& name) const {
  std::optional<Replica> best;
  std::set<std::string> nodes;
  std::set<TopicId> ids;
  bool any_in_sync = false;
  bool any_has_log_end = false;
  for (const std::string& data_dir : data_dirs_) {
    const std::string path = text("{}/{}", data_dir, to_string(name));
    const auto stat = files_->stat(path);
    if (!stat.ok() && stat.error().code == ErrorCode::kNotFound) continue;
    if (topics_.excluded.contains(path)) continue;
    if (!nodes.insert(node_of(*files_, data_dir)).second) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 text("{} is in two directories with the same node id, so they are not replicas",
                      to_string(name)))
          .at(data_dir);
    }
    ONCELOG_TRY_ASSIGN(Replica replica, load(data_dir, name));
    if (replica.topic_id != kNoTopicId && ids.insert(replica.topic_id).second && ids.size() > 1) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("the directories of {} have different topic ids, so one belongs to a "
                             "deleted topic; add the directory with the metadata log",
                             to_string(name)))
          .at(path);
    }
    any_in_sync = any_in_sync || replica.in_sync;
    any_has_log_end = any_has_log_end || replica.has_log_end;
    if (!best || std::tie(replica.last_epoch, replica.log.log_end) >
                     std::tie(best->last_epoch, best->log.log_end))
      best = std::move(replica);
  }
  if (!best) return best;
  best->in_sync = any_in_sync;
  best->has_log_end = any_has_log_end;
  return best;
}

Result<TransactionLogContents> SourceDirectories::transactions() const {
  TransactionLogContents out;
  for (const std::string& data_dir : data_dirs_) {
    ONCELOG_TRY_ASSIGN(const auto local, read_transaction_log(*files_, {data_dir}));
    if (!local.errors.empty()) return local.errors.front();
    for (const std::int32_t partition : local.partitions) {
      const TopicPartition name{"__transaction_state", partition};
      ONCELOG_TRY_ASSIGN(const auto best, best_replica(name));
      if (!best || !best->in_sync || best->log.path != text("{}/{}", data_dir, to_string(name)))
        continue;
      for (const TransactionLogEntry& entry : local.entries) {
        if (entry.log_partition == partition) out.entries.push_back(entry);
      }
    }
  }
  return out;
}

}  // namespace oncelog::tools::migrate
