// Startup, failure isolation and shutdown of data directories.
#include "txn/store/data_dir_set.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <tuple>
#include <utility>

#include "oncelog/bucket_ownership.h"
#include "oncelog/recorded_loss.h"

#include "storage/base/assert.h"
#include "storage/base/message_text.h"
#include "storage/base/unknown_version.h"
#include "storage/internal/own_files.h"
#include "storage/io/held_space.h"
#include "storage/io/mount_points.h"
#include "storage/io/shortage.h"
#include "storage/journal/journal_file.h"
#include "txn/datadir/node_identity.h"
#include "txn/datadir/obsolete_copies.h"
#include "txn/datadir/unfinished_copy.h"
#include "txn/store/interrupted_parts.h"
#include "txn/store/log_prefetch.h"
#include "txn/store/loss_report.h"
#include "txn/store/parallel_for.h"

namespace oncelog {
namespace {

/// Distinguishes a failing disk from a configuration error, a full disk and a held lock.
bool is_disk_failure(const Error& error) {
  constexpr std::array kErrnos{EIO, EROFS, ENXIO, ENODEV, ESTALE, EUCLEAN, ESHUTDOWN};
  return error.code == ErrorCode::kIo &&
         std::find(kErrnos.begin(), kErrnos.end(), error.sys_errno) != kErrnos.end();
}

/// False for a directory that cannot be listed, whose error is reported when it is opened.
bool is_blank(FileSystem& files, const std::string& path) {
  const Result<std::vector<DirEntry>> entries = files.list(path);
  return entries.ok() ? is_blank_listing(*entries) : entries.error().code == ErrorCode::kNotFound;
}

Error unknown_identity(const std::string& path) {
  return make_error(ErrorCode::kIo,
                    "cannot format a new data directory while the store's cluster id is unreadable")
      .at(path);
}

Error unformatted_error(const std::string& path) {
  return make_error(ErrorCode::kNotFound,
                    "the data directory has no meta.properties; set cluster.id, or run "
                    "`kafka-storage format`")
      .at(path);
}

bool is_corrupt_journal(const Status& replayed, const std::string& data_dir) {
  if (replayed.ok() || replayed.error().code != ErrorCode::kDamaged) return false;
  const std::string& path = replayed.error().path;
  return path.starts_with(data_dir + '/' + std::string(kJournalFile)) &&
         path.rfind('/') == data_dir.size();
}

std::vector<std::string> paths_of(const std::vector<std::unique_ptr<DataDir>>& data_dirs) {
  std::vector<std::string> paths;
  paths.reserve(data_dirs.size());
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs)
    paths.push_back(data_dir->path());
  return paths;
}

void keep_first_error(Status& first, Status next) {
  if (first.ok()) first = std::move(next);
}

}  // namespace

DataDirSet::DataDirSet(const StoreOptions& options, StoreIo& io, const EventSink& events)
    : options_(options), io_(io), events_(events), catalog_(io.files()) {}

Result<std::map<TopicPartition, LogLocation>> DataDirSet::open(const ShardGroup& group,
                                                               SharedSync& shared_sync,
                                                               const StartupOptions& startup) {
  ONCELOG_ASSERT(data_dirs_.empty() && shards_.empty());
  is_restoring_ = startup.is_restoring;
  StartupScan scan(io_, notes_);
  CatalogRecovery recovery(io_, scan);
  ONCELOG_TRY_ASSIGN(const std::optional<MetaProperties> identity, lock_and_check(scan, recovery));
  ONCELOG_TRY(prepare_all(identity, recovery, startup));
  scan.remove_leftovers();
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_) {
    if (options_.background && !data_dir->has_failed()) {
      ONCELOG_TRY(isolate_failure(
          *data_dir,
          data_dir->reserve().watch(options_.reserve_bytes, tail_reserve_bytes(options_, io_))));
    }
    if (!data_dir->has_failed()) started_.push_back(data_dir.get());
  }
  if (started_.empty()) return data_dirs_.front()->failure().error();
  ONCELOG_TRY_ASSIGN(auto logs, recovery.finish(catalog_, notes_));
  was_complete_ = started_.size() == options_.data_dirs.size() && has_all_logs(logs);
  // The loss must not be forgotten by the next startup, which may find new, empty logs.
  if (!was_complete_ && options_.verify_identity) {
    for (DataDir* const data_dir : started_)
      data_dir->note_data_loss();
  }
  // An offline tool may have opened one directory of several, and a cluster's logs are replicas.
  if (options_.data_dirs.size() == 1 && !catalog_.is_persistent() && !options_.maintenance &&
      !options_.verify_identity)
    started_.front()->defer_checkpoints_if_guarded();
  apply_catalog();
  if (!options_.maintenance) erase_checkpoints_elsewhere(logs);
  for (DataDir* const data_dir : started_) {
    for (JournalNumber number = 0; number < options_.shards_per_directory; ++number) {
      Shard& shard = group.data_shard(shards_.size());
      shards_.push_back(
          std::make_unique<DataShard>(options_, *data_dir, number, shard, shared_sync, events_));
      assignments_[data_dir].add(*shards_.back());
    }
  }
  return logs;
}

