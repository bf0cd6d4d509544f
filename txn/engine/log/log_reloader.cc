// Truncation, recovery in place and moves.
#include "txn/engine/log/log_reloader.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/log_options.h"

#include "recovery/plan/summary_check.h"
#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/io/shortage.h"
#include "txn/engine/append/log_journal.h"
#include "txn/engine/segment/segment_files.h"
#include "txn/engine/state/recovery_options.h"

namespace oncelog {
namespace {

constexpr std::int64_t kReloadRetryNs = 500'000'000;

RecoverOptions reload_options_of(const LogOptions& options, TimestampMs now_ms) {
  RecoverOptions recover = recover_options_of(options);
  recover.now_ms = now_ms;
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

}  // namespace

LogReloader::LogReloader(const LogContext& log, const Parts& parts, Install install)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      damage_(log.damage),
      derived_files_(parts.derived_files),
      tail_(parts.tail),
      appender_(parts.appender),
      checkpoint_scheduler_(parts.checkpoint_scheduler),
      copy_(parts.copy),
      install_(std::move(install)) {}

void LogReloader::truncate(const TruncationTarget& target, Done done) {
  const Offset offset = target.offset;
  if (const Status open = lifecycle_.check_writable(); !open.ok()) {
    done(open);
    return;
  }
  if (offset < 0) {
    done(make_error(ErrorCode::kOffsetOutOfRange, "cannot truncate to a negative offset")
             .with_offset(offset));
    return;
  }
  if (!lifecycle_.is_open()) {
    lifecycle_.defer([this, target, done = std::move(done)] { truncate(target, done); });
    return;
  }
  if (target.kind == TruncationTarget::Kind::kSuffix && offset >= tail_.ends().accepted_end()) {
    LeaderEpochCache epochs = metadata_.epochs();
    if (!epochs.truncate_from_end(tail_.ends().accepted_end())) {
      derived_files_.ensure_epochs_saved(std::move(done));
      return;
    }
    metadata_.set_epochs(epochs);
    derived_files_.save_epochs(epochs, std::move(done));
    return;
  }
  lifecycle_.transition(LogPhase::kReloading);
  // Truncation removes the sidecar, which is needed to detect batches lost in a power loss, so sync
  // first.
  tail_.start_sync();
  tasks_.when_idle([this, target, done = std::move(done)] { truncate_and_reload(target, done); });
}

void LogReloader::truncate_and_reload(const TruncationTarget& target, const Done& done) {
  if (!lifecycle_.is(LogPhase::kReloading)) {
    done(lifecycle_.is(LogPhase::kFailed) ? Status(lifecycle_.failure()) : lifecycle_.check_open());
    return;
  }
  if (tail_.writer().failed()) {  // first reload to the acknowledged end
    lifecycle_.defer([this, target, done] { truncate(target, done); });
    return;
  }
  // A replay would undo the truncation.
  if (env_.data_dir->replayed_journal().holds(metadata_.name())) {
    tasks_.run_retrying(
        [data_dir = env_.data_dir, name = metadata_.name()] {
          return data_dir->replayed_journal().sync_and_release(name);
        },
        [this, target, done](const Status& synced) {
          if (synced.ok() || !lifecycle_.is(LogPhase::kReloading))
            return truncate_and_reload(target, done);
          // Nothing has changed, so the log resumes.
          end_reload({}, [synced, done](const Status&) { done(synced); });
        });
    return;
  }
  Truncation::Request request;
  request.name = metadata_.name();
  request.directory = metadata_.directory();
  request.target = target;
  request.restarts = target.kind != TruncationTarget::Kind::kSuffix ||
                     target.offset < segments_.all().front()->base_offset();
  request.state = idle_state();
  request.indexes = segments_.active()->pinned_indexes();
  request.epochs = metadata_.epochs();
  request.gaps = segments_.list()->gaps;
  request.high_watermark = request.restarts ? segments_.log_start() : segments_.high_watermark();
  request.options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  unfinished_truncation_ = std::make_shared<Truncation>(std::move(request));
  continue_truncation(done);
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

/// The checkpoint writes and the file update are shared with other logs that wait for them.
void LogReloader::continue_truncation(const Done& done) {
  const std::shared_ptr<Truncation> truncation = unfinished_truncation_;
  const Offset offset = truncation->offset();
  const Offset hidden = truncation->restarts() ? segments_.log_start() : offset;
  derived_files_.drop_seals();
  segments_.limit_reads(std::max(hidden, segments_.log_start()));
  hide_segments_from(hidden);

  const Step reset_copy = [this, truncation](const Done& next) {
    if (truncation->kind() != TruncationTarget::Kind::kAll) return next({});
    copy_.reset(truncation->offset(), next);
  };
  const Step plan = [this, truncation](Done next) {
    tasks_.run_retrying([&files = *env_.files, truncation] { return truncation->plan(files); },
                        std::move(next));
  };
  const Step prepare_checkpoints = [this, truncation](Done next) {
    truncation->prepare_checkpoints(*env_.data_dir);
    derived_files_.write_offset_checkpoints(std::move(next));
  };
  const Step change_files = [this, truncation, offset](Done next) {
    const TailReaders readers = segments_.readers_from(offset);
    tasks_.save([truncation, readers] { return truncation->file_update(readers); },
                std::move(next));
  };
  const Step lower_log_start = [this, truncation](Done next) {
    if (!truncation->lower_log_start(*env_.data_dir)) return next({});
    derived_files_.write_offset_checkpoints(std::move(next));
  };
  const auto load = [&files = *env_.files, device = env_.data_dir->device(), truncation] {
    return truncation->load(files, device);
  };
  reload(load, offset, done,
         {reset_copy, plan, prepare_checkpoints, change_files, lower_log_start});
}

/// Stops at the first failure.
void LogReloader::run_steps(std::vector<Step> steps, const Done& done) {
  if (steps.empty()) return done({});
  // If the log was abandoned, its files may now belong to another log.
  if (const Status open = lifecycle_.check_open(); !open.ok()) return done(open);
  const Step first = std::move(steps.front());
  steps.erase(steps.begin());
  first([this, rest = std::move(steps), done](const Status& status) {
    status.ok() ? run_steps(rest, done) : done(status);
  });
}

bool LogReloader::waits_for_resources() const {
  return lifecycle_.is(LogPhase::kSuspended) && !lifecycle_.is_closing() &&
         is_shortage(lifecycle_.failure());
}

void LogReloader::tick() {
  if (waits_for_resources() && env_.clock->monotonic_ns() >= retry_at_ns_) recover();
}

void LogReloader::recover() {
  if (lifecycle_.is(LogPhase::kClosed) || lifecycle_.is(LogPhase::kFailed)) return;
  lifecycle_.transition(LogPhase::kReloading);
  if (tasks_.busy()) return tasks_.when_idle([this] { recover(); });
  // An interrupted truncation cannot be undone, because some files may already be truncated.
  if (unfinished_truncation_) return continue_truncation([](const Status&) {});
  const Offset end = tail_.retained_end();
  is_recovering_ = true;
  segments_.limit_reads(end);
  hide_segments_from(end);
  CheckpointedState checkpointed;
  checkpointed.recovery_point = derived_files_.recovery_point();
  checkpointed.log_start = segments_.log_start();
  TruncationOptions truncation;
  truncation.offset = end;
  truncation.data_end = end_gap_ && end_gap_->last_offset + 1 == end ? end_gap_->first_offset : end;
  if (const std::size_t last = segments_.list()->floor(end - 1); last < segments_.all().size())
    truncation.summary = segments_.all()[last]->summary();
  // After a roll here, the recovery point covers the segment before its indexes are saved again.
  truncation.keeps_indexes = derived_files_.recovery_point() >= end;
  truncation.readers = segments_.readers_from(truncation.offset);
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, directory = metadata_.directory(), truncation, checkpointed, options,
       summaries = summaries_below(end, segments_),
       confirm_move = confirm_move_]() -> Result<LoadedLog> {
        if (confirm_move) ONCELOG_TRY(confirm_move());
        ONCELOG_TRY(truncate_segment_files(files, directory, truncation));
        return recover_log(files, directory, checkpointed, options, summaries);
      },
      end, [](const Status&) {});
}

void LogReloader::move_to(const LogDestination& move,
                          const std::function<FinalFiles()>& final_files, const Done& done) {
  if (const Status open = lifecycle_.check_writable(); !open.ok()) {
    done(open);
    return;
  }
  const auto again = [this, self = tasks_.keep_alive(), move, final_files, done] {
    move_to(move, final_files, done);
  };
  if (!lifecycle_.is_open()) {
    lifecycle_.defer(again);
    return;
  }
  lifecycle_.transition(LogPhase::kReloading);
  tasks_.expedite_saves();
  tail_.start_sync();
  tasks_.when_idle([this, move, final_files, done, again] {
    if (!lifecycle_.is(LogPhase::kReloading)) {
      done(lifecycle_.is(LogPhase::kFailed) ? Status(lifecycle_.failure())
                                            : lifecycle_.check_open());
    } else if (tail_.writer().failed()) {  // first reload to the acknowledged end
      lifecycle_.defer(again);
    } else {
      move_when_idle(move, final_files(), done);
    }
  });
}

void LogReloader::move_when_idle(const LogDestination& move, FinalFiles final_files,
                                 const Done& done) {
  ONCELOG_ASSERT(lifecycle_.is(LogPhase::kReloading));
  const auto last = std::make_shared<const FinalFiles>(std::move(final_files));
  CheckpointedState at_source;
  at_source.recovery_point = derived_files_.recovery_point();
  at_source.log_start = segments_.log_start();
  CheckpointedState at_destination = at_source;
  at_destination.recovery_point = last->end;
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  const auto next = std::make_shared<MoveTarget>();
  next->placement = move.placement;
  next->path = move.directory;
  move_target_ = next;
  derived_files_.drop_seals();  // `place` saves the derived files of those segments
  const auto placed = std::make_shared<std::optional<Status>>();
  reload(
      [&files = *env_.files, from = metadata_.directory(), place = move.place,
       confirm = move.confirm, segments = segments_.list(),
       state = std::make_shared<const Sidecar>(idle_state()), last, at_source, at_destination,
       options, next, placed,
       summaries = summaries_below(last->end, segments_)]() -> Result<LoadedLog> {
        if (!*placed) *placed = place(*last, *segments);  // only once, even if the load is retried
        next->is_committed = (*placed)->ok();
        ONCELOG_TRY(confirm());
        if (next->is_committed)
          return recover_log(files, next->path, at_destination, options, summaries);
        ONCELOG_TRY(save_summaries_if_damaged(**placed, files, from, *state));
        Result<LoadedLog> source = recover_log(files, from, at_source, options, summaries);
        ONCELOG_TRY(save_summaries_if_damaged(source.status(), files, from, *state));
        return source;
      },
      tail_.ends().accepted_end(),
      [this, placed, confirm = move.confirm, done](const Status& loaded) {
        if (*placed && !loaded.ok()) confirm_move_ = confirm;
        // If `place` never ran, `loaded` holds the reason.
        const bool has_moved = !*placed || (*placed)->ok();
        done(has_moved ? loaded : **placed);
      });
}

void LogReloader::reload(std::function<Result<LoadedLog>()> load, Offset log_end, const Done& done,
                         std::vector<Step> before_load) {
  // The cache may hold files and indexes of the segments that will be truncated.
  for (const std::shared_ptr<LogSegment>& segment : segments_.all())
    env_.cache->forget(*segment);
  tail_.writer().release_files();
  const auto background = [this](std::function<Status()> work, Done then) {
    tasks_.run_retrying(std::move(work), std::move(then));
  };
  auto loaded = std::make_shared<std::optional<Result<LoadedLog>>>();
  const auto finish = [this, self = tasks_.keep_alive(), loaded, log_end,
                       done](const Status& status) {
    if (!status.ok()) *loaded = status.error();
    // This task still counts as running, so install the new state in the next message.
    env_.shard->post([this, self, loaded, log_end, done] {
      switch_shard([this, self, loaded, log_end, done] {
        finish_reload(std::move(**loaded), log_end, done);
      });
    });
  };
  std::vector<Step> steps = std::move(before_load);
  steps.emplace_back([background, loaded, load = std::move(load)](Done next) {
    background(
        [load, loaded] {
          *loaded = load();
          return (*loaded)->status();
        },
        std::move(next));
  });
  const auto load_files = [this, steps = std::move(steps), finish](const Status& synced) {
    synced.ok() ? run_steps(steps, finish) : finish(synced);
  };
  const auto sync_journal = [this, background, load_files](const Status& saved) {
    if (!saved.ok() || lifecycle_.is(LogPhase::kClosed)) return load_files(saved);
    release_journal_entries(*env_.files, *env_.data_dir, env_.journal(), metadata_.name(),
                            background, tasks_.track(load_files));
  };
  // Recovery reads the epoch file, and does not scan every batch.
  if (!failed_by_shortage(derived_files_.epochs_status())) return sync_journal({});
  derived_files_.ensure_epochs_saved(sync_journal);
}

void LogReloader::finish_reload(Result<LoadedLog> loaded, Offset log_end, const Done& done) {
  if (lifecycle_.is(LogPhase::kClosed)) {
    done(lifecycle_.check_open());
    return;
  }
  if (loaded.ok()) {
    if (const Status kept = check_first_segment(*loaded); !kept.ok()) loaded = kept.error();
  }
  Status status = loaded.status();
  if (loaded.ok()) {
    // A batch that spanned the truncation offset was removed entirely. As in Kafka, the log end
    // offset is still the requested one.
    const bool inside_batch = loaded->log_end < log_end && !loaded->read_only;
    end_gap_.reset();
    if (inside_batch) {
      loaded->log_end = log_end;
      loaded->epochs = metadata_.epochs();
      loaded->epochs.truncate_from_end(log_end);
    }
    const bool restored = restore_assigned_epoch(*loaded);
    const bool covered = loaded->sidecar_covers;
    if (unfinished_truncation_) {
      const SidecarSegment& last = loaded->segments.back().summary;
      damage_.on_truncation(unfinished_truncation_->restarts() ? 0 : last.base_offset, last.size);
    }
    if (inside_batch) end_gap_ = {loaded->segments.back().next_offset, log_end - 1};
    status = install_(std::move(loaded).value());
    if (std::exchange(is_recovering_, false)) ++recoveries_;
    if (status.ok() && (inside_batch || restored)) derived_files_.save_epochs(metadata_.epochs());
    if (status.ok() && !covered) {
      // I11: without a sidecar, the next open would treat the log as written by Kafka.
      derived_files_.save_sidecar(checkpoint_scheduler_.make_sidecar(), nullptr,
                                  [this, done](const Status& saved) { resume(saved, done); });
      derived_files_.expedite_sidecar();
      return;
    }
  }
  resume(status, done);
}

/// New batches must not get offsets that the stored copy of the manifest still lists.
void LogReloader::resume(const Status& installed, const Done& done) {
  if (!installed.ok() || lifecycle_.is(LogPhase::kClosed)) return end_reload(installed, done);
  copy_.ensure_saved([this, done](const Status& saved) { end_reload(saved, done); });
}

/// Recovery takes a missing first segment for the work of retention.
Status LogReloader::check_first_segment(const LoadedLog& loaded) const {
  const Offset first = loaded.segments.front().summary.base_offset;
  const Offset start = segments_.log_start();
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

/// Runs `then` once no task is running: after a move, on the new directory's shard. `then` keeps
/// the log alive.
void LogReloader::switch_shard(const std::function<void()>& then) {
  if (tasks_.busy()) return tasks_.when_idle([this, then] { switch_shard(then); });
  if (move_target_ == nullptr || !move_target_->is_committed) {
    move_target_ = nullptr;
    return then();
  }
  const auto leave = [this] {
    if (tasks_.busy()) return env_.shard;  // a task's result would return to this shard
    const std::shared_ptr<MoveTarget> next = std::exchange(move_target_, nullptr);
    env_.place(next->placement);
    metadata_.set_directory(next->path);
    // Readers keep these segments if the load has failed.
    for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
      if (!ONCELOG_MUTANT(kMovedPathsKept))
        segment->set_stem(next->path + '/' + file_stem(segment->base_offset()));
    }
    return env_.shard;
  };
  env_.route->transfer(leave, [this, then] { switch_shard(then); });
}

void LogReloader::end_reload(const Status& status, const Done& done) {
  if (lifecycle_.is(LogPhase::kClosed)) {
    done(lifecycle_.check_open());
    return;
  }
  if (status.ok()) {
    unfinished_truncation_ = nullptr;
    confirm_move_ = nullptr;
    lifecycle_.transition(LogPhase::kOpen);
    tail_.publish();
    lifecycle_.run_deferred();
    appender_.resume();
    done({});
    return;
  }
  if (status.error().code == ErrorCode::kDamaged) damage_.on_read_error("reload", status.error());
  lifecycle_.fail(status.error());
  appender_.fail_waiting(lifecycle_.failure());
  lifecycle_.run_deferred();
  if (status.error().code == ErrorCode::kDiskFull || is_shortage(status.error())) {
    // The calls that waited have failed. The next one makes another attempt.
    lifecycle_.transition(LogPhase::kSuspended);
    retry_at_ns_ = env_.clock->monotonic_ns() + kReloadRetryNs;
  } else {
    lifecycle_.latch_failure();
    tail_.polls().fail(lifecycle_.failure());
    env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(lifecycle_.failure()));
  }
  done(status);
}

void LogReloader::hide_segments_from(Offset offset) {
  tail_.publish_generation();
  segments_.publish_for_readers(
      list_below(offset, *segments_.list(), *env_.cache, metadata_.directory()));
  tail_.publish_generation();
  if (segments_.take_exposed_end() > offset) appender_.on_exposed_discarded();
}

}  // namespace oncelog
