// Truncation, recovery in place and moves.
#include "txn/log/log_reloader.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/log_options.h"

#include "recovery/plan/summary_check.h"
#include "storage/base/assert.h"
#include "storage/io/shortage.h"
#include "txn/log/append/log_journal.h"
#include "txn/log/segment/segment_files.h"
#include "txn/log/state/recovery_options.h"

namespace oncelog {
namespace {

constexpr std::int64_t kReloadRetryNs = 500'000'000;

RecoverOptions reload_options_of(const LogOptions& options, TimestampMs now_ms) {
  RecoverOptions recover = recover_options_of(options);
  recover.now_ms = now_ms;
  recover.purpose = LoadPurpose::kReload;
  recover.on_damage = OnDamage::kFail;
  return recover;
}

Result<LoadedLog> recover_log(FileSystem& files, const std::string& directory,
                              const CheckpointedState& checkpointed, const RecoverOptions& options,
                              const std::vector<SidecarSegment>& summaries) {
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analyse(files, directory, checkpointed, options));
  ONCELOG_TRY(check_unsaved_summaries(*plan, summaries));
  return apply(files, std::move(plan));
}

/// The summaries of the segments that have no batch at or after `end`.
std::vector<SidecarSegment> summaries_below(Offset end, const SegmentSet& segments) {
  std::vector<SidecarSegment> summaries;
  for (const std::shared_ptr<LogSegment>& segment : segments.all()) {
    const SidecarSegment summary = segment->summary();
    if (end_offset_of(summary) <= end) summaries.push_back(summary);
  }
  return summaries;
}

/// Returns the segment list for readers during a truncation: the segments that start below
/// `offset`, or one empty segment if there are none.
std::shared_ptr<SegmentList> list_below(Offset offset, const SegmentList& all, SegmentCache& cache,
                                        const std::string& directory) {
  auto list = std::make_shared<SegmentList>(all);
  std::vector<std::shared_ptr<LogSegment>>& segments = list->segments;
  while (!segments.empty() && segments.back()->base_offset() >= offset)
    segments.pop_back();
  if (!segments.empty()) return list;
  SidecarSegment empty;
  empty.base_offset = offset;
  segments.push_back(
      std::make_shared<LogSegment>(cache, directory + '/' + file_stem(offset), empty, 0));
  return list;
}

/// On a full disk, the sidecar keeps the placeholders of the batches below `log_start`, which can
/// no longer be read.
void inherit_hashes(const RecentBatches& before, Offset log_start, RecentBatches& loaded) {
  for (const RecentBatch& batch : loaded.unhashed(0, log_start)) {
    const auto known =
        std::ranges::lower_bound(before.all(), batch.last_offset, {}, &RecentBatch::last_offset);
    if (known != before.all().end() && known->last_offset == batch.last_offset)
      loaded.replace_placeholder(batch, known->hash);
  }
}

}  // namespace

LogReloader::LogReloader(const LogContext& log, const Parts& parts, Install install)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      gate_(log.gate),
      segments_(log.segments),
      damage_(log.damage),
      derived_files_(parts.derived_files),
      writer_(parts.writer),
      appender_(parts.appender),
      preparer_(parts.preparer),
      checkpoint_scheduler_(parts.checkpoint_scheduler),
      copy_(parts.copy),
      install_(std::move(install)) {}

/// Returns once the log is idle and synced. Only synced batches are safe from a power loss while
/// the sidecar is being replaced.
Task<Status> LogReloader::pause() {
  for (;;) {
    ONCELOG_CO_TRY(lifecycle_.check_writable());
    lifecycle_.transition(LogPhase::kReloading);
    writer_.start_sync();
    co_await tasks_.until_idle();
    ONCELOG_CO_TRY(lifecycle_.check_open());
    if (!writer_.segment_writer().failed()) co_return Status();
    ONCELOG_CO_TRY(co_await recover_in_place());
  }
}

bool LogReloader::keeps_batches(const TruncationTarget& target) const {
  return target.kind == TruncationTarget::Kind::kSuffix &&
         target.offset >= writer_.ends().accepted_end();
}

