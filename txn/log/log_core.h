// A log as its shard sees it: everything behind `Log`. Split by path, each in a log_*.cc.
//
//   append: validate, place, check, enqueue, apply | write, index, publish, sync, acknowledge
//
// INVARIANTS
//   I2, I3  see Watermarks and ReadView.
//   I4  an index entry's position is the start of a batch below the written end.
//   I7  after the first failed write or sync nothing is acknowledged until the log is loaded anew.
// STATES
//   kOpen -> kReloading (truncate, disk full) -> kOpen | kFull | kFailed
//   kOpen -> kClosing -> kClosed;  any -> kFailed (on_writer_failed) -> kClosed
// THREADS  members marked "any thread"; all else the shard's driver.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/log.h"

#include "index/leader_epoch_cache.h"
#include "index/producer_state.h"
#include "recovery/plan/recover.h"
#include "storage/writer/segment_writer.h"
#include "txn/append/ack_queue.h"
#include "txn/append/append_path.h"
#include "txn/append/append_placer.h"
#include "txn/checkpoint/log_checkpoints.h"
#include "txn/log/log_destination.h"
#include "txn/log/log_gauges.h"
#include "txn/maintenance/log_scrub.h"
#include "txn/maintenance/log_upkeep.h"
#include "txn/read/log_reader.h"
#include "txn/segment/read_view.h"
#include "txn/state/log_environment.h"
#include "txn/state/log_metadata.h"

namespace oncelog {

class LogCore final : public SegmentWriter::Owner, public std::enable_shared_from_this<LogCore> {
 public:
  LogCore(const LogEnvironment& env, TopicPartition name, std::string directory,
          const LogOptions& options);

  // ---- any thread
  const TopicPartition& name() const { return metadata_.name(); }
  const std::string& directory() const { return metadata_.directory(); }
  Shard& shard() const { return *env_.shard; }
  const ReadView& view() const { return view_; }
  LogOptions options() const { return metadata_.copy_options(); }
  LeaderEpochCache epochs() const { return metadata_.copy_epochs(); }
  const RecoveryReport& report() const { return metadata_.report(); }
  std::string topic_id() const { return metadata_.topic_id(); }
  Result<ValidatedAppend> validate(Buffer bytes, const AppendOptions& append) const;
  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer) const {
    return reader_.fetch(request, buffer);
  }
  Result<TimestampOffset> offset_for_timestamp(TimestampMs timestamp, Isolation isolation) const {
    return reader_.offset_for_timestamp(timestamp, isolation);
  }

  Status close_and_wait();  ///< returns after the last callback that was queued until then
  bool has_failed() const { return has_failed_; }  ///< takes nothing until it is opened again
  bool is_closed() const { return ended_; }        ///< or abandoned, with nothing left to do for it
  bool closed_clean() const { return closed_clean_; }  ///< REQUIRES: is_closed().

