// Creates and recovers logs, one at a time or in bulk.
//
// A bulk open runs in phases: create the missing directories, recover all logs, sync each file
// system once, rename the new sidecars into place and sync again. Syncing every file would dominate
// the time to open small logs. Logs that were scanned entirely get their sidecars in groups, so
// that a killed start keeps most of its work.
//
// INVARIANTS
//   I11  A log is returned only when it, and a sidecar that covers it, are durable.
//   A new log appears together with its settings.
//   A new sidecar gets its final name only after the data that it covers is durable.
// THREADS  any thread outside a callback; all functions block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/store.h"

#include "recovery/plan/recover.h"
#include "storage/io/huge_page_pool.h"
#include "txn/log/log_core.h"
#include "txn/log/settings/listed_settings.h"
#include "txn/log/state/log_environment.h"
#include "txn/store/data_dir_set.h"
#include "txn/store/event_sink.h"
#include "txn/store/log_creation.h"
#include "txn/store/log_registry.h"

namespace oncelog {

class LogOpener {
 public:
  using Opened = Result<std::shared_ptr<LogCore>>;
  using OptionsOf = std::function<LogOptions(const TopicPartition&)>;
  enum class Mode : std::uint8_t { kOpen, kOpenOrCreate, kCreate };
  struct Request {
    TopicPartition name;
    std::optional<LogOptions> options = {};  ///< empty: the stored settings, with `changes`
    std::string topic_id = {};
    OpenLogOptions changes = {};
    std::vector<std::string> data_dirs = {};                 ///< see NewLog
    bool is_new = false;                                     ///< see NewLog
    std::optional<SettingsOrigin> origin = {};               ///< of `options`
    std::shared_ptr<const LogSettings> inherited = nullptr;  ///< by a log that is created
    std::shared_ptr<ListedTopic> listed = nullptr;  ///< if `changes.config` is its topic's list
    std::size_t call = 0;  ///< see NewDirectory; a call's requests are adjacent

    SettingsUser user() const { return origin ? SettingsUser::kBroker : SettingsUser::kLibrary; }
  };

  /// Borrows the references. Each log gets a copy of `environment` with its own placement.
  LogOpener(Io& io, LogEnvironment environment, DataDirSet& directories, LogRegistry& registry,
            const EventSink& events, const StoreOptions& options);

  /// Errors: see Store::open_log. REQUIRES: `mode` is not kCreate.
  Opened open(const Request& wanted, Mode mode) const;
  /// Returns one result per log, in order.
  std::vector<Opened> open_all(const std::vector<Request>& wanted, Mode mode) const;

 private:
  struct Opening;
  Result<Opening> begin(const Request& wanted, Mode mode) const;
  Status finish_earlier_operations(Opening& opening) const;
  void record_new_logs(DataDir& data_dir, std::span<Opening> openings) const;
  std::map<const DataDir*, std::size_t> count_logs() const;
  Status choose_directory(Opening& opening, Mode mode,
                          std::map<const DataDir*, std::size_t>& log_counts) const;
  void check_descriptors(std::span<Opening> openings) const;
  void create_directories(std::span<Opening> openings) const;
  bool tolerates_losses(const Opening& opening) const;
  Status check_journal(const Opening& opening, DataDir& data_dir) const;
  Status check_losses(Opening& opening) const;
  Status check_and_load(Opening& opening) const;
  Status plan_new_log(Opening& opening) const;
  Result<bool> apply_request(Opening& opening, const LogSettings* stored, TimestampMs now_ms) const;
  Status create(Opening& opening) const;
  Result<std::optional<LogOptions>> read_settings(Opening& opening) const;
  Status save_settings(Opening& opening) const;
  Result<LoadedLog> recover(Opening& opening) const;
  Status load(Opening& opening) const;
  Status save_sidecar(Opening& opening) const;
  Status place_files(Opening& opening) const;
  /// Has no entry for a data directory whose files must be synced individually.
  using SyncBatches = std::map<const DataDir*, SharedSync::Batch>;
  SyncBatches begin_sync_batches(const std::vector<Opening>& openings) const;
  void load_all(std::vector<Opening>& openings, const SyncBatches& batches) const;
  void sync_and_place(std::span<Opening* const> openings, const SyncBatches& batches) const;
  void sync_file_systems(std::span<Opening* const> openings, bool Opening::*needs_sync,
                         const SyncBatches& batches) const;
  Opened finish(Opening& opening) const;

  Io& io_;
  const LogEnvironment environment_;
  const std::shared_ptr<HugePagePool> log_memory_ = std::make_shared<HugePagePool>();
  DataDirSet& directories_;
  LogRegistry& registry_;
  const EventSink& events_;
  const StoreOptions& options_;
  const std::unique_ptr<DirectoryCreator> creator_;
};

}  // namespace oncelog
