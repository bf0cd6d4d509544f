// The store behind `Store`: data directories, the shard, and which logs are open.
//
// THREADS  any thread; the map of logs has a lock that is never held across I/O of a log.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "storage/journal/journal_writer.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/log_core.h"
#include "txn/segment/log_segment.h"
#include "txn/shard/shard.h"
#include "txn/state/log_environment.h"
#include "txn/store/directory_watch.h"
#include "txn/store/housekeeping.h"
#include "txn/store/store_watcher.h"

namespace oncelog {

class StoreCore : public std::enable_shared_from_this<StoreCore> {
 public:
  static Result<std::shared_ptr<StoreCore>> open(const StoreOptions& options);
  static const std::shared_ptr<StoreCore>& of(const Store& store) { return store.core_; }
  StoreCore(StoreOptions options, std::shared_ptr<Io> io, std::unique_ptr<IoQueue> queue);
  StoreCore(const StoreCore&) = delete;
  StoreCore& operator=(const StoreCore&) = delete;
  ~StoreCore() = default;
  /// The store goes away: logs that are open are latched as they are, callbacks run or are dropped,
  /// the directories are given back. Logs that someone still holds answer kNotOpen afterwards.
  void shut_down();
  /// Runs `task` on a thread of its own, or here when the system has none to give.
  static void elsewhere(const std::function<void()>& task);

  Result<std::shared_ptr<Log>> open_log(const TopicPartition& name, const LogOptions& options);
  std::vector<OpenOutcome> open_logs(
      const std::function<LogOptions(const TopicPartition&)>& options_of);
  /// The same for these; those that do not exist are created.
  std::vector<OpenOutcome> open_logs(
      const std::vector<TopicPartition>& names,
      const std::function<LogOptions(const TopicPartition&)>& options_of);
  std::vector<LogSummary> logs() const;
  std::vector<DataDirSummary> data_dirs() const;
  Status move_log(const TopicPartition& name, const std::string& data_dir);
  struct Presence {
    bool exists = false;
    std::shared_ptr<LogCore> open;  ///< null when it is not open
  };
  Presence find(const TopicPartition& name) const;
  /// One at a time, kAlreadyExists; it is told of the logs that are open already too.
  Status watch(const std::shared_ptr<StoreWatcher>& watcher);
  void unwatch(const StoreWatcher& watcher);
  std::shared_ptr<StoreWatcher> watcher() const;  ///< null when there is none
  Shard& shard() { return shard_; }
  Clock& clock() const { return io_->clock(); }
  Status delete_log(const TopicPartition& name);
  std::size_t poll(std::int64_t timeout_ns) { return shard_.poll(timeout_ns); }
  int native_handle() const { return shard_.native_handle(); }
  Status checkpoint();
  const std::vector<std::string>& notes() const { return notes_; }
  std::string io_description() const { return io_->description(); }
  StoreMetrics metrics() { return shard_.metrics().snapshot(); }
  Result<std::string> metrics_text();
  Status close();

 private:
  struct Place {
    DataDir* root = nullptr;
    std::string directory;
  };
  /// A log as the store knows it: on disk, being opened, or open.
  struct Entry {
    Place place;
    std::shared_ptr<LogCore> core;  // null: not open
    bool opening = false;
    bool moving = false;
    bool damaged = false;  // the last time that it was opened, or not for that
    bool unclean = false;  // opened and not closed cleanly: no clean marker
    bool touched = false;  // this run has changed its files: the clean marker says nothing more
  };
  /// What a crash or a failure left in the roots.
  struct Leftovers {
    std::vector<std::string> directories;  // of deleted logs
    std::vector<std::string> files;        // checkpoints that did not get their name
    std::vector<Place> moved;              // where logs were that are elsewhere now
  };
  /// A call that uses the directories; `close` lets those that run end and refuses new ones.
  class Call;