  // ---- driver
  /// Takes over what recovery loaded and opens the active file for writing. I/O errors. A log that
  /// is loaded anew stays kReloading until its sidecar is on the disk. First by whoever opens it.
  Status install(LoadedLog loaded);
  void append(AppendOp& op);  ///< keeps a pointer to it until it is answered
  void when(Offset offset, Isolation isolation, Done ready);
  Result<Offset> set_high_watermark(Offset offset);
  void assign_leader_epoch(LeaderEpoch epoch, Done done);
  void delete_records(Offset offset, std::function<void(Result<Offset>)> done);
  void truncate(Offset offset, bool fully, Done done);
  void roll(std::function<void(Result<Offset>)> done);
  void flush(Done done);
  Result<VerificationToken> start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                               Sequence sequence, int transaction_version);
  Result<std::size_t> expire_producers();
  void apply_retention(std::function<void(Result<std::size_t>)> done) {
    upkeep_.apply_retention(std::move(done));
  }
  void compact(const std::shared_ptr<CompactionRun>& run, const CompactionStepDone& done) {
    upkeep_.compact(run, done);
  }
  double compaction_wanted() const { return upkeep_.compaction_wanted(); }
  LogGauges gauges() const;
  std::vector<SealedSegment> sealed_segments() const;
  /// Rewrites a sealed segment's indexes. kBusy if it is gone or the log is being changed.
  void save_indexes(const SealedSegment& sealed, std::shared_ptr<SegmentIndexes> indexes,
                    Done done);
  bool is_in(const DataDir& root) const { return env_.root == &root; }
  /// The data directory became full, or has space again.
  void on_space_changed();
  /// The data directory failed: takes the log offline. No effect during a reload, so call again.
  void fail(const Error& why);
  /// Reloads the log from another directory. Appends wait; readers continue with the old files.
  void hand_over(const LogDestination& move, const Done& done);
  Result<LogState> state();
  std::vector<OngoingTxn> undecided_txns() const;  ///< readers cannot see their markers yet
  const ProducerState& producers() const { return producers_; }
  void set_options(const LogOptions& options, Done done);
  void require_verification();  ///< from now on: the store has a transaction coordinator
  void close(Done done);
  void abandon(const Error& why);  ///< the store goes away or the log is deleted: write nothing
  /// Calls `then` once nothing of an abandoned log is in flight.
  void when_abandoned(std::function<void()> then) { when_idle(std::move(then)); }
  /// W as the sidecar on the disk has it.
  void set_recorded_unsynced_bytes(std::int64_t bytes) { unsynced_bytes_recorded_ = bytes; }
  void tick();                   ///< flush.ms, idle checkpoint, sidecar, high watermark
  Sidecar make_sidecar() const;  ///< as of now. REQUIRES: nothing queued or in flight.

  void on_writes_done(std::size_t count) override;
  void on_progress() override;
  void on_roll_needed(Offset base) override;
  void on_writer_failed(const Error& error) override;

 private:
  friend class LogUpkeep;
  enum class State : std::uint8_t { kOpen, kReloading, kFull, kClosing, kClosed, kFailed };
  // log_core.cc
  Status check_open() const;
  void publish();
  Offset data_end() const;
  Marks current_marks() const;
  void update_high_watermark();
  void when_idle(std::function<void()> then);
  void check_idle();
  bool idle() const;
  void resume();
  void run_deferred();
  void refuse_waiting(const Error& why);
  SegmentWriter::Options writer_options() const;
  // log_append.cc
  void accept(AppendOp& op);
  Result<std::int64_t> place_offsets(AppendOp& op) const;
  void answer_duplicate(AppendOp& op, const DuplicateBatch& duplicate);
  void roll_for(const AppendOp& op, std::int64_t bytes);
  void add_epochs(const AppendOp& op);
  void store_accepted(AppendOp& op, std::int64_t bytes, const ProducerUpdate& update);
  bool must_be_listed(Offset base) const;
  void start_segment(Offset base);
  void finish_roll(Result<std::shared_ptr<File>> file);
  void enter_segment(Result<std::shared_ptr<File>> file);
  void cut_and_reload(Offset offset, bool fully, const Done& done);
  void reload(std::function<Result<LoadedLog>()> load, Offset log_end, const Done& done);
  void finish_reload(Result<LoadedLog> loaded, Offset log_end, const Done& done);
  void end_reload(const Status& status, const Done& done);
  void recover_from_full();
  void raise_log_start(Offset start);
  void defer(std::function<void()> call);
  // log_close.cc
  void write_final_files(const Done& done);
  void finish_close(const Status& status, const Done& done);
  void end_close(const Status& status, const Done& done);
  // log_place.cc, log_insight.cc
  struct NextPlace {
    DataDir* root = nullptr;
    std::string path;
    bool is_taken = false;
  };
  bool refuse_on_full_disk(AppendOp& op) const;
  void write_markers(IoRequest request, const Shard::IoDone& done);
  void hand_over_idle(const LogDestination& move, const Done& done);
  void arrive();
  FinalFiles final_files();
  // log_timers.cc
  void save_sidecar(Done done);
  void fill_producers(Sidecar& sidecar) const;

  LogEnvironment env_;  // constant, but for `root`, which only the driver uses
  LogMetadata metadata_;
  ReadView view_;
  LogReader reader_;
  std::shared_ptr<NextPlace> next_place_;
  State state_ = State::kClosed;
  Error failure_;
  std::uint64_t generation_ = 0;
  Offset readable_end_ = kUnlimited;  // lower while files are cut: nothing above is read
  std::shared_ptr<const SegmentList> list_;
  std::unique_ptr<SegmentWriter> writer_;
  ProducerState producers_;
  AppendPlacer placer_;
  std::shared_ptr<SegmentIndexes> accept_indexes_;  // of the segment that accepted batches go to
  RingQueue<RolledSegment> rolled_to_;
  RingQueue<AppendOp*> unwritten_;  // accepted, in order
  std::size_t unwritten_data_ = 0;  // of these: not a coordinator's
  AckQueue acks_{0};
  RingQueue<AppendOp*> waiting_;  // blocked callers, in order
  std::vector<std::function<void()>> idle_waiters_;
  std::vector<std::function<void()>> deferred_;  // what came while reloading
  std::int64_t deferred_bytes_ = 0;              // of the appends among them
  std::function<void()> unfinished_cut_;         // begun, and stopped by a full disk: goes first
  bool closing_ = false;                         // from the first `close` to its answer
  std::vector<Done> closers_;                    // the others that wait for that answer
  bool files_given_up_ = false;                  // readers may not start any more
  std::atomic<bool> ended_{false};               // see is_closed
  std::atomic<bool> has_failed_{false};
  Offset log_start_ = 0;
  Offset high_watermark_ = 0;
  bool embedder_moves_ = false;
  bool read_only_ = false;
  bool loaded_once_ = false;
  bool closed_clean_ = false;
  LogCheckpoints checkpoints_;
  LogUpkeep upkeep_;
  std::int64_t bytes_since_sidecar_ = 0;
  std::int64_t last_append_ns_ = 0;
  std::int64_t last_flush_ns_ = 0;
  std::int64_t last_high_watermark_save_ns_ = 0;
  bool sidecar_stale_ = false;
  std::int64_t unsynced_bytes_recorded_ = kUnsyncedUnlimited;  // W in the sidecar
  Offset sidecar_offset_ = 0;                                  // where the newest one ends
};

}  // namespace oncelog