/// Locks and reads all directories before any is modified, so a configuration error leaves them
/// clean. Returns the identity for new directories; empty if only an unreadable one may know it.
Result<std::optional<MetaProperties>> DataDirSet::lock_and_check(StartupScan& scan,
                                                                 CatalogRecovery& recovery) {
  // Only the catalogs of the other directories distinguish a new one from an empty mount point.
  std::vector<std::string> blank;
  for (const std::string& path : options_.data_dirs) {
    const bool is_only = options_.data_dirs.size() == 1;
    const Status mounted = check_mounted(io_, path);
    if (!mounted.ok() && is_blank(io_.files(), path)) {
      ONCELOG_TRY(is_only ? mounted : mark_unavailable(path, mounted.error()));
    } else if (!is_only && is_blank(io_.files(), path)) {
      blank.push_back(path);
    } else {
      ONCELOG_TRY(lock_and_scan(path, scan, recovery));
    }
  }
  if (options_.verify_identity)
    ONCELOG_TRY(verify_node_identity(data_dirs_, options_.cluster_id, options_.node_id));
  ONCELOG_TRY_ASSIGN(std::optional<MetaProperties> identity,
                     find_node_identity(data_dirs_, options_.node_id, notes_));
  // The catalog of several directories needs every topic id.
  if (data_dirs_.size() > 1) prefetch_all_logs(io_, options_.data_dirs);
  ONCELOG_TRY(recovery.check());
  if (!identity && unavailable_.empty()) {
    if (options_.verify_identity && options_.cluster_id.empty())
      return unformatted_error(options_.data_dirs.front());
    const Uuid generated =
        make_uuid(options_.data_dirs.front(), io_.clock().wall_ms(), io_.clock().monotonic_ns());
    identity = {1, options_.cluster_id.empty() ? to_string(generated) : options_.cluster_id,
                options_.node_id, std::nullopt};
  }
  for (const std::string& path : blank) {
    ONCELOG_TRY_ASSIGN(const bool is_expected, recovery.expects_member_at(path));
    if (is_expected) {
      ONCELOG_TRY(mark_unavailable(path, missing_directory_error(path)));
    } else if (!identity) {
      ONCELOG_TRY(mark_unavailable(path, unknown_identity(path)));
    } else {
      ONCELOG_TRY(lock_and_scan(path, scan, recovery));
    }
  }
  if (data_dirs_.empty()) return unavailable_.all().front().error;
  std::ranges::sort(data_dirs_, {}, [this](const std::unique_ptr<DataDir>& data_dir) {
    return std::ranges::find(options_.data_dirs, data_dir->path());
  });
  return identity;
}

Status DataDirSet::lock_and_scan(const std::string& path, StartupScan& scan,
                                 CatalogRecovery& recovery) {
  const auto leave_out = [&](const Error& error) {
    return is_disk_failure(error) ? mark_unavailable(path, error) : Status(error);
  };
  Result<std::unique_ptr<DataDir>> data_dir = DataDir::open(
      io_.files(), {path, options_.broker_epoch, options_.maintenance, options_.verify_identity},
      notes_);
  if (!data_dir.ok()) return leave_out(data_dir.error());
  const Result<std::vector<DirEntry>> entries = io_.files().list(path);
  if (!entries.ok()) return leave_out(entries.error());
  has_bar_ = has_bar_ || std::ranges::count(*entries, kBarredFile, &DirEntry::name) > 0;
  ONCELOG_TRY(check_state_versions(io_.files(), path, *entries));
  if (!is_restoring_) ONCELOG_TRY(refuse_unfinished_copy(path, *entries));
  if (const Status added = recovery.add(**data_dir); !added.ok()) return leave_out(added.error());
  (*data_dir)->guard().load(*entries);
  data_dirs_.push_back(std::move(*data_dir));
  scan.add(*data_dirs_.back(), *entries);
  pending_settings_.load(io_.files(), path, *entries);
  return {};
}

