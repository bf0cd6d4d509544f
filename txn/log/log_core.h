// The internal implementation of a Log. Owns the parts of the log, routes calls to them, and
// coordinates the operations that involve all of them: load, option changes and close.
//
// Each part holds references only to parts declared before it. It reaches a later part, or LogCore
// itself, through a callback that the constructor passes to it.
//
// Whoever calls a LogCore must keep its store alive. Destroying one is always safe, because it
// shares ownership of the store's `Io` and segment cache.
//
// THREADS  the shard's driver, except where marked.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/log_options.h"
#include "oncelog/log_state.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/producer_state.h"
#include "index/sidecar.h"
#include "recovery/plan/recover.h"
#include "storage/base/cache_line.h"
#include "txn/log/append/append_condition.h"
#include "txn/log/append/append_op.h"
#include "txn/log/append/append_preparer.h"
#include "txn/log/append/appender.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/append/segment_roller.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/final_files.h"
#include "txn/log/checkpoint/settings_writer.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/close_group.h"
#include "txn/log/log_destination.h"
#include "txn/log/log_gauges.h"
#include "txn/log/log_reloader.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/maintenance/compactor.h"
#include "txn/log/maintenance/file_reaper.h"
#include "txn/log/maintenance/log_scrub.h"
#include "txn/log/maintenance/log_shrinker.h"
#include "txn/log/maintenance/retention.h"
#include "txn/log/maintenance/segment_swapper.h"
#include "txn/log/options_editor.h"
#include "txn/log/read/log_reader.h"
#include "txn/log/read/resident_file.h"
#include "txn/log/reload_watchers.h"
#include "txn/log/remote/manifest_copy.h"
#include "txn/log/remote/tiered_reader.h"
#include "txn/log/segment/read_view.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/hot_state.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"
#include "txn/log/state/log_timer.h"
#include "txn/log/state/recovery_options.h"

namespace oncelog {

/// A place between two batches.
struct LogPosition {
  Offset segment_base = 0;
  std::int64_t bytes = 0;  ///< in that segment
  Offset offset = 0;
};

class LogCore final : public std::enable_shared_from_this<LogCore> {
 public:
  LogCore(LogEnvironment env, TopicPartition name, std::string directory,
          const LogOptions& options);

