// Store core: what becomes of its data directories, and moving logs between them.
#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "storage/segment/file_names.h"
#include "txn/store/log_move.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

/// The disk does not work: no mistake of the caller, no full disk, nobody else's lock.
bool is_disk_failure(const Error& error) {
  constexpr std::array kErrnos{EIO, EROFS, ENXIO, ENODEV, ESTALE, EUCLEAN, ESHUTDOWN};
  return error.code == ErrorCode::kIo &&
         std::find(kErrnos.begin(), kErrnos.end(), error.sys_errno) != kErrnos.end();
}

}  // namespace

/// Opens and reads one of the data directories, or notes that it has failed.
Status StoreCore::open_directory(const std::string& path, Leftovers& leftovers) {
  DataDir::Options directory;
  directory.path = path;
  directory.broker_epoch = options_.broker_epoch;
  Result<std::unique_ptr<DataDir>> root = DataDir::open(io_->files(), directory, notes_);
  Status opened = root.status();
  if (opened.ok()) {
    opened = scan(**root, leftovers);
    if (opened.ok()) roots_.push_back(std::move(*root));
  }
  if (opened.ok() || options_.data_dirs.size() == 1 || !is_disk_failure(opened.error())) {
    return opened;
  }
  if (root.ok()) {
    const std::lock_guard lock(mutex_);
    std::erase_if(logs_, [&](const auto& log) { return log.second.place.root == root->get(); });
  }
  failed_dirs_.push_back({path, opened.error()});
  notify(StoreEvent::Kind::kDirectoryFailed, {}, path + ": " + to_string(opened.error()));
  return {};
}

/// Reserves, and the clock that looks after the directories.
Status StoreCore::watch_directories() {
  if (!options_.background) return {};
  for (const std::unique_ptr<DataDir>& root : roots_) {
    ONCELOG_TRY(root->reserve().watch(options_.reserve_bytes));
    directory_watch_.add(*root);
  }
  return {};
}

void StoreCore::stop_watching() {
  static_cast<void>(shard_.run_blocking(
      [this](Shard::Waiter& waiter) { directory_watch_.stop([&waiter] { waiter.finish(); }); }));
}

/// Whether a move to there has begun and not come to its end.
bool StoreCore::is_unfinished_move(const std::string& directory) const {
  return io_->files().stat(directory + '/' + std::string(kMovedFile)).ok();
}

/// Two directories have a log's name. After a move that a crash has ended the new one is marked.
Status StoreCore::choose_moved(Place& known, const Place& found, Leftovers& leftovers) {
  const bool found_is_new = is_unfinished_move(found.directory);
  if (found_is_new == is_unfinished_move(known.directory)) {
    return make_error(ErrorCode::kAlreadyExists,
                      "a second directory for a partition that is in " + known.directory)
        .at(found.directory);
  }
  leftovers.moved.push_back(found_is_new ? known : found);
  if (found_is_new) known = found;
  return {};
}

/// The old directory of a log that has moved is set aside under a name that nobody serves.
Status StoreCore::set_aside(const Place& place) {
  const std::size_t slash = place.directory.rfind('/');
  const TopicPartition name = parse_directory_name(place.directory.substr(slash + 1))->partition;
  const Uuid id = make_uuid(place.directory, io_->clock().wall_ms(), io_->clock().monotonic_ns());
  const std::string stray =
      place.root->path() + '/' + marked_directory_name(name, DirectoryState::kStray, hex_of(id));
  ONCELOG_TRY(io_->files().rename(place.directory, stray));
  notes_.push_back(stray + ": left by a move of the log to another data directory");
  ONCELOG_TRY(io_->files().sync_directory(place.root->path()));
  return place.root->forget(name);
}