Status DataDirSet::mark_unavailable(const std::string& path, const Error& error) {
  ONCELOG_TRY_ASSIGN(std::string catalog_path, catalog_path_of(io_.files(), path));
  unavailable_.add({path, std::move(catalog_path), error});
  notes_.push_back(path + ": the data directory is offline: " + to_string(error));
  report_failure(path, error);
  return {};
}

/// Finishes interrupted moves and deletions, and reports the directories that were left out.
void DataDirSet::apply_catalog() {
  // An offline tool (`maintenance`) usually opens one directory of several, and changes only the
  // logs that it is given.
  if (!options_.maintenance) catalog_.propagate();
  for (const TopicPartition& name : catalog_.names_with_obsolete_copies()) {
    std::vector<std::string> renamed;
    const Status status =
        rename_obsolete_copies(io_, catalog_, name, DirectoryState::kStray, renamed);
    for (const std::string& path : renamed)
      notes_.push_back(describe_stray(path));
    if (!status.ok()) notes_.push_back(to_string(status.error()));
  }
  if (options_.maintenance) return;
  for (const auto& [path, count] : count_logs_in_omitted()) {
    const Error error = make_error(
        ErrorCode::kIo, "it holds " + count_text(count, "log") +
                            " and is not listed; list it, or give it up with `oncelog retire-dir`");
    notes_.push_back(path + ": the data directory is offline: " + error.message);
    report_failure(path, error);
  }
}

/// A manual or interrupted move leaves checkpoints that would make a backup report a lost log.
void DataDirSet::erase_checkpoints_elsewhere(const std::map<TopicPartition, LogLocation>& logs) {
  if (started_.size() == 1) return;
  for (const auto& [name, location] : logs) {
    if (location.data_dir == nullptr || !catalog_.find(name).obsolete.empty()) continue;
    for (DataDir* const data_dir : started_) {
      if (data_dir != location.data_dir) data_dir->erase(name);
    }
  }
}

/// By path. Leaves out the directories without logs.
std::map<std::string, std::size_t> DataDirSet::count_logs_in_omitted() const {
  std::map<std::string, std::size_t> counts;
  for (const auto& [id, path] : catalog_.absent_members()) {
    if (const std::size_t count = catalog_.names_stored_in({id}).size()) counts[path] += count;
  }
  for (const UnavailableDirectories::Directory& directory : unavailable_.all())
    counts.erase(directory.catalog_path);
  return counts;
}

Status DataDirSet::set_aside_obsolete_copies(const TopicPartition& name) {
  std::vector<std::string> renamed;
  Status status = rename_obsolete_copies(io_, catalog_, name, DirectoryState::kStray, renamed);
  for (const std::string& path : renamed)
    events_.emit(StoreEvent::Kind::kMoved, name, describe_stray(path));
  return status;
}

/// A replay needs the topic ids of the busy logs, and the rest of the start needs their other small
/// files. With several directories, `lock_and_check` has loaded them.
Status DataDirSet::prepare_all(const std::optional<MetaProperties>& identity,
                               const CatalogRecovery& recovery, const StartupOptions& startup) {
  std::optional<BackgroundPrefetch> prefetch;
  if (io_.has_threads() && data_dirs_.size() == 1 &&
      io_.files().stat(journal_path(data_dirs_.front()->path(), 0)).ok())
    prefetch.emplace(io_, paths_of(data_dirs_));
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_)
    ONCELOG_TRY(isolate_failure(*data_dir, prepare(*data_dir, identity, recovery, startup)));
  if (prefetch && !data_dirs_.front()->has_failed()) prefetch->wait();
  return {};
}