Task<Status> LogReloader::truncate(TruncationTarget target, std::stop_token caller) {
  ONCELOG_CO_TRY(lifecycle_.check_writable());
  if (target.offset < 0) {
    co_return make_error(ErrorCode::kOffsetOutOfRange, "cannot truncate to a negative offset")
        .with_offset(target.offset);
  }
  if (!gate_.blocker(LogOperation::kRoleChange) &&
      keeps_batches(target)) {  // as after most elections
    gate_.cancel_for(LogOperation::kRoleChange, caller);
    co_return co_await truncate_epochs();
  }
  const Admission admission = co_await gate_.enter(LogOperation::kTruncation, caller);
  ONCELOG_CO_TRY(co_await pause());
  Status status;
  ReplayedJournal& replayed = env_.data_dir->replayed_journal();
  const bool is_needed = !caller.stop_requested() && !keeps_batches(target);
  if (caller.stop_requested()) {
    status = cancelled_error(metadata_.directory());
  } else if (!is_needed) {
    status = co_await truncate_epochs();
  } else if (replayed.holds(metadata_.name())) {  // a replay would undo the truncation
    status =
        co_await tasks_.on_executor([&] { return replayed.sync_and_release(metadata_.name()); });
  }
  ONCELOG_CO_TRY(lifecycle_.check_open());
  if (!is_needed || !status.ok()) {
    if (!writer_.segment_writer().failed())
      static_cast<void>(end_reload({}));  // no segment has changed
    co_return status;
  }
  unfinished_truncation_ = std::make_shared<Truncation>(request_for(target));
  co_return co_await complete_truncation();
}

/// A truncation at or past the log end removes only the epochs that have no batch.
Task<Status> LogReloader::truncate_epochs() {
  LeaderEpochCache epochs = metadata_.epochs();
  if (!epochs.truncate_from_end(writer_.ends().accepted_end()))
    co_return co_await completion(
        [&](const Done& done) { derived_files_.ensure_epochs_saved(done); });
  metadata_.set_epochs(epochs);
  preparer_.on_epochs_removed();
  co_return co_await completion(
      [&](const Done& done) { derived_files_.save_epochs(epochs, done); });
}

Truncation::Request LogReloader::request_for(const TruncationTarget& target) {
  Truncation::Request request;
  request.name = metadata_.name();
  request.directory = metadata_.directory();
  request.target = target;
  request.restarts = target.kind != TruncationTarget::Kind::kSuffix ||
                     target.offset < segments_.all().front()->base_offset();
  request.state = idle_state();
  request.stored_log_start =
      env_.data_dir->stored_log_start(metadata_.name(), segments_.local_start().offset);
  request.indexes = segments_.active()->pinned_indexes();
  request.unsaved_aborts = derived_files_.unsaved_aborts(request.state);
  request.epochs = metadata_.epochs();
  request.gaps = segments_.list()->gaps;
  request.high_watermark =
      request.restarts ? segments_.local_start().offset : segments_.high_watermark();
  request.options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  return request;
}

/// REQUIRES: no task is running.
Sidecar LogReloader::idle_state() {
  Sidecar state = checkpoint_scheduler_.make_sidecar();
  state.active.recovery_point = derived_files_.recovery_point();
  // A compaction swap is complete or has not changed a file, but the sidecar may anticipate it.
  state.sealed.clear();
  for (std::size_t i = 0; i + 1 < segments_.all().size(); ++i)
    state.sealed.push_back(segments_.all()[i]->summary());
  return state;
}

Task<Status> LogReloader::complete_truncation() {
  ONCELOG_ASSERT(lifecycle_.is(LogPhase::kReloading));
  const std::shared_ptr<Truncation> truncation = unfinished_truncation_;
  const Offset offset = truncation->offset();
  const Offset hidden = truncation->restarts() ? segments_.local_start().offset : offset;
  derived_files_.drop_seals();
  segments_.limit_reads(std::max(hidden, segments_.local_start().offset));
  hide_segments_from(hidden);
  const Status truncated = co_await truncate_files(*truncation);
  Result<LoadedLog> loaded = co_await load_after(
      truncated, [&] { return truncation->load(*env_.files, env_.data_dir->device()); });
  co_return end_reload(co_await install(std::move(loaded), offset));
}