/// REQUIRES: mutex_ is not held.
DataDir* StoreCore::emptiest_root() const {
  std::map<const DataDir*, std::size_t> counts;
  if (roots_.size() > 1) {
    const std::lock_guard lock(mutex_);
    for (const auto& [other, entry] : logs_)
      ++counts[entry.place.root];
  }
  const auto rank = [&](const DataDir& root) {
    const int trouble = root.has_failed() ? 2 : root.reserve().is_full() ? 1 : 0;
    return std::pair(trouble, counts[&root]);
  };
  const auto best =
      std::min_element(roots_.begin(), roots_.end(),
                       [&](const auto& a, const auto& b) { return rank(*a) < rank(*b); });
  return best->get();
}

std::vector<DataDirSummary> StoreCore::data_dirs() const {
  std::vector<DataDirSummary> summaries;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    DataDirSummary summary;
    summary.path = root->path();
    if (root->reserve().is_full()) summary.state = DataDirSummary::State::kFull;
    if (root->has_failed()) summary.state = DataDirSummary::State::kFailed;
    if (const auto free = io_->files().free_bytes(root->path()); free.ok())
      summary.free_bytes = *free;
    summary.reserve_bytes = root->reserve().held_bytes();
    summaries.push_back(std::move(summary));
  }
  for (const FailedDir& failed : failed_dirs_) {
    DataDirSummary summary;
    summary.path = failed.path;
    summary.state = DataDirSummary::State::kFailed;
    summaries.push_back(std::move(summary));
  }
  return summaries;
}

/// Marks the log as being moved, so that nobody deletes or moves it meanwhile.
Result<StoreCore::Moving> StoreCore::reserve_move(const TopicPartition& name,
                                                  const std::string& data_dir) {
  const auto to = std::find_if(roots_.begin(), roots_.end(),
                               [&](const auto& root) { return root->path() == data_dir; });
  if (to == roots_.end()) {
    return make_error(ErrorCode::kInvalidArgument, "no data directory of the store").at(data_dir);
  }
  ONCELOG_TRY((*to)->failure());
  const std::lock_guard lock(mutex_);
  const auto found = logs_.find(name);
  if (found == logs_.end()) {
    return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
  }
  Entry& entry = found->second;
  if (entry.opening || entry.moving) {
    return make_error(ErrorCode::kBusy, "the log is being opened, moved or deleted")
        .at(to_string(name));
  }
  if (entry.core == nullptr || entry.core->is_closed()) {
    return make_error(ErrorCode::kNotOpen, "only open logs are moved").at(to_string(name));
  }
  entry.moving = true;
  return Moving{entry.core, entry.place.root, to->get()};
}

Status StoreCore::move_log(const TopicPartition& name, const std::string& data_dir) {
  ONCELOG_TRY(refuse_if_in_callback());
  const Call call(*this);
  ONCELOG_TRY(call.status());
  ONCELOG_TRY_ASSIGN(const Moving moving, reserve_move(name, data_dir));
  Status moved;
  LogMove move(*io_, *moving.log, *moving.from, *moving.to);
  if (moving.from != moving.to) {
    moved = move.run([this]() -> Status {
      const std::lock_guard lock(mutex_);
      if (!closed_) return {};
      return make_error(ErrorCode::kNotOpen, "the store is being closed");
    });
  }
  {
    const std::lock_guard lock(mutex_);
    Entry& entry = logs_[name];
    entry.moving = false;
    if (move.is_placed()) entry.place = {moving.to, move.directory()};
  }
  if (!move.is_placed()) return moved;
  notify(StoreEvent::Kind::kMoved, name, "to " + move.directory());
  // The log has moved whatever comes of the old directory: with the mark nobody takes that for it.
  const Result<std::string> retired = move.retire();
  Status removed = retired.status();
  if (removed.ok()) removed = void_in_journal(*moving.from, name);
  if (removed.ok()) removed = remove_directory_tree(*retired);
  if (!removed.ok()) {
    notify(StoreEvent::Kind::kFailed, name,
           "its old directory is set aside at the next opening: " + to_string(removed.error()));
  }
  return moved;
}

}  // namespace oncelog
