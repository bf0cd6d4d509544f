// Store core: directories, opening, creating and deleting logs.
#include "txn/store/store_core.h"

#include <algorithm>
#include <cerrno>
#include <thread>
#include <utility>

#include "index/derived_file.h"
#include "storage/io/background_thread.h"
#include "storage/io/disk_share.h"
#include "storage/segment/file_names.h"
#include "txn/store/metrics_text.h"

namespace oncelog {
namespace {

constexpr std::int64_t kTickMs = 50;
constexpr std::int64_t kJournalBytesMin = 64 << 10;

Status check_options(const StoreOptions& options) {
  if (options.data_dirs.empty()) {
    return make_error(ErrorCode::kInvalidArgument, "data_dirs is empty");
  }
  std::set<std::string> seen;
  for (const std::string& directory : options.data_dirs) {
    if (directory.empty()) return make_error(ErrorCode::kInvalidArgument, "a data_dir is empty");
    if (!seen.insert(directory).second) {
      return make_error(ErrorCode::kInvalidArgument, "a data_dir is given twice").at(directory);
    }
  }
  if (options.open_files_max < 8) {
    return make_error(ErrorCode::kInvalidArgument, "open_files_max is below 8");
  }
  if (options.journal_bytes_max < kJournalBytesMin) {
    return make_error(ErrorCode::kInvalidArgument, "journal_bytes_max is below 64 KiB");
  }
  if (options.retention_interval_ms < 0 || options.producer_expiry_interval_ms < 0 ||
      options.compaction_interval_ms < 0) {
    return make_error(ErrorCode::kInvalidArgument, "an interval is negative");
  }
  if (options.reserve_bytes < 0) {
    return make_error(ErrorCode::kInvalidArgument, "reserve_bytes is negative");
  }
  if (options.recovery_threads < 1 || options.recovery_threads > 64) {
    return make_error(ErrorCode::kInvalidArgument, "recovery_threads is not in 1..64");
  }
  return {};
}

}  // namespace

StoreCore::StoreCore(StoreOptions options, std::shared_ptr<Io> io, std::unique_ptr<IoQueue> queue)
    : options_(std::move(options)),
      io_(std::move(io)),
      cache_(io_->files(), options_.open_files_max),
      housekeeping_(options_, io_->clock(), shard_),
      directory_watch_(shard_, io_->clock(),
                       [this](StoreEvent::Kind kind, std::string message) {
                         notify(kind, {}, std::move(message));
                       }),
      shard_(io_, std::move(queue)) {}

void StoreCore::elsewhere(const std::function<void()>& task) {
  Result<std::thread> started = start_background_thread("oncelog-end", task);
  if (started.ok()) {
    started->detach();
  } else {
    task();
  }
}

Result<std::shared_ptr<StoreCore>> StoreCore::open(const StoreOptions& options) {
  ONCELOG_TRY(check_options(options));
  std::shared_ptr<Io> io = options.io;
  if (!io) {
    ONCELOG_TRY_ASSIGN(io, make_system_io());
  }
  ONCELOG_TRY_ASSIGN(std::unique_ptr<IoQueue> queue, io->make_queue());
  // The last log may go inside a callback, on the very thread that the core would join.
  const std::shared_ptr<StoreCore> core(new StoreCore(options, std::move(io), std::move(queue)),
                                        [](StoreCore* ended) {
                                          if (Shard::in_callback()) {
                                            elsewhere([ended] { delete ended; });
                                          } else {
                                            delete ended;
                                          }
                                        });
  ONCELOG_TRY(core->open_directories());
  if (options.background) core->shard_.set_tick(kTickMs, [raw = core.get()] { raw->tick(); });
  if (options.driver == Driver::kOwnThread && core->io_->has_threads()) {
    ONCELOG_TRY(core->shard_.start_thread());
  }
  return core;
}

Status StoreCore::open_directories() {
  // All are locked and read before anything is changed, so that a failed open leaves clean
  // directories clean.
  Leftovers leftovers;
  for (const std::string& path : options_.data_dirs)
    ONCELOG_TRY(open_directory(path, leftovers));
  if (roots_.empty()) return failed_dirs_.front().error;
  ONCELOG_TRY(check_cluster());
  std::string cluster_id = options_.cluster_id;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (root->meta()) cluster_id = root->meta()->cluster_id;
  }
  if (cluster_id.empty()) {
    cluster_id = to_string(
        make_uuid(options_.data_dirs.front(), io_->clock().wall_ms(), io_->clock().monotonic_ns()));
  }
  JournalReplayOptions replay;
  // None of the descriptors that segments may have is in use yet.
  replay.unsynced_files_max = options_.open_files_max / 2;
  replay.in_parallel = [this](std::size_t count, const std::function<void(std::size_t)>& task) {
    in_parallel(count, task, 1);  // who reads ahead hardly takes a processor
  };
  for (const std::unique_ptr<DataDir>& root : roots_) {
    // The clean marker tells whose the logs are now; `begin` takes it away.
    ONCELOG_TRY(root->replay_journal(replay, notes_));
    ONCELOG_TRY(root->begin(cluster_id, options_.node_id));
    // An earlier process may have made, renamed or deleted a log and died before it synced that.
    ONCELOG_TRY(io_->files().sync_directory(root->path()));
  }
  remove(leftovers);
  ONCELOG_TRY(watch_directories());
  for (const std::unique_ptr<DataDir>& root : roots_)
    start_journal(*root);
  return {};
}