/// The checkpoint writes and the file update are shared with other logs that wait for them. If the
/// log is abandoned during a wait, its files may belong to another log afterwards.
Task<Status> LogReloader::truncate_files(Truncation& truncation) {
  const auto write_checkpoints = [&](const Done& done) {
    derived_files_.write_offset_checkpoints(done);
  };
  ONCELOG_CO_TRY(co_await release_files());
  ONCELOG_CO_TRY(lifecycle_.check_open());
  if (truncation.kind() == TruncationTarget::Kind::kAll) {
    ONCELOG_CO_TRY(
        co_await completion([&](const Done& done) { copy_.reset(truncation.offset(), done); }));
    ONCELOG_CO_TRY(lifecycle_.check_open());
  }
  ONCELOG_CO_TRY(co_await tasks_.on_executor([&] { return truncation.plan(*env_.files); }));
  ONCELOG_CO_TRY(lifecycle_.check_open());

  if (truncation.has_table()) {
    ONCELOG_CO_TRY(
        co_await tasks_.on_executor([&] { return truncation.mark_for_table(*env_.files); }));
    ONCELOG_CO_TRY(lifecycle_.check_open());
  }
  if (truncation.has_unsaved_aborts()) {
    const auto aborts = [&] { return truncation.aborts_update(); };
    ONCELOG_CO_TRY(co_await completion([&](const Done& done) { tasks_.save(aborts, done); }));
    truncation.on_aborts_saved();
    ONCELOG_CO_TRY(lifecycle_.check_open());
  }
  truncation.prepare_checkpoints(*env_.data_dir);
  ONCELOG_CO_TRY(co_await completion(write_checkpoints));
  ONCELOG_CO_TRY(lifecycle_.check_open());

  const TailReaders readers = segments_.readers_from(truncation.offset());
  while (truncation.has_gap()) {
    ONCELOG_CO_TRY(
        co_await tasks_.on_executor([&] { return truncation.truncate_to_last_gap(*env_.files); }));
    ONCELOG_CO_TRY(lifecycle_.check_open());
  }
  const auto update = [&] { return truncation.file_update(readers); };
  ONCELOG_CO_TRY(co_await completion([&](const Done& done) { tasks_.save(update, done); }));
  ONCELOG_CO_TRY(lifecycle_.check_open());

  if (!truncation.finish_checkpoints(*env_.data_dir)) co_return Status();
  co_return co_await completion(write_checkpoints);
}

void LogReloader::tick() {
  const bool waits_for_resources =
      lifecycle_.is(LogPhase::kSuspended) && is_shortage(lifecycle_.failure());
  if (waits_for_resources && env_.clock->monotonic_ns() >= retry_at_ns_) lifecycle_.start_reload();
}

Task<Status> LogReloader::recover() {
  const Admission admission = co_await gate_.enter(LogOperation::kReload);
  // The operation that it waited for may have reloaded the log.
  if (!lifecycle_.is(LogPhase::kReloading)) co_return Status();
  co_await tasks_.until_idle();
  ONCELOG_CO_TRY(lifecycle_.check_open());
  co_return co_await recover_in_place();
}

/// The files have every batch below `end`.
RecoverOptions LogReloader::options_to_reload(Offset end) const {
  RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  options.known_open = writer_.producers().txns().open();
  options.complete_end = end;
  return options;
}

/// REQUIRES: the log is paused and idle.
Task<Status> LogReloader::recover_in_place() {
  // An interrupted truncation cannot be undone, because some files may already be truncated.
  if (unfinished_truncation_) co_return co_await complete_truncation();
  const Offset end = writer_.retained_end();
  is_recovering_ = true;
  segments_.limit_reads(end);
  hide_segments_from(end);
  CheckpointedState checkpointed;
  checkpointed.recovery_point = derived_files_.recovery_point();
  checkpointed.log_start =
      env_.data_dir->stored_log_start(metadata_.name(), segments_.local_start().offset);
  TruncationOptions truncation;
  truncation.offset = end;
  truncation.data_end = end_gap_ && end_gap_->last_offset + 1 == end ? end_gap_->first_offset : end;
  if (const std::size_t last = segments_.list()->floor(end - 1); last < segments_.all().size())
    truncation.summary = segments_.all()[last]->summary();
  truncation.readers = segments_.readers_from(truncation.offset);
  const RecoverOptions options = options_to_reload(end);
  const std::vector<SidecarSegment> summaries = summaries_below(end, segments_);
  const auto load = [&]() -> Result<LoadedLog> {
    if (confirm_move_) ONCELOG_TRY(confirm_move_());
    // Recovery removes the sidecar of a log that ends below its start.
    if (truncation.data_end < checkpointed.log_start)
      ONCELOG_TRY(env_.data_dir->save_log_start(metadata_.name()));
    ONCELOG_TRY(truncate_segment_files(*env_.files, metadata_.directory(), truncation));
    return recover_log(*env_.files, metadata_.directory(), checkpointed, options, summaries);
  };
  const Status released = co_await release_files();
  Result<LoadedLog> loaded = co_await load_after(released, load);
  co_return end_reload(co_await install(std::move(loaded), end));
}