  // ---- any thread
  const TopicPartition& name() const { return metadata_.name(); }
  const std::string& directory() const { return metadata_.directory(); }
  /// Sends calls to the log's shard. Use it for the functions that only the driver may call.
  ShardRoute& route() const { return route_; }
  Shard& shard() const { return route_.shard(); }
  const ReadView& view() const { return segments_.view(); }
  LogOptions options() const { return metadata_.copy_options(); }
  /// The leader epochs of the local segments. `tiers().epochs()` includes the remote ones.
  LeaderEpochCache epochs() const { return metadata_.copy_epochs(); }
  const RecoveryReport& report() const { return metadata_.report(); }
  std::string topic_id() const { return metadata_.topic_id(); }
  /// Counts the reloads, in which appends that were not durable can be lost.
  std::uint64_t loads() const { return loads_; }
  std::uint64_t recoveries() const { return reloader_.recoveries(); }
  ReloadWatchers& reload_watchers() { return reload_watchers_; }
  CompactionFollowers& compaction_followers() { return compactor_.followers(); }
  WaitId next_wait_id() { return ++last_wait_id_; }
  /// kNoDeadline if `timeout_ms` is negative or too large.
  std::int64_t deadline_after(std::int64_t timeout_ms) const;
  /// Whether a long poll for `offset` would be ready at once.
  bool is_readable(Offset offset, Isolation isolation) const;
  /// For a log of an internal topic: the partition count that its coordinator uses.
  void set_internal_partitions(std::int32_t count) { internal_partitions_ = count; }
  LogShrinker& shrinker() { return shrinker_; }
  const LogShrinker& shrinker() const { return shrinker_; }
  SettingsWriter& settings() { return settings_; }
  DamageMonitor& damage() { return damage_; }
  const TieredReader& tiers() const { return tiers_; }
  /// Moving the log changes its data directory, so call this only on the log's shard.
  const DataDir& data_dir() const { return *env_.data_dir; }
  DataDir& data_dir() { return *env_.data_dir; }
  RemoteServices& remote_services() const { return *env_.remote; }
  ManifestCopy& manifest_copy() { return copy_; }
  const ManifestCopy& manifest_copy() const { return copy_; }
  void notify(StoreEvent::Kind kind, std::string message) const {
    env_.notify(kind, name(), std::move(message));
  }
  /// Starts loading what `validate` and a post to the log's shard use.
  [[gnu::always_inline]] void prefetch_for_caller() const {
    prefetch_lines<3>(&hot_);
    prefetch_lines<1>(&route_);
    prefetch_lines<1>(reinterpret_cast<const std::byte*>(this) - 1);  // its reference counts
  }
  /// Moves `bytes` into `op`, and checks them under its options.
  Status validate(Buffer&& bytes, AppendOp& op);
  /// For an append that fails before it reaches `append`. See RefusedSequences.
  void note_refusal(const AppendOp& op, const Error& error) { appender_.note_refusal(op, error); }
  void note_refusal(const BatchHeader& header) { appender_.refused().add(header); }
  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer,
                          DiskAccess& access) const {
    return tiers_.fetch(request, buffer, access);
  }
  const LogReader& reader() const { return reader_; }
  Result<FetchPage> fetch_local(const FetchRequest& request, FetchBuffer& buffer) const {
    DiskAccess access;
    return reader_.fetch(request, buffer, access);
  }
  Result<FetchPage> fetch(const FetchRequest& request, FetchBuffer& buffer) const {
    DiskAccess access;
    return fetch(request, buffer, access);
  }
  Result<TimestampOffset> offset_for_timestamp(TimestampMs timestamp, Isolation isolation) const {
    return tiers_.offset_for_timestamp(timestamp, isolation);
  }
  /// Blocks until the gate admits a scrub or a backup.
  Result<Admission> wait_for_admission(LogOperation operation);
  /// Blocks to ask whether the log is neither closing nor offline.
  bool is_usable();
  /// Closes the log, and returns once the callbacks queued so far have run.
  Status close_and_wait();
  /// Closes the log without writing anything, and waits for its running I/O.
  Status abandon_and_wait(const std::string& reason);
  /// The log is offline until it is reopened.
  bool has_failed() const { return lifecycle_.has_failed(); }
  bool is_closed() const { return lifecycle_.has_ended(); }  ///< or abandoned
  bool closed_clean() const { return closed_clean_; }        ///< false until a close has ended

  // ---- opening; the first call may come from any thread
  /// Takes the recovered state and opens the active segment. An I/O error changes nothing.
  Status install(LoadedLog loaded);
  void set_recorded_unsynced_bytes(std::int64_t bytes) { sidecar_.set_unsynced_bytes_max(bytes); }
  /// Records that the log was loaded after a clean shutdown, so its derived files are current and
  /// durable.
  void set_loaded_clean();
  DerivedFileWriter::Checkpoint make_checkpoint() const {
    return checkpoint_scheduler_.make_checkpoint();
  }
  Status save_sidecar_at_open(const DerivedFileWriter::WriteChange& write) {
    return checkpoint_scheduler_.save_sidecar_at_open(write);
  }