Status StoreCore::check_cluster() const {
  const DataDir* first = nullptr;
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (!root->meta()) continue;
    if (first == nullptr) first = root.get();
    if (root->meta()->cluster_id != first->meta()->cluster_id) {
      return make_error(ErrorCode::kInvalidArgument,
                        "meta.properties names another cluster than that of " + first->path())
          .at(root->path());
    }
  }
  return {};
}

Status StoreCore::scan(DataDir& root, Leftovers& leftovers) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, io_->files().list(root.path()));
  for (const DirEntry& entry : entries) {
    const std::string path = root.path() + '/' + entry.name;
    const bool unfinished = entry.type == FileType::kRegular && entry.name.starts_with(kTempPrefix);
    if (unfinished) leftovers.files.push_back(path);
    if (entry.type != FileType::kDirectory) continue;
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    if (!name || is_broker_directory(entry.name)) {
      notes_.push_back(path + ": no partition directory, left alone");
      continue;
    }
    if (name->state == DirectoryState::kDeleting) {
      leftovers.directories.push_back(path);
      continue;
    }
    if (name->state == DirectoryState::kFuture && is_unfinished_move(path)) {
      leftovers.directories.push_back(path);
      continue;
    }
    if (name->state != DirectoryState::kLive) {
      notes_.push_back(path + ": set aside, not served");
      continue;
    }
    Entry log;
    log.place = {&root, path};
    const auto [at, inserted] = logs_.emplace(name->partition, std::move(log));
    if (!inserted) ONCELOG_TRY(choose_moved(at->second.place, {&root, path}, leftovers));
  }
  return {};
}

void StoreCore::remove(const Leftovers& leftovers) {
  const auto note = [&](const Status& removed) {
    if (!removed.ok()) notes_.push_back(to_string(removed.error()));
  };
  for (const std::string& path : leftovers.directories)
    note(remove_directory_tree(path));
  for (const std::string& path : leftovers.files)
    note(remove_if_exists(io_->files(), path));
  for (const Place& place : leftovers.moved)
    note(set_aside(place));
}

Status StoreCore::remove_directory_tree(const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, io_->files().list(directory));
  for (const DirEntry& entry : entries) {
    if (entry.type == FileType::kDirectory) {
      return make_error(ErrorCode::kAlreadyExists, "a directory inside a partition: not removed")
          .at(directory + '/' + entry.name);
    }
    ONCELOG_TRY(remove_gently(io_->files(), directory + '/' + entry.name));
  }
  Status removed = io_->files().remove_directory(directory);
  // The partition may live elsewhere and its directory be a link.
  const bool link = !removed.ok() && removed.error().sys_errno == ENOTDIR;
  return link ? io_->files().unlink(directory) : removed;
}

LogEnvironment StoreCore::environment(DataDir& root) {
  LogEnvironment env;
  env.shard = &shard_;
  env.cache = &cache_;
  env.lane = &housekeeping_.lane();
  env.root = &root;
  env.files = &io_->files();
  env.clock = &io_->clock();
  env.notify = [this](StoreEvent::Kind kind, const TopicPartition& name, std::string message) {
    notify(kind, name, std::move(message));
  };
  return env;
}

