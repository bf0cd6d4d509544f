// Runs the commit pipeline and the journal of one shard. A journal that was left by a crash is
// synced and released before a new one starts.
//
// INVARIANTS  All journal I/O is counted in `pending_`, and none starts after `stop` has returned.
// THREADS  `start` runs before the shard is driven and `tick` on its driver, which owns all fields.
// The other functions block, and may be called from any thread outside a callback.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/store.h"

#include "storage/journal/journal_writer.h"
#include "storage/writer/commit_pipeline.h"
#include "txn/datadir/data_dir.h"
#include "txn/shard/maintenance_queue.h"
#include "txn/shard/shard.h"
#include "txn/store/event_sink.h"

namespace oncelog {

/// The least room for tails in a data directory's reserve. Acknowledged batches that are only in
/// memory must fit in their segments on a full disk too.
std::int64_t tail_reserve_bytes(const StoreOptions& options, const Io& io);

class DirectoryJournal {
 public:
  /// Borrows all arguments.
  DirectoryJournal(DataDir& data_dir, JournalNumber number, Shard& shard, const EventSink& events);
  DirectoryJournal(const DirectoryJournal&) = delete;
  DirectoryJournal& operator=(const DirectoryJournal&) = delete;
  ~DirectoryJournal() = default;

  void start(const StoreOptions& options, SharedSync& shared_sync, MaintenanceQueue& maintenance);
  void tick();
  CommitPipeline& pipeline() { return pipeline_; }
  /// Constant after `start`; null if every log syncs its own segment.
  JournalWriter* writer() const { return writer_.get(); }

  /// Restores a closed log's entries to its segments and voids them, so that it can be recovered.
  Status restore_entries(const TopicPartition& name);
  /// Voids the entries of a log that is stored in another data directory. It keeps its topic id, so
  /// a replay would apply them if the log moved back.
  Status void_entries(const TopicPartition& name);
  /// See `JournalWriter::set_being_deleted`.
  Status set_being_deleted(const TopicPartition& name, bool is_being_deleted);
  /// Releases the entries of a log. REQUIRES: the log has been durably deleted.
  Status forget(const TopicPartition& name);

  /// Call before creating a log. A replay would write the entries of a deleted log of that name to
  /// the new one, or report them as lost.
  Status void_deleted(const TopicPartition& name);
  /// Removes the journal unless a failed log needs it. REQUIRES: all logs are closed.
  Status close();
  /// Waits for queued and running journal I/O. REQUIRES: all logs are closed or abandoned.
  void stop();

 private:
  enum class State : std::uint8_t { kRunning, kStopping, kStopped };
  JournalWriter::Driver make_driver(std::size_t shards);
  /// With `maintenance`, the work runs on its writeback executor.
  JournalWriter::Background background(MaintenanceQueue* maintenance = nullptr);
  void submit(IoRequest request, Shard::IoDone done);
  void schedule_round(CommitPipeline::Start start);
  void report_many_syncs() const;
  void finish_operation();
  void release_replayed_journal();
  void on_replayed_journal_released(const Status& released);
  void report_failure(const Error& error) const;
  void report_disabled(const std::string& until, const std::string& cause) const;
  /// Runs `step` on the shard once no log is being restored, and waits for its result.
  Status run_after_restore(const std::function<void(const std::function<void(Status)>&)>& step);
  void run_waiting_steps();

  DataDir& data_dir_;
  const JournalNumber number_;
  Shard& shard_;
  const EventSink& events_;
  CommitPipeline pipeline_;
  std::unique_ptr<JournalWriter> writer_;
  State state_ = State::kRunning;
  std::size_t pending_ = 0;
  std::function<void()> on_stopped_;
  std::optional<std::int64_t> retry_at_ns_;
  bool has_reported_logs_ = false;
  // Restoring one closed log can write to the others, and needs the frames that they hold.
  bool is_restoring_ = false;
  std::deque<std::function<void()>> waiting_steps_;
};

}  // namespace oncelog