  // ---- appends and replication
  /// Starts loading what `append` uses, in the steps of a Prefetcher.
  void prefetch(const AppendOp& op, int step);
  void append(AppendOp& op) {
    hot_.is_clear() && !preparer_.wants(op) ? appender_.append(op) : preparer_.add(op);
  }
  void flush(Done done) { writer_.flush(std::move(done), FlushKind::kSegments); }
  /// As `flush`, but the journal suffices.
  void make_durable(Done done) { writer_.flush(std::move(done), FlushKind::kDurable); }
  /// The end of the accepted batches. Its segment may not have been created yet.
  LogPosition accepted_position() const;
  /// Returns the writer if the log is open and `SegmentWriter::stage_queued` succeeds, or else
  /// null.
  SegmentWriter* stage_appends();
  /// Whether a record of at most `bytes` that is appended now is accepted and joins the journal's
  /// next frame, after other logs' entries of `others_bytes`.
  bool can_stage(std::int64_t bytes, std::int64_t others_bytes);
  Offset accepted_end() const { return writer_.ends().accepted_end(); }
  /// Whether an append would have to wait for earlier ones, or for a reload, to get its offsets.
  bool has_unplaced_appends() const {
    return !hot_.is_clear() || !preparer_.is_idle() || appender_.has_waiting();
  }
  // See append_condition.h.
  bool meets_condition(Offset expected) const {
    return oncelog::meets_condition(writer_, expected);
  }
  void explain_unmet_condition(Offset expected, std::function<void(Error)> refuse) {
    oncelog::explain_unmet_condition(writer_, metadata_, expected, std::move(refuse));
  }
  void follow_journal() {
    segments_.withhold_unsynced();
    writer_.segment_writer().follow_journal();
  }
  void roll(std::function<void(Result<Offset>)> done) { roller_.roll(std::move(done)); }
  void when(LongPoll poll) { writer_.when(std::move(poll)); }
  void when_leading(LongPoll poll) { appender_.when_leading(std::move(poll)); }
  void cancel_waits(WaitId first, WaitId last) { writer_.polls().cancel(first, last); }
  Result<Offset> set_high_watermark(Offset offset) {
    timer_.wake_by(checkpoint_scheduler_.high_watermark_due_ns());
    return writer_.set_high_watermark(offset);
  }
  /// True with Visibility::kEmbedder, or after a call of `set_high_watermark`.
  bool embedder_sets_high_watermark() const { return segments_.embedder_sets_high_watermark(); }
  void assign_leader_epoch(LeaderEpoch epoch, Done done);
  void resign_leadership(const Done& done);
  void when_replicated(LongPoll poll, LeaderEpoch epoch);
  /// For `caller`, see `LogGate::enter`.
  void truncate(const TruncationTarget& target, Done done, const std::stop_token& caller = {}) {
    tasks_.start(reloader_.truncate(target, caller), std::move(done));
  }
  /// The epoch in which the log may write to its bucket; none on a follower.
  std::optional<LeaderEpoch> leading_epoch() const;
  /// As `LogLifecycle::check_writable`, and kBusy during a reload.
  Status check_writable_now() const;

