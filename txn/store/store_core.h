// The implementation of `Store`. It owns the shards and coordinates the data directories and logs.
//
// Log handles keep it alive after the Store is destroyed, so that their calls can return kNotOpen.
//
// THREADS  any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <shared_mutex>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "storage/base/thread_annotations.h"
#include "txn/datadir/call_gate.h"
#include "txn/datadir/store_io.h"
#include "txn/log/log_core.h"
#include "txn/log/remote/remote_services.h"
#include "txn/log/segment/log_segment.h"
#include "txn/log/state/codec_workers.h"
#include "txn/log/state/log_environment.h"
#include "txn/shard/shard.h"
#include "txn/shard/shard_group.h"
#include "txn/store/async_calls.h"
#include "txn/store/data_dir_set.h"
#include "txn/store/event_sink.h"
#include "txn/store/log_calls.h"
#include "txn/store/log_opener.h"
#include "txn/store/log_registry.h"
#include "txn/store/metrics_text.h"
#include "txn/store/settings_warnings.h"
#include "txn/store/store_clients.h"
#include "txn/store/store_watcher.h"

namespace oncelog {

class StoreCore : public std::enable_shared_from_this<StoreCore> {
 public:
  static Result<std::shared_ptr<StoreCore>> open(const StoreOptions& options,
                                                 const StartupOptions& startup);
  static const std::shared_ptr<StoreCore>& of(const Store& store) { return store.core_; }
  /// Runs `task` on a detached thread. If the process is out of threads, waits until one is free.
  /// The task may destroy this object.
  void run_detached(const std::function<void()>& task) const;

  StoreCore(StoreOptions options, std::shared_ptr<StoreIo> io, std::unique_ptr<ShardGroup> shards);
  StoreCore(const StoreCore&) = delete;
  StoreCore& operator=(const StoreCore&) = delete;
  ~StoreCore() = default;

  // The functions of Store.
  Result<std::shared_ptr<Log>> open_log(const LogOpener::Request& wanted, IfMissing if_missing);
  /// Empty if the log does not exist or has no stored settings.
  Result<std::optional<LogSettings>> find_settings(const TopicPartition& name,
                                                   ListedValues* listed = nullptr);
  Result<LogOptions> stored_options(const TopicPartition& name);
  std::vector<TopicPartition> closed_logs() const;
  std::vector<LogSummary> logs() const { return registry_.summaries(); }
  /// Whether a listed data directory is unavailable, so that logs may exist that are not known.
  bool has_unavailable_directory() const { return !directories_.unavailable().empty(); }
  std::vector<DataDirSummary> data_dirs() const { return directories_.summaries(); }
  /// Whether the log's data directory refuses appends for lack of space. Does no I/O.
  bool is_on_full_disk(const TopicPartition& name) const;
  StoreIdentity identity() const;
  std::string directory_id(const TopicPartition& name) const {
    return registry_.describe(name).directory_id();
  }
  Status move_log(const TopicPartition& name, const std::string& data_dir);
  Status retire_data_dir(const std::string& path);
  Status back_up(const std::string& data_dir);
  /// Runs several calls of `Store::create_logs` as one.
  std::vector<OpenOutcome> create_logs(const std::vector<std::vector<NewLog>>& calls);
  const EventSink& events() const { return events_; }
  std::vector<Status> delete_logs(const std::vector<TopicPartition>& names);
  Result<std::shared_ptr<Log>> find_log(const TopicPartition& name);
  std::size_t poll(std::int64_t timeout_ns) {
    const std::size_t handled = shard().poll(timeout_ns);
    return handled + async_.poll();
  }
  AsyncCalls& async() { return async_; }
  LogCalls& log_calls() { return log_calls_; }
  RemoteServices& remote() { return remote_; }
  /// The open logs that are tiered.
  std::vector<std::shared_ptr<LogCore>> tiered_logs() const;
  bool uses_journal() const { return options_.commit == CommitStrategy::kSharedJournal; }
  int native_handle() { return shard().native_handle(); }
  Status checkpoint();
  StoreMetrics metrics();
  Result<std::string> metrics_text(const MetricsTextOptions& options);
  const std::vector<std::string>& notes() const { return directories_.notes(); }
  std::string io_description() const { return io_->description(); }
  Status close_log(const std::shared_ptr<LogCore>& log);
  Status close(std::int64_t broker_epoch);
  /// For the destructor of Store. Without an earlier `close`, it abandons the logs as a crash
  /// would.
  void shut_down();