Task<Status> LogReloader::move_to(LogDestination move, std::function<FinalFiles()> final_files) {
  tasks_.expedite_saves();
  const Admission admission = co_await gate_.enter(LogOperation::kMove);
  ONCELOG_CO_TRY(co_await pause());

  const FinalFiles last = final_files();
  const Offset log_end = writer_.ends().accepted_end();
  CheckpointedState at_source;
  at_source.recovery_point = derived_files_.recovery_point();
  at_source.log_start =
      env_.data_dir->stored_log_start(metadata_.name(), segments_.local_start().offset);
  CheckpointedState at_destination = at_source;
  at_destination.recovery_point = last.end;
  const RecoverOptions options = options_to_reload(log_end);
  derived_files_.drop_seals();  // `place` saves the derived files of those segments
  const std::shared_ptr<const SegmentList> segments = segments_.list();
  const Sidecar state = idle_state();
  const std::vector<SidecarSegment> summaries = summaries_below(last.end, segments_);
  std::optional<Status> placed;
  const auto place_and_load = [&]() -> Result<LoadedLog> {
    FileSystem& files = *env_.files;
    const std::string& from = metadata_.directory();
    if (!placed) placed = move.place(last, *segments);  // only once, even if the load is retried
    ONCELOG_TRY(move.confirm());
    if (placed->ok()) return recover_log(files, move.directory, at_destination, options, summaries);
    ONCELOG_TRY(save_summaries_if_damaged(*placed, files, from, state));
    Result<LoadedLog> source = recover_log(files, from, at_source, options, summaries);
    ONCELOG_TRY(save_summaries_if_damaged(source.status(), files, from, state));
    return source;
  };

  const Status released = co_await release_files();
  Result<LoadedLog> loaded = co_await load_after(released, place_and_load);
  if (placed && placed->ok()) co_await switch_shard(move);
  const Status resumed = end_reload(co_await install(std::move(loaded), log_end));
  if (placed && !resumed.ok()) confirm_move_ = move.confirm;
  if (placed) ONCELOG_CO_TRY(*placed);
  co_return resumed;
}

/// Makes the log's files complete by themselves, and closes them.
Task<Status> LogReloader::release_files() {
  // The cache may hold files and indexes of the segments that will be truncated.
  for (const std::shared_ptr<LogSegment>& segment : segments_.all())
    env_.cache->forget(*segment);
  writer_.segment_writer().release_files();
  // Recovery reads the epoch file, and does not scan every batch.
  if (!derived_files_.epochs_status().ok()) {
    const Status saved =
        co_await completion([&](const Done& done) { derived_files_.ensure_epochs_saved(done); });
    if (failed_by_shortage(saved)) co_return saved;
  }
  if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  const auto background = [this](std::function<Status()> work, Done then) {
    tasks_.run_retrying(std::move(work), std::move(then));
  };
  co_return co_await completion([&](const Done& done) {
    release_journal_entries(*env_.files, *env_.data_dir, env_.journal(), metadata_.name(),
                            background, tasks_.track(done));
  });
}

/// Runs `load` on the executor unless `prepared` is an error. Returns once no task is running.
Task<Result<LoadedLog>> LogReloader::load_after(Status prepared,
                                                std::function<Result<LoadedLog>()> load) {
  Status status = prepared.ok() ? lifecycle_.check_open() : std::move(prepared);
  std::optional<Result<LoadedLog>> loaded;
  if (status.ok())
    status = co_await tasks_.on_executor([&] { return loaded.emplace(load()).status(); });
  // Leave the callback first, because its caller may be a part that the new state replaces.
  co_await completion<Signal>([&](const auto& then) { env_.shard->post(then); });
  if (tasks_.busy()) co_await tasks_.until_idle();
  ONCELOG_CO_TRY(status);
  co_return *std::move(loaded);
}

/// Continues on the destination's shard, once no task is running.
Task<Signal> LogReloader::switch_shard(const LogDestination& move) {
  bool has_left = false;
  const auto leave = [&] {
    if (tasks_.busy()) return env_.shard;  // a task's result would return to this shard
    has_left = true;
    env_.place(move.placement);
    metadata_.set_directory(move.directory);
    // Readers keep these segments if the load has failed.
    for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
      segment->set_stem(move.directory + '/' + file_stem(segment->base_offset()));
    }
    return env_.shard;
  };
  do {
    co_await completion<Signal>([&](const auto& then) { env_.route->transfer(leave, then); });
    if (tasks_.busy()) co_await tasks_.until_idle();
  } while (!has_left);
  co_return Signal();
}

