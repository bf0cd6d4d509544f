// Admits appends to a log and follows them until they are written.
//
// INVARIANTS
//   I4  an index entry's position is the start of a batch below the staged end.
//   I7  after a failed write or sync nothing is acknowledged until the log is reloaded.
//   A leader epoch has one history: an offset that a follower may have fetched in it is never
//   assigned to another batch.
// THREADS  the shard's driver; `note_refusal` and `refused` from any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_state.h"
#include "storage/writer/segment_writer.h"
#include "txn/log/append/append_op.h"
#include "txn/log/append/duplicate_checker.h"
#include "txn/log/append/leadership.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/append/refused_sequences.h"
#include "txn/log/append/segment_roller.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class Appender final : public SegmentWriter::Owner {
 public:
  Appender(const LogContext& log, DerivedFileWriter& derived_files, SidecarBuilder& sidecar,
           LogWriter& writer, SegmentRoller& roller, const LogReader& reader,
           std::function<void(bool is_early)> on_tail_requested);

  /// Continues at the end of a recovered log. REQUIRES: the segment set is loaded.
  void load(SegmentWriter::End end, ProducerState producers);
  /// Call when the log's options change, or the disk becomes full or has space again.
  void update_writer_options() { writer_.segment_writer().set_options(writer_options()); }

  /// Call before `op` fails with `error`, so that its producer's later batches cannot overtake it.
  void note_refusal(const AppendOp& op, const Error& error);
  /// Notes the refusal, and completes `op`.
  void refuse(AppendOp& op, Error error);
  RefusedSequences& refused() { return refused_; }
  Status check_space(const AppendOp& op) const;
  /// Whether `op` may join a queue that holds `queued` bytes.
  Status check_room(const AppendOp& op, std::int64_t queued) const;
  /// The leader epochs once `op` is stored, ignoring its batches with an epoch below `epoch_min`.
  LeaderEpochCache epochs_after(const AppendOp& op, LeaderEpoch epoch_min) const;
  /// Keeps a pointer to `op` until it completes. This and the next two REQUIRE that the gate has
  /// admitted them.
  void append(AppendOp& op);
  void assign_leader_epoch(LeaderEpoch epoch, Done done);
  void resign_leadership(const Done& done);
  /// The part of a resignation that needs no writer.
  void stop_leading();
  /// Batches that were fetched with Isolation::kUnsynced are being discarded.
  void on_exposed_discarded();
  /// Adds a long poll that fails if the log has resigned, or does so later.
  void when_leading(LongPoll poll);
  /// Adds a long poll that fails unless the log remains the leader that it was in `epoch`.
  void when_replicated(LongPoll poll, LeaderEpoch epoch);
  const Leadership& leadership() const { return leadership_; }
  std::int64_t last_append_ns() const { return last_append_ns_; }

  bool has_waiting() const { return !waiting_.empty(); }
  /// Accepts blocked appends while the queue has room.
  void resume();
  void fail_waiting(const Error& why);
  /// Stops the writer as if a write had failed with `why`.
  void stop(const Error& why);

  void on_writes_done(bool staged) override;
  void on_progress() override;
  void prefetch_indexing(int step) const override;
  void prefetch_progress() const override;
  void on_roll_needed(Offset base) override { roller_.on_roll_needed(base); }
  std::shared_ptr<TailFile> on_roll_staged(Offset base) override {
    return roller_.on_roll_staged(base);
  }
  void write_behind(std::function<Status()> write, Done done) override {
    tasks_.run_retrying(std::move(write), std::move(done), &env_.maintenance->tail_executor());
  }
  void on_tail_requested(bool is_early) override { on_tail_requested_(is_early); }
  void on_writer_failed(const Error& error) override;

 private:
  SegmentWriter::Options writer_options() const;
  Error resigned_error() const;
  Result<std::int64_t> assign_offsets(AppendOp& op) const;
  std::int64_t queue_memory_bytes() const;
  bool is_queue_full(std::int64_t queued) const;
  std::int64_t next_tick_ns() const;
  void admit(AppendOp& op);
  bool passes_condition(AppendOp& op);
  void accept(AppendOp& op);
  void add_epochs(const AppendOp& op);
  void store_accepted(AppendOp& op, std::int64_t bytes);
  Status check_overtaking(const AppendOp& op);
  void check_and_store(AppendOp& op, std::int64_t bytes);
  void write_markers(IoRequest request, const Shard::IoDone& done, Reserve::Demand demand);

  // A plain append uses the members up to the start of `refused_`.
  const HotState& hot_;
  const LogEnvironment& env_;
  const SegmentSet& segments_;
  DerivedFileWriter& derived_files_;
  SidecarBuilder& sidecar_;
  LogWriter& writer_;
  SegmentRoller& roller_;
  std::size_t unwritten_data_ = 0;  // accepted appends that are not a coordinator's
  AppendQueue waiting_;             // blocked callers, in order
  std::int64_t last_append_ns_ = 0;
  Leadership leadership_;
  RefusedSequences refused_{*env_.clock};

  LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  LogGate& gate_;
  const std::function<void(bool)> on_tail_requested_;
  DuplicateChecker duplicates_;
};

}  // namespace oncelog