void StoreCore::notify(StoreEvent::Kind kind, const TopicPartition& name, std::string message) {
  shard_.metrics().count_event(static_cast<std::size_t>(kind));
  if (!options_.listener) return;
  StoreEvent event{kind, name, std::move(message), io_->clock().wall_ms()};
  shard_.call_back([this, event = std::move(event)] { options_.listener(event); });
}

Result<std::string> StoreCore::metrics_text() {
  constexpr std::size_t kLogsAtOnce = 64;  // appends wait while the shard looks at them
  const Call call(*this);
  ONCELOG_TRY(call.status());
  MetricsPage page;
  page.counters = metrics();
  for (std::size_t kind = 0; kind < kStoreEventKinds; ++kind)
    page.events.at(kind) = shard_.metrics().events(kind);
  page.directories = data_dirs();
  {
    const std::lock_guard lock(mutex_);
    page.damaged_logs = std::count_if(logs_.begin(), logs_.end(),
                                      [](const auto& log) { return log.second.damaged; });
  }
  const std::vector<std::shared_ptr<LogCore>> cores = open_cores();
  std::size_t next = 0;
  const auto look_at_some = [&](Shard::Waiter& waiter) {
    const std::size_t end = std::min(next + kLogsAtOnce, cores.size());
    for (; next < end; ++next) {
      if (!cores[next]->is_closed()) page.logs.push_back(cores[next]->gauges());
    }
    waiter.finish();
  };
  while (next < cores.size())
    ONCELOG_TRY(shard_.run_blocking(look_at_some));
  page.now_ms = io_->clock().wall_ms();
  return encode_metrics(page);
}

void StoreCore::tick() {
  for (const std::unique_ptr<DataDir>& root : roots_) {
    if (root->journal() != nullptr) root->journal()->tick();
  }
  const std::vector<std::shared_ptr<LogCore>> cores = open_cores();
  for (const std::shared_ptr<LogCore>& core : cores)
    core->tick();
  if (const std::shared_ptr<StoreWatcher> told = watcher()) told->on_tick();
  if (directory_watch_.tick(cores)) housekeeping_.hurry();
  housekeeping_.tick(cores);
}

Status StoreCore::watch(const std::shared_ptr<StoreWatcher>& watcher) {
  {
    const std::lock_guard lock(mutex_);
    if (!watcher_.expired()) {
      return make_error(ErrorCode::kAlreadyExists, "the store has a transaction coordinator");
    }
    watcher_ = watcher;
  }
  shard_.post([watcher, open = open_cores()] {
    for (const std::shared_ptr<LogCore>& core : open)
      watcher->on_log_opened(*core);
  });
  return {};
}

void StoreCore::unwatch(const StoreWatcher& watcher) {
  const std::lock_guard lock(mutex_);
  if (watcher_.lock().get() == &watcher) watcher_.reset();  // else another one has come
}

std::shared_ptr<StoreWatcher> StoreCore::watcher() const {
  const std::lock_guard lock(mutex_);
  return watcher_.lock();
}

StoreCore::Presence StoreCore::find(const TopicPartition& name) const {
  const std::lock_guard lock(mutex_);
  const auto found = logs_.find(name);
  if (found == logs_.end()) return {};
  const std::shared_ptr<LogCore>& core = found->second.core;
  const bool open = core != nullptr && !core->is_closed() && !found->second.opening;
  return {true, open ? core : nullptr};
}

std::vector<std::shared_ptr<LogCore>> StoreCore::open_cores() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<LogCore>> cores;
  for (const auto& [name, entry] : logs_) {
    if (entry.core) cores.push_back(entry.core);
  }
  return cores;
}

std::vector<LogSummary> StoreCore::logs() const {
  const std::lock_guard lock(mutex_);
  std::vector<LogSummary> summaries;
  for (const auto& [name, entry] : logs_) {
    if (entry.place.root == nullptr) continue;  // being created
    const bool open = entry.core != nullptr && !entry.core->is_closed();
    const bool failed = open && entry.core->has_failed();
    summaries.push_back({name, entry.place.directory, open, failed});
  }
  return summaries;
}

}  // namespace oncelog
