// The per-shard state for the logs of one data directory: their journal, checkpoint queue,
// deadlines and background maintenance.
//
// THREADS  `tick` runs on the shard's driver. The other functions may be called from any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "oncelog/store.h"

#include "storage/io/shared_sync.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/state/log_environment.h"
#include "txn/shard/checkpoint_queue.h"
#include "txn/shard/shard.h"
#include "txn/shard/shard_timers.h"
#include "txn/store/directory_journal.h"
#include "txn/store/directory_watch.h"
#include "txn/store/event_sink.h"
#include "txn/store/housekeeping.h"
#include "txn/store/log_registry.h"
#include "txn/store/scan_limiter.h"

namespace oncelog {

class DataShard {
 public:
  /// Borrows the references, and starts the journal. `number` counts the directory's shards from 0.
  /// REQUIRES: nothing drives `shard` yet.
  DataShard(const StoreOptions& options, DataDir& data_dir, JournalNumber number, Shard& shard,
            SharedSync& shared_sync, const EventSink& events);

  Shard& shard() const { return *placement_.shard; }
  const LogPlacement& placement() const { return placement_; }
  DirectoryJournal& journal() { return journal_; }
  /// The size of the live frames at the last tick.
  std::int64_t journal_bytes() const { return journal_bytes_; }

  void tick(const LogRegistry& logs);
  /// Queues the printing of a change in the directory's space that no tick has reported yet.
  void print_space_before_close();
  /// Waits for work on the directory's own files. REQUIRES: all logs are closed or abandoned.
  void stop();

 private:
  void notify_of_space(const LogRegistry& logs);
  void check_failures(const LogRegistry& logs);

  DataDir& data_dir_;
  const EventSink& events_;
  DirectoryJournal journal_;
  Housekeeping housekeeping_;
  CheckpointQueue checkpoints_;
  ScanLimiter scan_limiter_;
  std::atomic<std::int64_t> journal_bytes_{0};
  ShardTimers deadlines_;
  std::optional<DirectoryWatch> watch_;  // only the directory's first shard has one
  LogPlacement placement_;
  // As of the last scan of the logs:
  bool is_full_ = false;
  std::uint64_t times_full_ = 0;
  std::size_t failed_logs_ = 0;
  std::uint64_t failure_events_ = 0;  // of the whole store
};

}  // namespace oncelog
