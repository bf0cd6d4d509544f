// The data directories of a store, from locking to unlocking, with their shards.
//
// INVARIANTS  Nothing modifies a directory after its lock is released: background work is awaited
// and the file system is fenced first.
// THREADS  `open` runs before any shard is driven. The set is constant afterwards, and any thread
// may use it.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "storage/base/assert.h"
#include "txn/datadir/catalog.h"
#include "txn/datadir/catalog_recovery.h"
#include "txn/datadir/data_dir.h"
#include "txn/datadir/directory_claims.h"
#include "txn/datadir/partition_directory.h"
#include "txn/datadir/startup_scan.h"
#include "txn/datadir/store_io.h"
#include "txn/shard/shard_group.h"
#include "txn/store/data_shard.h"
#include "txn/store/directory_journal.h"
#include "txn/store/event_sink.h"
#include "txn/store/missing_directories.h"
#include "txn/store/pending_settings.h"
#include "txn/store/shard_assignment.h"

namespace oncelog {

/// What a store knows when it has closed its logs.
struct KnownTransactions {
  bool has_state_logs = true;             ///< __transaction_state has lost no partition
  std::set<TopicPartition> settled = {};  ///< the logs without an open transaction
};

class DataDirSet {
 public:
  /// Borrows all arguments.
  DataDirSet(const StoreOptions& options, StoreIo& io, const EventSink& events);

  /// Locks and prepares the directories and returns their logs. Errors: see Store::open.
  Result<std::map<TopicPartition, LogLocation>> open(const ShardGroup& group,
                                                     SharedSync& shared_sync,
                                                     const StartupOptions& startup);

  /// The directories that could be read, whether or not they have failed since.
  const std::vector<std::unique_ptr<DataDir>>& data_dirs() const { return data_dirs_; }
  /// For a log that does not exist: kDamaged if it has lost its directory.
  Status check_not_lost(const TopicPartition& name) const;
  /// Whether a directory had a guard or a journal at startup.
  bool was_interrupted() const;
  /// kInvalidArgument for an unknown path; the cause if the directory has failed.
  Result<DataDir*> find_online(const std::string& path) const;
  /// The usable directory with the fewest logs, among `allowed` unless that is empty. kIo if a
  /// listed directory is unavailable.
  Result<DataDir*> choose_for_new_log(std::map<const DataDir*, std::size_t> log_counts,
                                      std::span<const std::string> allowed = {}) const;
  /// REQUIRES: `data_dir` did not fail during `open`.
  DataShard& shard_of(const DataDir& data_dir, const TopicPartition& name) {
    const auto found = assignments_.find(&data_dir);
    ONCELOG_ASSERT(found != assignments_.end());
    return found->second.shard_of(name);
  }
  const std::vector<std::unique_ptr<DataShard>>& shards() const { return shards_; }
  std::vector<DataDirSummary> summaries() const;
  /// Does no I/O. The previous broker epoch does not consider logs that failed to open.
  StoreIdentity identity() const;
  UnavailableDirectories& unavailable() { return unavailable_; }
  const UnavailableDirectories& unavailable() const { return unavailable_; }
  Catalog& catalog() { return catalog_; }
  const PendingSettings& pending_settings() const { return pending_settings_; }
  /// Whether a directory had `kBarredFile` at startup.
  bool has_bar() const { return has_bar_; }
  /// Renames the obsolete copies of a log to `-stray`, and reports each in an event.
  /// REQUIRES: the caller has claimed the name.
  Status set_aside_obsolete_copies(const TopicPartition& name);
  const std::vector<std::string>& notes() const { return notes_; }
  Status write_checkpoints();

  /// Writes the checkpoints, marks all directories but `unclean` as cleanly shut down, and unlocks.
  /// REQUIRES: all logs are closed.
  Status close(UncleanDirectories unclean, const KnownTransactions& known,
               std::int64_t broker_epoch);
  /// Stops syncing replayed segments, so that an unclean shutdown need not wait for all of them.
  void abandon_replays();
  /// Unlocks without writing checkpoints. REQUIRES: all logs are closed or abandoned.
  void abandon();
  DirectoryClaims& claims() { return claims_; }

 private:
  Result<std::optional<MetaProperties>> lock_and_check(StartupScan& scan,
                                                       CatalogRecovery& recovery);
  Status lock_and_scan(const std::string& path, StartupScan& scan, CatalogRecovery& recovery);
  Status mark_unavailable(const std::string& path, const Error& error);
  Status prepare_all(const std::optional<MetaProperties>& identity, const CatalogRecovery& recovery,
                     const StartupOptions& startup);
  Status prepare(DataDir& data_dir, const std::optional<MetaProperties>& identity,
                 const CatalogRecovery& recovery, const StartupOptions& startup);
  Status format(DataDir& data_dir, const std::optional<MetaProperties>& identity);
  bool has_all_logs(const std::map<TopicPartition, LogLocation>& logs) const;
  void apply_catalog();
  void erase_checkpoints_elsewhere(const std::map<TopicPartition, LogLocation>& logs);
  std::map<std::string, std::size_t> count_logs_in_omitted() const;
  Status isolate_failure(DataDir& data_dir, Status status);
  void report_failure(const std::string& path, const Error& error) const;
  bool may_have_interrupted_transactions(const KnownTransactions& known) const;
  void stop_background_work();
  Status unlock();

  const StoreOptions& options_;
  StoreIo& io_;
  const EventSink& events_;
  std::vector<std::unique_ptr<DataDir>> data_dirs_;
  std::vector<DataDir*> started_;  // those that did not fail during `open`
  UnavailableDirectories unavailable_;
  Catalog catalog_;
  DirectoryClaims claims_;
  std::vector<std::unique_ptr<DataShard>> shards_;
  std::map<const DataDir*, ShardAssignment> assignments_;  // one for each of `started_`
  std::vector<std::string> notes_;
  bool was_complete_ = false;  // no directory or log was missing at startup
  PendingSettings pending_settings_;
  bool is_restoring_ = false;
  bool has_bar_ = false;
};

}  // namespace oncelog