  // See txn/internal/many_logs.h.
  std::vector<Status> close_logs(const std::vector<TopicPartition>& names);
  bool has_checkpointed_high_watermark(const TopicPartition& name) const;
  std::set<TopicPartition> unreplayed_logs() const;

  // For the coordinator, the offset store and the clients.
  std::vector<OpenOutcome> open_logs(const std::vector<TopicPartition>& names,
                                     const LogOpener::OptionsOf& options_of,
                                     LogOpener::Mode mode = LogOpener::Mode::kOpenOrCreate);
  std::vector<OpenOutcome> open_batch(const std::vector<LogOpener::Request>& wanted,
                                      LogOpener::Mode mode);
  using Presence = LogRegistry::Presence;
  Presence find(const TopicPartition& name) const { return registry_.find(name); }
  /// kNotFound if the topic does not exist, and kDamaged if it has lost a partition.
  Result<std::int32_t> partition_count(std::string_view topic) const;
  /// The logs that have had records and have lost their directories.
  std::vector<TopicPartition> lost_logs() const;
  /// `closed_logs` and `lost_logs`, sorted.
  std::vector<TopicPartition> closed_and_lost_logs() const;
  /// Whether a data directory had a guard or a journal at startup.
  bool was_interrupted() const { return directories_.was_interrupted(); }
  StoreClients& clients() { return clients_; }
  /// Opens the logs with their stored settings, runs `work` and closes them again. Other calls that
  /// open logs wait meanwhile. kNotOpen, naming the log, if one cannot be opened that way.
  Status with_borrowed_logs(const std::vector<TopicPartition>& names,
                            const std::function<Status()>& work);
  /// As `find`, but never a log that `with_borrowed_logs` is about to close. Blocks.
  Presence find_unborrowed(const TopicPartition& name) const;
  Status watch(const std::shared_ptr<StoreWatcher>& observer) { return registry_.watch(observer); }
  void unwatch(const StoreWatcher& observer) { registry_.unwatch(observer); }
  std::shared_ptr<StoreWatcher> watcher() const { return registry_.watcher(); }
  using LagSource = std::function<std::vector<GroupLag>()>;
  /// `metrics_text` calls the last one that was set, on its own thread.
  void set_lag_source(LagSource source);
  /// The control shard.
  Shard& shard() { return control_; }
  Clock& clock() const { return io_->clock(); }

 private:
  LogEnvironment log_environment();
  BucketIdentity::Sources identity_sources() const;
  Result<std::shared_ptr<Log>> make_handle(const LogOpener::Opened& opened);
  LogOpener::Opened borrow(const TopicPartition& name);
  Status move_claimed(const TopicPartition& name, RegisteredLog& log, DataDir& to);

  Result<std::vector<Status>> close_together(const std::vector<std::shared_ptr<LogCore>>& cores);
  Status close_all_logs(std::int64_t upload_ms);
  void set_ticks();
  LagSource lag_source();

  const StoreOptions options_;
  const std::shared_ptr<StoreIo> io_;
  Shard& control_;
  EventSink events_;
  SettingsWarnings warnings_;
  DataDirSet directories_;
  const std::shared_ptr<SegmentCache> cache_;  // io_ outlives it and holds a weak reference
  SharedSync shared_sync_;
  CodecWorkers codecs_{*io_};
  AsyncCalls async_{io_, control_};
  LogCalls log_calls_{async_, std::bind_front(&StoreCore::create_logs, this),
                      std::bind_front(&StoreCore::delete_logs, this)};
  RemoteServices remote_;
  LogRegistry registry_;
  /// Set once, because only the startup can find a directory missing.
  std::optional<std::vector<TopicPartition>> lost_at_start_;
  StoreClients clients_;
  const LogOpener opener_;
  CallGate calls_;                          // the calls that use the directories
  mutable std::shared_mutex borrow_mutex_;  // held exclusively while logs are borrowed
  Mutex close_mutex_;                       // held for a whole shutdown, so that a second one waits
  Mutex lag_mutex_;
  LagSource lag_source_ ONCELOG_GUARDED_BY(lag_mutex_);
  // Destroyed first, because its tasks use the other members.
  const std::unique_ptr<ShardGroup> shards_;
};

}  // namespace oncelog
