// Finds topics and chooses among replicas.
#include "tools/migrate/source_directories.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <set>
#include <tuple>
#include <utility>

#include "oncelog/inspect.h"

#include "tools/common/text.h"
#include "tools/metadata/topic_catalog.h"
#include "tools/partition/replayed_view.h"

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

}  // namespace

Result<SourceDirectories> SourceDirectories::open(FileSystem& files,
                                                  const std::vector<std::string>& paths,
                                                  Findings& findings) {
  SourceDirectories out;
  out.files_ = &files;
  std::vector<std::string> crashed;
  for (const std::string& path : paths) {
    ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, path));
    ONCELOG_TRY(out.add(listing, findings));
    if (listing.has_journal) crashed.push_back(listing.data_dir);
  }
  for (const std::string& data_dir : crashed) {
    ONCELOG_TRY_ASSIGN(JournalView view, open_replayed_view(files, data_dir, out.files_));
    out.files_ = out.views_.emplace_back(std::move(view)).files.get();
  }
  ONCELOG_TRY(out.read_topics(findings));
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
  return {};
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

Status SourceDirectories::read_topics(Findings& findings) {
  std::string metadata_dir;
  for (const std::string& data_dir : data_dirs_) {
    ONCELOG_TRY_ASSIGN(auto cluster, read_cluster_metadata(*files_, data_dir));
    if (!cluster || (cluster_ && cluster_->log_end >= cluster->log_end)) continue;
    cluster_ = std::move(cluster);
    metadata_dir = data_dir;
  }
  for (const std::string& data_dir : data_dirs_) {
    ONCELOG_TRY_ASSIGN(const TopicCatalog catalog,
                       read_topic_catalog(*files_, data_dir, metadata_dir));
    for (const CatalogNote& note : catalog.notes) {
      // With several directories, a deleted topic's partitions could mix with its successor's.
      const bool is_ambiguous = note.event == "topic_id_mismatch" && data_dirs_.size() > 1;
      (is_ambiguous ? findings.refusals : findings.notes)
          .push_back(text("{}/{}: {}", data_dir, note.about, note.message));
    }
    for (const auto& [name, entry] : catalog.topics) {
      TopicEntry& known = topics_.try_emplace(name, entry).first->second;
      const std::int32_t partitions = std::max(known.partitions, entry.partitions);
      if (known.adopted && !entry.adopted) known = entry;
      known.partitions = partitions;
    }
  }
  std::erase_if(topics_, [](const auto& topic) { return topic.second.deleting; });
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
  if (!cluster_ || !cluster_->topics.contains(name.topic)) return out;
  const auto& partitions = cluster_->topics.at(name.topic).partitions;
  if (const auto found = partitions.find(name.partition); found != partitions.end()) {
    const std::string node = read_meta_property(*files_, data_dir, "node.id");
    const std::vector<std::int32_t>& isr = found->second.isr;
    out.in_sync = isr.empty() || std::ranges::any_of(isr, [&](std::int32_t id) {
                    return std::to_string(id) == node;
                  });
  }
  return out;
}

Result<std::optional<Replica>> SourceDirectories::best_replica(const TopicPartition& name) const {
  std::optional<Replica> best;
  std::set<std::string> nodes;
  bool any_in_sync = false;
  for (const std::string& data_dir : data_dirs_) {
    const auto stat = files_->stat(text("{}/{}", data_dir, to_string(name)));
    if (!stat.ok() && stat.error().code == ErrorCode::kNotFound) continue;
    const std::string node = read_meta_property(*files_, data_dir, "node.id") +
                             read_meta_property(*files_, data_dir, "broker.id");
    if (!nodes.insert(node).second) {
      return make_error(
                 ErrorCode::kInvalidArgument,
                 text("{} is in two directories with the same node id, so they are not replicas",
                      to_string(name)))
          .at(data_dir);
    }
    ONCELOG_TRY_ASSIGN(Replica replica, load(data_dir, name));
    any_in_sync = any_in_sync || replica.in_sync;
    if (!best || std::tie(replica.last_epoch, replica.log.log_end) >
                     std::tie(best->last_epoch, best->log.log_end))
      best = std::move(replica);
  }
  if (best) best->in_sync = any_in_sync;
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
