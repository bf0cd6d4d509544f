// Startup, failure isolation and shutdown of data directories.
#include "txn/store/data_dir_set.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <tuple>
#include <utility>

#include "storage/io/shortage.h"
#include "txn/store/parallel_for.h"

namespace oncelog {
namespace {

/// Distinguishes a failing disk from a configuration error, a full disk and a held lock.
bool is_disk_failure(const Error& error) {
  constexpr std::array kErrnos{EIO, EROFS, ENXIO, ENODEV, ESTALE, EUCLEAN, ESHUTDOWN};
  return error.code == ErrorCode::kIo &&
         std::find(kErrnos.begin(), kErrnos.end(), error.sys_errno) != kErrnos.end();
}

void keep_first_error(Status& first, Status next) {
  if (first.ok()) first = std::move(next);
}

}  // namespace

DataDirSet::DataDirSet(const StoreOptions& options, StoreIo& io, const EventSink& events)
    : options_(options), io_(io), events_(events) {}

Result<std::map<TopicPartition, LogLocation>> DataDirSet::open(const ShardGroup& group,
                                                               SharedSync& shared_sync) {
  // All are locked and read before any is modified, so a configuration error leaves them clean.
  StartupScan scan(io_, notes_);
  for (const std::string& path : options_.data_dirs)
    ONCELOG_TRY(lock_and_scan(path, scan));
  if (roots_.empty()) return unreadable_.front().error;
  ONCELOG_TRY_ASSIGN(const std::string cluster_id, choose_cluster_id());
  for (const std::unique_ptr<DataDir>& root : roots_)
    ONCELOG_TRY(isolate_failure(*root, prepare(*root, cluster_id)));
  scan.remove_leftovers();
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (options_.background && !root->has_failed()) {
      ONCELOG_TRY(isolate_failure(*root, root->reserve().watch(options_.reserve_bytes)));
    }
    if (!root->has_failed()) started_.push_back(root.get());
  }
  if (started_.empty()) return roots_.front()->failure().error();
  for (DataDir* const root : started_) {
    for (JournalNumber number = 0; number < options_.shards_per_directory; ++number) {
      Shard& shard = group.data_shard(shards_.size());
      shards_.push_back(
          std::make_unique<DataShard>(options_, *root, number, shard, shared_sync, events_));
      assignments_[root].add(*shards_.back());
    }
  }
  return scan.logs();
}

Status DataDirSet::lock_and_scan(const std::string& path, StartupScan& scan) {
  const auto leave_out = [&](const Error& error) -> Status {
    if (!is_disk_failure(error)) return error;
    unreadable_.push_back({path, error});
    report_failure(path, error);
    return {};
  };
  Result<std::unique_ptr<DataDir>> root =
      DataDir::open(io_.files(), {path, options_.broker_epoch, options_.maintenance}, notes_);
  if (!root.ok()) return leave_out(root.error());
  const Result<std::vector<DirEntry>> entries = io_.files().list(path);
  if (!entries.ok()) return leave_out(entries.error());
  roots_.push_back(std::move(*root));
  return scan.add(*roots_.back(), *entries);
}

Result<std::string> DataDirSet::choose_cluster_id() const {
  const DataDir* first = nullptr;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (!root->meta()) continue;
    if (first == nullptr) first = root.get();
    if (root->meta()->cluster_id == first->meta()->cluster_id) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      "meta.properties has cluster.id " + root->meta()->cluster_id + ", but " +
                          first->path() + " has " + first->meta()->cluster_id)
        .at(root->path());
  }
  std::string id = first == nullptr ? options_.cluster_id : first->meta()->cluster_id;
  if (!id.empty()) return id;
  return to_string(
      make_uuid(options_.data_dirs.front(), io_.clock().wall_ms(), io_.clock().monotonic_ns()));
}