Status DataDirSet::prepare(DataDir& data_dir, const std::optional<MetaProperties>& identity,
                           const CatalogRecovery& recovery, const StartupOptions& startup) {
  JournalReplayOptions replay;
  replay.has_vanished = [&](const TopicPartition& name) {
    return recovery.has_vanished(data_dir, name);
  };
  replay.claim_log = [&](const TopicPartition& name) {
    return claims_.claim(io_.files(), {&data_dir, partition_path(data_dir, name)});
  };
  replay.topics = startup.replayed_topics;
  replay.on_progress = [this](std::int64_t bytes) {
    events_.report({StoreProgress::Phase::kReplaying, bytes});
  };
  replay.rewrites_last_writes = true;
  replay.merges_reads = io_.has_threads() && io_.description().starts_with("io_uring");
  replay.skips_unreadable = options_.sets_aside_corrupt_journal;
  // An offline tool has nothing to serve while the segments are synced one by one, so they share a
  // syncfs. The segment cache is still empty, so the replays can share its descriptor budget.
  if (!options_.maintenance) {
    replay.unsynced_files_max = std::min(options_.open_files_max / 2,
                                         io_.files().descriptor_limit() / 4 / data_dirs_.size());
  }
  replay.in_parallel = [this](std::size_t count, const std::function<void(std::size_t)>& task) {
    parallel_for(io_, static_cast<std::uint32_t>(count), count, task);
  };
  // The sync makes the guard durable before anything is modified.
  ONCELOG_TRY(data_dir.guard().create(data_dir.reserve()));
  // An earlier process may have created, renamed or deleted a log and died before syncing that. The
  // replay discards the entries of a deleted log, so a power loss must not bring the log back.
  ONCELOG_TRY(io_.files().sync_directory(data_dir.path()));
  Status replayed = data_dir.replay_journal(replay, notes_);
  while (options_.sets_aside_corrupt_journal && is_corrupt_journal(replayed, data_dir.path())) {
    const std::string kept =
        data_dir.path() + '/' + std::string(kDamagedPrefix) + "journal-" +
        hex_of(make_uuid(data_dir.path(), io_.clock().wall_ms(), io_.clock().monotonic_ns()));
    ONCELOG_TRY(io_.files().rename(replayed.error().path, kept));
    ONCELOG_TRY(io_.files().sync_directory(data_dir.path()));
    notes_.push_back(replayed.error().path + ": the journal is corrupt, and is kept as " + kept);
    replayed = data_dir.replay_journal(replay, notes_);  // the remaining guard shows the loss
  }
  ONCELOG_TRY(replayed);
  ONCELOG_TRY_ASSIGN(const std::vector<RecordedLoss> losses,
                     list_recorded_losses(io_.files(), data_dir.path()));
  data_dir.set_lost_journal(!losses.empty());
  for (const RecordedLoss& loss : losses) {
    notes_.push_back(data_dir.path() + ": " + to_string(loss));
    events_.emit(StoreEvent::Kind::kDamaged, {}, notes_.back());
  }
  // The replay needs the space more. So does the work of an offline tool, so `close` does it then.
  if (!options_.maintenance) ONCELOG_TRY(data_dir.upgrade_format());
  return format(data_dir, identity);
}

/// Creates or completes meta.properties, and removes the clean-shutdown marker.
Status DataDirSet::format(DataDir& data_dir, const std::optional<MetaProperties>& identity) {
  const auto with_new_id = [&](MetaProperties meta) {
    if (meta.version != 1) return meta;
    // A version 4 UUID is never one of the ids that Kafka reserves.
    meta.directory_id =
        to_string(make_uuid(data_dir.path(), io_.clock().wall_ms(), io_.clock().monotonic_ns()));
    return meta;
  };
  const std::optional<MetaProperties>& stored = data_dir.meta();
  if (!stored && identity) return data_dir.begin(with_new_id(*identity));
  if (stored && options_.verify_identity && !has_usable_directory_id(*stored))
    ONCELOG_TRY(data_dir.write_meta(with_new_id(*stored)));
  return data_dir.mark_unclean();
}

Status DataDirSet::check_not_lost(const TopicPartition& name) const {
  return check_directory_not_lost(io_.files(), data_dirs_, name);
}