Task<Status> LogReloader::install(Result<LoadedLog> loaded, Offset log_end) {
  ONCELOG_ASSERT(!tasks_.busy());
  if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  ONCELOG_CO_TRY(loaded.status());
  ONCELOG_CO_TRY(check_first_segment(*loaded));
  // A batch that spanned the truncation offset was removed entirely. As in Kafka, the log end
  // offset is still the requested one.
  const bool inside_batch = loaded->log_end < log_end && !loaded->read_only;
  end_gap_.reset();
  if (inside_batch) {
    loaded->log_end = log_end;
    loaded->epochs = metadata_.epochs();
    loaded->epochs.truncate_from_end(log_end);
    end_gap_ = {loaded->segments.back().next_offset, log_end - 1};
  }
  const bool restored = restore_assigned_epoch(*loaded);
  const bool covered = loaded->sidecar_covers;
  if (unfinished_truncation_) {
    const SidecarSegment& last = loaded->segments.back().summary;
    damage_.on_truncation(unfinished_truncation_->restarts() ? 0 : last.base_offset, last.size);
  } else {
    loaded->producers.inherit_expiry(
        [this](ProducerId id) { return writer_.producers().find(id); });
    loaded->producers.note_dropped_transactions(writer_.producers());
    inherit_hashes(writer_.producers().recent_batches(), segments_.local_start().offset,
                   loaded->producers.recent_batches());
  }
  const Status installed = install_(std::move(loaded).value());
  if (std::exchange(is_recovering_, false)) ++recoveries_;
  ONCELOG_CO_TRY(installed);
  if (inside_batch || restored) {  // before the epoch's first batch; a failed save is retried later
    std::ignore = co_await completion([&](const Done& done) {
      derived_files_.save_epochs(metadata_.epochs(), done);
      tasks_.expedite_saves();
    });
    if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  }
  if (!covered) {  // I11: without a sidecar, the next open would treat the log as written by Kafka
    ONCELOG_CO_TRY(co_await completion([&](const Done& done) {
      derived_files_.save_sidecar(checkpoint_scheduler_.make_checkpoint(), done);
      derived_files_.expedite_sidecar();
    }));
    if (lifecycle_.is(LogPhase::kClosed)) co_return lifecycle_.check_open();
  }
  // New batches must not get offsets that the stored copy of the manifest still lists.
  co_return co_await completion([&](const Done& done) { copy_.ensure_saved(done); });
}

/// Recovery takes a missing first segment for the work of retention.
Status LogReloader::check_first_segment(const LoadedLog& loaded) const {
  const Offset first = loaded.segments.front().summary.base_offset;
  const Offset start = segments_.local_start().offset;
  if (first <= start || (unfinished_truncation_ && unfinished_truncation_->restarts())) return {};
  return make_error(ErrorCode::kDamaged, "a segment is missing: the log starts at offset " +
                                             std::to_string(start) + ", but its files at " +
                                             std::to_string(first))
      .at(loaded.directory)
      .with_offset(start);
}

/// Recovery drops a leader epoch that has no batch yet. Unless the leader asked for a truncation,
/// it still appends in that epoch. Returns whether the epoch had been dropped.
bool LogReloader::restore_assigned_epoch(LoadedLog& loaded) const {
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  if (unfinished_truncation_ || !latest || latest->epoch != appender_.leadership().assigned_epoch())
    return false;
  return loaded.epochs.assign(latest->epoch, loaded.log_end);
}

Status LogReloader::end_reload(const Status& status) {
  if (lifecycle_.is(LogPhase::kClosed)) return lifecycle_.check_open();
  if (status.ok()) {
    unfinished_truncation_ = nullptr;
    confirm_move_ = nullptr;
    lifecycle_.transition(LogPhase::kOpen);
    writer_.publish();
    appender_.resume();
    return {};
  }
  if (status.error().code == ErrorCode::kDamaged) damage_.on_read_error("reload", status.error());
  lifecycle_.fail(status.error());
  appender_.fail_waiting(lifecycle_.failure());
  gate_.dispatch();
  if (status.error().code == ErrorCode::kDiskFull || is_shortage(status.error())) {
    // The calls that waited have failed. The next one makes another attempt.
    if (!lifecycle_.is_closing()) lifecycle_.transition(LogPhase::kSuspended);
    retry_at_ns_ = env_.clock->monotonic_ns() + kReloadRetryNs;
  } else {
    lifecycle_.latch_failure();
    writer_.polls().fail(lifecycle_.failure());
    env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(lifecycle_.failure()));
  }
  return status;
}

void LogReloader::hide_segments_from(Offset offset) {
  writer_.publish_generation();
  segments_.publish_for_readers(
      list_below(offset, *segments_.list(), *env_.cache, metadata_.directory()));
  writer_.publish_generation();
  if (segments_.take_exposed_end() > offset) appender_.on_exposed_discarded();
}

}  // namespace oncelog