  // ---- producers
  const ProducerState& producers() const { return writer_.producers(); }
  /// False until a reload has ended. Meanwhile `producers` may include appends that failed.
  bool has_current_producers() const { return lifecycle_.is_open(); }
  /// The transactions whose markers readers cannot see yet.
  std::vector<OngoingTxn> undecided_txns() const;
  Result<VerificationToken> start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                               Sequence sequence, int transaction_version);
  /// Called if the store has a transaction coordinator. The opening thread may call it too.
  void require_verification();
  void expire_producers(std::function<void(Result<std::size_t>)> done) {
    tasks_.start(expire_when_open(), std::move(done));
  }
  /// Visits one bucket of the table per message, so that appends are not delayed.
  void expire_producers_from(std::size_t bucket);

  // ---- maintenance
  LogGate& gate() { return gate_; }
  BackgroundTasks& background() { return background_; }
  /// Starts the periodic work, once the log is open.
  void start_timer() { timer_.wake(); }
  void delete_records(Offset offset, std::function<void(Result<Offset>)> done,
                      const std::stop_token& caller = {}) {
    tasks_.start(retention_.delete_records(offset, caller), std::move(done));
  }
  void apply_retention(Retention::SegmentsDone done) {
    tasks_.start(retention_.apply_retention(), std::move(done));
  }
  void catch_up_on_retention(bool applies_limits, const Retention::SegmentsDone& done) {
    tasks_.start(retention_.catch_up(applies_limits), done);
  }
  void save_snapshot(Offset offset, std::vector<std::byte> bytes,
                     std::shared_ptr<const SegmentList> source, const std::stop_token& caller,
                     Done done) {
    tasks_.start(retention_.save_snapshot(offset, std::move(bytes), std::move(source), caller),
                 std::move(done));
  }
  const Retention& retention() const { return retention_; }
  void compact(const CompactionRequest& request, const CompactionDone& done);
  double compaction_wanted() const { return compactor_.compaction_wanted(); }
  /// Removes the files of deleted segments without their delay.
  void remove_deleted_files(Done done) { reaper_.remove_now(std::move(done)); }
  std::vector<ScrubbedSegment> segments_to_scrub() const;
  /// Whether the log has the segment, and no truncation, deletion or compaction is changing it.
  bool is_settled(const ScrubbedSegment& scrubbed) const;
  /// Rewrites a sealed segment's indexes. kBusy if the segment was removed or the log is being
  /// changed.
  void save_indexes(const ScrubbedSegment& sealed, std::shared_ptr<SegmentIndexes> indexes,
                    Done done) {
    tasks_.start(repair_indexes(sealed, std::move(indexes)), std::move(done));
  }
  void change_settings(const SettingsChange& change, Done done) {
    tasks_.start(reconfigure(change), std::move(done));
  }
  /// The producers are not sorted.
  Result<LogState> state(const LogStateParts& parts) const;
  LogGauges gauges() const;
  std::int64_t state_bytes() const { return is_closed() ? 0 : writer_.state_bytes(); }

  // ---- the data directory
  /// Records the high watermark for the data directory's next checkpoint. Does nothing during a
  /// reload, which sets that entry itself.
  void record_high_watermark() {
    if (lifecycle_.is_open() && !lifecycle_.read_only())
      checkpoint_scheduler_.record_high_watermark();
  }
  /// Null unless the log can start a periodic save now.
  CheckpointScheduler* checkpoints() {
    return lifecycle_.is_open() && !lifecycle_.read_only() ? &checkpoint_scheduler_ : nullptr;
  }
  /// The data directory became full, or has space again.
  void on_space_changed();
  /// The data directory failed: takes the log offline. No effect during a reload, so call again.
  void fail(const Error& why);
  /// Reloads the log from another directory. Appends wait; readers continue with the old files.
  void move_to(const LogDestination& move, const Done& done);

  // ---- closing
  void close(Done done, const std::shared_ptr<CloseGroup>& group);
  /// Closes the log without writing anything, because it is deleted or the store is destroyed.
  void abandon(const Error& why);

 private:
  LogContext context() {
    return {hot_, env_, metadata_, lifecycle_, tasks_, segments_, gate_, damage_, background_};
  }
  FinalFiles final_files() { return checkpoint_scheduler_.final_files(retention_.left_deleted()); }
  /// Returns the next deadline.
  std::int64_t tick();
  std::int64_t repeat_failed_saves();
  void on_copy_changed();
  Status check_tiering(const LogOptions& options) const;
  std::size_t expire(std::optional<std::size_t> bucket);
  Task<Result<std::size_t>> expire_when_open();
  Task<Status> reconfigure(SettingsChange change);
  Task<Status> store_settings(const LogSettings& settings, const LogOptions& options);
  bool has_unsaved_settings() const;
  Task<Status> save_settings_again();
  bool lowers_durability(const LogOptions& options) const;
  LogOptions with_replica_modes(LogOptions options) const;
  void apply_options(const LogOptions& options);
  Task<Status> repair_indexes(ScrubbedSegment sealed, std::shared_ptr<SegmentIndexes> indexes);
  Task<Signal> run_close(Done done, std::shared_ptr<CloseGroup> group);
  Task<Status> sync_for_close(std::shared_ptr<CloseGroup> group);
  Task<Status> write_final_files();
  void release_files();

  // Destroyed last: the segments leave the cache and close their files, perhaps after the store's
  // destructor.
  const std::shared_ptr<Io> io_;
  const std::shared_ptr<SegmentCache> cache_;
  mutable ShardRoute route_;
  HotState hot_;
  // A part that appends use starts a cache line, and has the members that they use first.
  // bench/append_counts.sh counts the lines.
  alignas(kCacheLineBytes)
      LogEnvironment env_;  // constant except for the placement, which only the driver uses
  alignas(kCacheLineBytes) SegmentSet segments_;
  LogMetadata metadata_;
  LogLifecycle lifecycle_;
  LogTimer timer_;
  LogTasks tasks_;
  LogGate gate_;
  BackgroundTasks background_;
  DamageMonitor damage_;
  LogReader reader_;
  [[no_unique_address]] DerivedFileWriter derived_files_;  // shares its last cache line
  SidecarBuilder sidecar_;
  SettingsWriter settings_;
  alignas(kCacheLineBytes) LogWriter writer_;
  alignas(kCacheLineBytes) SegmentRoller roller_;
  alignas(kCacheLineBytes) Appender appender_;
  alignas(kCacheLineBytes) AppendPreparer preparer_;
  CheckpointScheduler checkpoint_scheduler_;
  ManifestCopy copy_;
  TieredReader tiers_;
  FileReaper reaper_;
  Retention retention_;
  SegmentSwapper swapper_;
  Compactor compactor_;
  LogShrinker shrinker_;
  LogReloader reloader_;
  ReloadWatchers reload_watchers_;
  std::atomic<std::uint64_t> loads_{0};
  std::atomic<WaitId> last_wait_id_{0};
  std::atomic<std::int32_t> internal_partitions_{0};  // 0 until a coordinator loads the log
  bool loaded_clean_ = false;
  bool closed_clean_ = false;
};

}  // namespace oncelog