bool DataDirSet::was_interrupted() const {
  return std::ranges::any_of(data_dirs_, [](const std::unique_ptr<DataDir>& data_dir) {
    return data_dir->guard().was_found();
  });
}

/// False if a log is offline, or has checkpoints but no directory.
bool DataDirSet::has_all_logs(const std::map<TopicPartition, LogLocation>& logs) const {
  const auto exists = [&](const TopicPartition& name) { return logs.contains(name); };
  const auto has_its_logs = [&](const DataDir* data_dir) {
    return std::ranges::all_of(data_dir->checkpointed_logs(), exists);
  };
  return std::ranges::all_of(started_, has_its_logs) &&
         std::ranges::none_of(logs, [](const auto& log) { return log.second.data_dir == nullptr; });
}

StoreIdentity DataDirSet::identity() const {
  StoreIdentity identity;
  if (was_complete_) identity.previous_broker_epoch = data_dirs_.front()->previous_broker_epoch();
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_) {
    const bool has_failed = data_dir->has_failed();
    if (has_failed || data_dir->previous_broker_epoch() != identity.previous_broker_epoch)
      identity.previous_broker_epoch = -1;
    const std::optional<MetaProperties>& meta = data_dir->meta();
    if (!meta) continue;
    if (identity.cluster_id.empty()) identity.cluster_id = meta->cluster_id;
    if (identity.node_id < 0) identity.node_id = meta->node_id.value_or(-1);
    if (!meta->directory_id) continue;
    (has_failed ? identity.failed_directory_ids : identity.directory_ids).push_back(data_dir->id());
  }
  return identity;
}

/// Takes the directory offline if a startup step failed. A shortage, a refused partial replay
/// or the journal of a later release fails the startup instead.
Status DataDirSet::isolate_failure(DataDir& data_dir, Status status) {
  if (status.ok() || is_shortage(status.error()) || status.error().code == ErrorCode::kBusy ||
      is_unknown_version(status.error()))
    return status;
  data_dir.fail(status.error());
  data_dir.replayed_journal().abandon();
  report_failure(data_dir.path(), status.error());
  return {};
}

void DataDirSet::report_failure(const std::string& path, const Error& error) const {
  events_.emit(StoreEvent::Kind::kDirectoryFailed, {},
               path + ": the data directory is offline: " + to_string(error));
}

Result<DataDir*> DataDirSet::find_online(const std::string& path) const {
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_) {
    if (data_dir->path() != path) continue;
    ONCELOG_TRY(data_dir->failure());
    return data_dir.get();
  }
  for (const UnavailableDirectories::Directory& directory : unavailable_.all()) {
    if (directory.path == path) return directory.error;
  }
  return make_error(ErrorCode::kInvalidArgument, "not a data directory of this store").at(path);
}

Result<DataDir*> DataDirSet::choose_for_new_log(std::map<const DataDir*, std::size_t> log_counts,
                                                std::span<const std::string> allowed) const {
  ONCELOG_TRY(unavailable_.check_may_create_logs());
  ONCELOG_ASSERT(!started_.empty());
  for (const std::string& path : allowed) {
    if (std::ranges::count(options_.data_dirs, path) == 0) return find_online(path);
  }
  const auto is_excluded = [&](const DataDir* data_dir) {
    return !allowed.empty() && std::ranges::count(allowed, data_dir->path()) == 0;
  };
  const auto rank = [&](const DataDir* data_dir) {
    return std::tuple(is_excluded(data_dir), data_dir->has_failed(), data_dir->has_lost_journal(),
                      data_dir->reserve().is_full(), log_counts[data_dir]);
  };
  DataDir* const best = *std::min_element(
      started_.begin(), started_.end(),
      [&](const DataDir* left, const DataDir* right) { return rank(left) < rank(right); });
  if (is_excluded(best)) return find_online(allowed.front());  // it failed at startup
  ONCELOG_TRY(best->failure());
  if (!best->reserve().is_full()) return best;
  return make_error(ErrorCode::kDiskFull, "cannot create a log: the disk is full").at(best->path());
}