Status DataDirSet::prepare(DataDir& root, const std::string& cluster_id) {
  JournalReplayOptions replay;
  // The segment cache is still empty, so the replays can share its descriptor budget.
  replay.unsynced_files_max =
      std::min(options_.open_files_max / 2, io_.files().descriptor_limit() / 4 / roots_.size());
  replay.in_parallel = [this](std::size_t count, const std::function<void(std::size_t)>& task) {
    parallel_for(io_, options_.recovery_threads + 1, count, task);  // read-ahead needs little CPU
  };
  // An earlier process may have created, renamed or deleted a log and died before syncing that. The
  // replay discards the entries of a deleted log, so a power loss must not bring the log back.
  ONCELOG_TRY(io_.files().sync_directory(root.path()));
  // The replay consults the clean-shutdown marker, which `begin` removes.
  ONCELOG_TRY(root.replay_journal(replay, notes_));
  MetaProperties identity{1, cluster_id, options_.node_id, std::nullopt};
  for (const std::unique_ptr<DataDir>& other : roots_) {
    // Kafka does not start if its data directories disagree on these.
    if (!options_.maintenance || !other->meta()) continue;
    identity = *other->meta();
    identity.directory_id.reset();
  }
  return root.begin(identity);
}

/// Takes the directory offline if a startup step failed. A shortage fails the startup instead.
Status DataDirSet::isolate_failure(DataDir& root, Status status) {
  if (status.ok() || is_shortage(status.error())) return status;
  root.fail(status.error());
  root.left_journal().abandon();
  report_failure(root.path(), status.error());
  return {};
}

void DataDirSet::report_failure(const std::string& path, const Error& error) const {
  events_.emit(StoreEvent::Kind::kDirectoryFailed, {},
               path + ": the data directory is offline: " + to_string(error));
}

Result<DataDir*> DataDirSet::find_online(const std::string& path) const {
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (root->path() != path) continue;
    ONCELOG_TRY(root->failure());
    return root.get();
  }
  for (const Unreadable& directory : unreadable_) {
    if (directory.path == path) return directory.error;
  }
  return make_error(ErrorCode::kInvalidArgument, "not a data directory of this store").at(path);
}

Result<DataDir*> DataDirSet::choose_for_new_log(
    std::map<const DataDir*, std::size_t> log_counts) const {
  if (!unreadable_.empty()) {
    return make_error(ErrorCode::kIo,
                      "cannot create a log: it may already exist in this offline data directory")
        .at(unreadable_.front().path);
  }
  const auto rank = [&](const DataDir* root) {
    return std::tuple(root->has_failed(), root->reserve().is_full(), log_counts[root]);
  };
  DataDir* const best = *std::min_element(
      started_.begin(), started_.end(),
      [&](const DataDir* left, const DataDir* right) { return rank(left) < rank(right); });
  ONCELOG_TRY(best->failure());
  if (!best->reserve().is_full()) return best;
  return make_error(ErrorCode::kDiskFull, "cannot create a log: the disk is full").at(best->path());
}

std::vector<DataDirSummary> DataDirSet::summaries() const {
  std::vector<DataDirSummary> all;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    DataDirSummary& summary = all.emplace_back();
    summary.path = root->path();
    if (root->reserve().is_full()) summary.state = DataDirSummary::State::kFull;
    if (root->has_failed()) summary.state = DataDirSummary::State::kFailed;
    const Result<std::int64_t> free_bytes = io_.files().free_bytes(root->path());
    if (free_bytes.ok()) summary.free_bytes = *free_bytes;
    summary.reserve_bytes = root->reserve().held_bytes();
  }
  for (const Unreadable& directory : unreadable_)
    all.push_back({directory.path, DataDirSummary::State::kFailed});
  return all;
}

Status DataDirSet::write_checkpoints() {
  Status first;
  for (DataDir* const root : started_)
    keep_first_error(first, root->write());
  return first;
}

Status DataDirSet::close(const std::set<const DataDir*>& unclean) {
  Status first;
  // Journals go first: a replay treats a journal next to a clean-shutdown marker as outdated.
  for (const std::unique_ptr<DataShard>& shard : shards_)
    keep_first_error(first, shard->journal().close());
  stop_background_work();
  for (DataDir* const root : started_) {
    const bool is_clean = !unclean.contains(root) && !root->left_journal().is_there();
    Status written = root->write();
    if (written.ok() && is_clean) written = root->write_clean_marker();
    keep_first_error(first, std::move(written));
  }
  keep_first_error(first, unlock());
  return first;
}

void DataDirSet::abandon_replays() {
  for (const DataDir* const root : started_)
    root->left_journal().abandon();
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
  Status first;
  for (const std::unique_ptr<DataDir>& root : roots_)
    keep_first_error(first, root->remove_borrowed_lock_file());
  io_.fence();
  for (const std::unique_ptr<DataDir>& root : roots_)
    keep_first_error(first, root->unlock());
  return first;
}

}  // namespace oncelog