  Status open_directories();
  // store_dirs.cc
  struct FailedDir {
    std::string path;
    Error error;
  };
  struct Moving {
    std::shared_ptr<LogCore> log;
    DataDir* from = nullptr;
    DataDir* to = nullptr;
  };
  Status open_directory(const std::string& path, Leftovers& leftovers);
  Status watch_directories();
  void stop_watching();
  Status choose_moved(Place& known, const Place& found, Leftovers& leftovers);
  Status set_aside(const Place& place);
  bool is_unfinished_move(const std::string& directory) const;
  DataDir* emptiest_root() const;
  Result<Moving> reserve_move(const TopicPartition& name, const std::string& data_dir);
  // store_core.cc
  Status scan(DataDir& root, Leftovers& leftovers);
  void remove(const Leftovers& leftovers);
  Status check_cluster() const;
  Status refuse_if_in_callback() const;
  Status abandon_log(const std::shared_ptr<LogCore>& core);
  Status close_directories();
  Status remove_directory_tree(const std::string& directory);
  Result<Place> create_log(const TopicPartition& name);
  // store_journal.cc
  JournalWriter::Background background();
  void start_journal(DataDir& root);
  Status settle_journal(const DataDir& root, const TopicPartition& name);
  Status void_in_journal(const DataDir& root, const TopicPartition& name);
  Status forget_in_journal(const DataDir& root, const TopicPartition& name);
  Status close_journals();
  // store_open.cc
  struct Opening;
  struct SidecarState {
    bool covers = false;
    std::int64_t unsynced_bytes_max = kUnsyncedUnlimited;
  };
  Result<Opening> reserve(const TopicPartition& name, const LogOptions& options);
  void create_if_missing(Opening& opening);
  Status load(Opening& opening, bool together);
  Status try_to_load(Opening& opening, bool together);
  Status record_sidecar(Opening& opening, const SidecarState& found);
  Result<std::shared_ptr<Log>> admit(Opening&& opening);
  void in_parallel(std::size_t count, const std::function<void(std::size_t)>& task, int more = 0);
  void sync_for(std::vector<Opening>& openings, const std::function<bool(const Opening&)>& waits);
  void notify_recovered(const LogCore& core);
  LogEnvironment environment(DataDir& root);
  void notify(StoreEvent::Kind kind, const TopicPartition& name, std::string message);
  void tick();
  std::vector<std::shared_ptr<LogCore>> open_cores() const;
  enum class Missing : std::uint8_t { kRefuse, kCreate };
  std::vector<OpenOutcome> open_together(
      std::vector<OpenOutcome> outcomes,
      const std::function<LogOptions(const TopicPartition&)>& options_of, Missing missing);

  const StoreOptions options_;
  const std::shared_ptr<Io> io_;
  std::vector<std::unique_ptr<DataDir>> roots_;
  std::vector<FailedDir> failed_dirs_;  // constant once the store is open
  std::vector<std::string> notes_;
  SegmentCache cache_;
  Housekeeping housekeeping_;       // the driver's
  DirectoryWatch directory_watch_;  // the same
  mutable std::mutex mutex_;
  std::map<TopicPartition, Entry> logs_;  // guarded by mutex_
  std::weak_ptr<StoreWatcher> watcher_;   // guarded by mutex_
  bool closed_ = false;                   // guarded by mutex_
  std::size_t calls_ = 0;                 // guarded by mutex_
  bool close_ended_ = false;              // guarded by mutex_
  std::condition_variable calls_changed_;
  Shard shard_;  // last: it ends first, and what it runs uses the rest
};

class StoreCore::Call {
 public:
  explicit Call(StoreCore& core) : core_(core) {
    const std::lock_guard lock(core_.mutex_);
    ++core_.calls_;
    open_ = !core_.closed_;
  }
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;
  ~Call() {
    const std::lock_guard lock(core_.mutex_);
    --core_.calls_;
    core_.calls_changed_.notify_all();
  }
  /// kNotOpen once the store is being closed.
  Status status() const {
    if (open_) return {};
    return make_error(ErrorCode::kNotOpen, "the store is closed");
  }

 private:
  StoreCore& core_;
  bool open_ = false;
};

}  // namespace oncelog