std::vector<DataDirSummary> DataDirSet::summaries() const {
  std::vector<DataDirSummary> all;
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_) {
    DataDirSummary& summary = all.emplace_back();
    summary.path = data_dir->path();
    summary.id = data_dir->id();
    if (data_dir->reserve().is_full()) summary.state = DataDirSummary::State::kFull;
    if (data_dir->has_failed()) summary.state = DataDirSummary::State::kFailed;
    const Result<std::int64_t> free_bytes = io_.files().free_bytes(data_dir->path());
    if (free_bytes.ok() && *free_bytes != kUnknownFreeBytes) summary.free_bytes = *free_bytes;
    summary.reserve_bytes = data_dir->reserve().held_bytes();
  }
  for (const UnavailableDirectories::Directory& directory : unavailable_.all())
    all.push_back({directory.path, DataDirSummary::State::kFailed});
  for (const auto& [path, count] : count_logs_in_omitted())
    all.push_back({path, DataDirSummary::State::kFailed});
  return all;
}

Status DataDirSet::write_checkpoints() {
  if (!options_.maintenance) catalog_.propagate();
  Status first;
  for (DataDir* const data_dir : started_)
    keep_first_error(first, data_dir->write());
  return first;
}

/// Whether an earlier run may have left a transaction that Kafka would never end.
bool DataDirSet::may_have_interrupted_transactions(const KnownTransactions& known) const {
  const auto is_member = [this](const std::unique_ptr<DataDir>& data_dir) {
    return io_.files().stat(data_dir->path() + '/' + std::string(kMemberFile)).ok();
  };
  // A cluster's coordinators end the transactions of its replicas.
  if (!was_interrupted() || options_.verify_identity || std::ranges::any_of(data_dirs_, is_member))
    return false;
  return !known.has_state_logs ||
         std::ranges::count(summaries(), DataDirSummary::State::kFailed, &DataDirSummary::state) >
             0 ||
         !are_transactions_listed(io_.files(), paths_of(data_dirs_), known.settled);
}

Status DataDirSet::close(UncleanDirectories unclean, const KnownTransactions& known,
                         std::int64_t broker_epoch) {
  if (!options_.maintenance) catalog_.propagate();
  const std::set<const DataDir*> unrecovered = unclean.all;
  // An operator may keep an obsolete copy instead of the log. It was not closed cleanly.
  for (const TopicPartition& name : catalog_.names_with_obsolete_copies()) {
    for (const LogCopy& copy : catalog_.find(name).obsolete)
      unclean.all.insert(catalog_.find_directory(copy.directory));
  }
  Status first;
  // Journals are closed first: the clean-shutdown marker says that the segments are complete.
  for (const std::unique_ptr<DataShard>& shard : shards_)
    keep_first_error(first, shard->journal().close());
  stop_background_work();
  // Reading the transactions is worthwhile only if a guard can be removed.
  const bool keeps_found_guards =
      unrecovered.size() == started_.size() || may_have_interrupted_transactions(known);
  for (DataDir* const data_dir : started_) {
    const bool has_journal = data_dir->replayed_journal().exists();
    const bool is_clean = !unclean.all.contains(data_dir) && !has_journal;
    const bool keeps_guard =
        data_dir->guard().was_found()
            ? keeps_found_guards || has_journal || unrecovered.contains(data_dir)
            : unclean.by_this_store.contains(data_dir);
    Status written = data_dir->write();
    if (written.ok() && data_dir->has_opened_log()) written = data_dir->upgrade_format();
    if (written.ok() && !keeps_guard) written = data_dir->guard().remove();
    if (written.ok() && is_clean) {
      written = data_dir->write_clean_marker(broker_epoch);
    } else if (written.ok() && !keeps_guard) {
      written = io_.files().sync_directory(data_dir->path());
    }
    keep_first_error(first, std::move(written));
  }
  keep_first_error(first, unlock());
  return first;
}

void DataDirSet::abandon_replays() {
  for (const DataDir* const data_dir : started_)
    data_dir->replayed_journal().abandon();
}

void DataDirSet::abandon() {
  stop_background_work();
  static_cast<void>(unlock());
}

void DataDirSet::stop_background_work() {
  for (const std::unique_ptr<DataShard>& shard : shards_)
    shard->stop();
}

Status DataDirSet::unlock() {
  claims_.release_all();
  Status first;
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_)
    keep_first_error(first, data_dir->remove_borrowed_lock_file());
  io_.fence();
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs_)
    keep_first_error(first, data_dir->unlock());
  return first;
}

}  // namespace oncelog
