// Truncation, recovery in place and moves.
#include "txn/log/log_reloader.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/log_options.h"

#include "index/derived_file.h"
#include "storage/base/assert.h"
#include "storage/base/mutant.h"
#include "storage/io/shortage.h"
#include "txn/append/log_journal.h"
#include "txn/segment/segment_files.h"
#include "txn/state/recovery_options.h"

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
                              const CheckpointedState& checkpointed,
                              const RecoverOptions& options) {
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analyse(files, directory, checkpointed, options));
  return apply(files, std::move(plan));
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

/// Returns an offset below which a truncation to `offset` is certain to keep all batches. A batch
/// that spans `offset` is removed entirely, so no batch of that segment is certain to be kept.
/// After compaction, the preceding segment may be empty or end below that segment's base offset.
Offset retained_end(const SegmentList& list, Offset offset) {
  std::size_t i = list.floor(offset);
  ONCELOG_ASSERT(i < list.segments.size());
  while (i > 0 && list.segments[i - 1]->size() == 0)
    --i;
  const Offset base = list.segments[i]->base_offset();
  return i == 0 ? base : std::min(base, list.segments[i - 1]->next_offset());
}

Status remove_sidecar(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY(remove_if_exists(files, directory + '/' + std::string(kSidecarFile)));
  return files.sync_directory(directory);
}

struct TruncationRequest {
  TopicPartition name;
  std::string directory;
  TruncationOptions truncation;
  bool restart = false;  // delete all segments and start an empty one
  CheckpointedState checkpointed;
  RecoverOptions options;
};

/// The part of a truncation that runs on the executor.
Result<LoadedLog> truncate_and_recover(FileSystem& files, DataDir& data_dir,
                                       const TruncationRequest& request) {
  const auto& [name, directory, truncation, restart, checkpointed, options] = request;
  // The log may end below the requested offset, which must not look like a loss.
  const Offset high_watermark = data_dir.checkpointed_state_of(name).high_watermark.value_or(0);
  const bool may_exceed_end = !restart && high_watermark > *checkpointed.recovery_point;
  if (may_exceed_end) data_dir.set_high_watermark(name, *checkpointed.recovery_point);
  ONCELOG_TRY(data_dir.write());
  ONCELOG_TRY(remove_sidecar(files, directory));
  if (restart) {
    const std::string no_epochs = LeaderEpochCache().encode();
    ONCELOG_TRY(replace_file(files, directory, std::string(kLeaderEpochFile),
                             std::as_bytes(std::span(no_epochs))));
    ONCELOG_TRY(restart_segment_files(files, directory, truncation.offset));
  } else {
    ONCELOG_TRY(truncate_segment_files(files, directory, truncation));
  }
  data_dir.set_log_start(name, *checkpointed.log_start);
  ONCELOG_TRY(data_dir.write());
  ONCELOG_TRY_ASSIGN(LoadedLog loaded, recover_log(files, directory, checkpointed, options));
  if (may_exceed_end) {
    data_dir.set_high_watermark(name, std::min(high_watermark, loaded.log_end));
    ONCELOG_TRY(data_dir.write());
  }
  return loaded;
}

}  // namespace

LogReloader::LogReloader(const LogContext& log, DerivedFileWriter& derived_files, LogTail& tail,
                         Appender& appender, CheckpointScheduler& checkpoint_scheduler,
                         Install install)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      derived_files_(derived_files),
      tail_(tail),
      appender_(appender),
      checkpoint_scheduler_(checkpoint_scheduler),
      install_(std::move(install)) {}

void LogReloader::truncate(Offset offset, bool fully, Done done) {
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
    lifecycle_.defer(
        [this, offset, fully, done = std::move(done)] { truncate(offset, fully, done); });
    return;
  }
  if (!fully && offset >= tail_.ends().accepted_end()) {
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
  tasks_.expedite_saves();
  // Truncation removes the sidecar, which is needed to detect batches lost in a power loss, so sync
  // first.
  tail_.start_sync();
  tasks_.when_idle(
      [this, offset, fully, done = std::move(done)] { truncate_and_reload(offset, fully, done); });
}

void LogReloader::truncate_and_reload(Offset offset, bool fully, const Done& done) {
  if (!lifecycle_.is(LogPhase::kReloading)) {
    done(lifecycle_.is(LogPhase::kFailed) ? Status(lifecycle_.failure()) : lifecycle_.check_open());
    return;
  }
  if (tail_.writer().failed()) {  // first reload to the acknowledged end
    lifecycle_.defer([this, offset, fully, done] { truncate(offset, fully, done); });
    return;
  }
  // A replay would undo the truncation.
  if (env_.data_dir->replayed_journal().holds(metadata_.name())) {
    tasks_.run_retrying(
        [data_dir = env_.data_dir, name = metadata_.name()] {
          return data_dir->replayed_journal().sync_and_release(name);
        },
        [this, offset, fully, done](const Status& synced) {
          if (synced.ok() || !lifecycle_.is(LogPhase::kReloading))
            return truncate_and_reload(offset, fully, done);
          // Nothing has changed, so the log resumes.
          end_reload({}, [synced, done](const Status&) { done(synced); });
        });
    return;
  }
  unfinished_truncation_ = [this, offset, fully] {
    truncate_and_reload(offset, fully, [](const Status&) {});
  };
  const bool restart = fully || offset < segments_.all().front()->base_offset();
  derived_files_.drop_seals();
  segments_.limit_reads(restart ? segments_.log_start() : std::max(offset, segments_.log_start()));
  hide_segments_from(restart ? segments_.log_start() : offset);

  CheckpointedState checkpointed;
  // Never raise the recovery point here: until the truncation, it applies to the old files.
  checkpointed.recovery_point = std::min(
      derived_files_.recovery_point(), restart ? offset : retained_end(*segments_.list(), offset));
  checkpointed.log_start = restart ? offset : std::min(segments_.log_start(), offset);
  if (!ONCELOG_MUTANT(kFloorNotLowered)) {
    env_.data_dir->set_recovery_point(metadata_.name(), *checkpointed.recovery_point);
  }
  // Lower the log start only after the files are truncated, or a crash would restore deleted
  // records. Raise it now, so that the log may end anywhere below it after a crash.
  if (restart)
    env_.data_dir->set_log_start(metadata_.name(), std::max(segments_.log_start(), offset));
  env_.data_dir->lower_high_watermark(metadata_.name(),
                                      std::min(segments_.high_watermark(), offset));
  env_.data_dir->lower_cleaned_to(metadata_.name(), offset);
  TruncationOptions truncation;
  truncation.offset = offset;
  truncation.readers = segments_.readers_from(truncation.offset);
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, data_dir = env_.data_dir,
       request = TruncationRequest{metadata_.name(), metadata_.directory(), truncation, restart,
                                   checkpointed, options}] {
        return truncate_and_recover(files, *data_dir, request);
      },
      offset, done);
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
  if (const std::function<void()> truncation = unfinished_truncation_) return truncation();
  const Offset end = tail_.retained_end();
  is_recovering_ = true;
  segments_.limit_reads(end);
  hide_segments_from(end);
  CheckpointedState checkpointed;
  checkpointed.recovery_point = derived_files_.recovery_point();
  checkpointed.log_start = segments_.log_start();
  TruncationOptions truncation;
  truncation.offset = end;
  // After a roll here, the recovery point covers the segment before its indexes are saved again.
  truncation.keeps_indexes = derived_files_.recovery_point() >= end;
  truncation.readers = segments_.readers_from(truncation.offset);
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, directory = metadata_.directory(), truncation, checkpointed, options,
       confirm_move = confirm_move_]() -> Result<LoadedLog> {
        if (confirm_move) ONCELOG_TRY(confirm_move());
        ONCELOG_TRY(truncate_segment_files(files, directory, truncation));
        return recover_log(files, directory, checkpointed, options);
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
       confirm = move.confirm, segments = segments_.list(), last, at_source, at_destination,
       options, next, placed]() -> Result<LoadedLog> {
        if (!*placed) *placed = place(*last, *segments);  // only once, even if the load is retried
        next->is_committed = (*placed)->ok();
        ONCELOG_TRY(confirm());
        if (next->is_committed) return recover_log(files, next->path, at_destination, options);
        return recover_log(files, from, at_source, options);
      },
      tail_.ends().accepted_end(),
      [this, placed, confirm = move.confirm, done](const Status& loaded) {
        if (*placed && !loaded.ok()) confirm_move_ = confirm;
        // If `place` never ran, `loaded` holds the reason.
        const bool has_moved = !*placed || (*placed)->ok();
        done(has_moved ? loaded : **placed);
      });
}

void LogReloader::reload(std::function<Result<LoadedLog>()> load, Offset log_end,
                         const Done& done) {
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
  const auto load_files = [this, background, finish, loaded,
                           load = std::move(load)](const Status& synced) {
    // If the log was abandoned, its files may now belong to another log.
    const Status status = synced.ok() ? lifecycle_.check_open() : synced;
    if (!status.ok()) return finish(status);
    background(
        [load, loaded] {
          *loaded = load();
          return (*loaded)->status();
        },
        finish);
  };
  const auto sync_journal = [this, background, load_files](const Status& saved) {
    if (!saved.ok() || lifecycle_.is(LogPhase::kClosed)) return load_files(saved);
    release_journal_entries(*env_.files, *env_.data_dir, env_.journal, metadata_.name(), background,
                            load_files);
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
  Status status = loaded.status();
  if (loaded.ok()) {
    // A batch that spanned the truncation offset was removed entirely. As in Kafka, the log end
    // offset is still the requested one.
    const bool inside_batch = loaded->log_end < log_end && !loaded->read_only;
    if (inside_batch) {
      loaded->log_end = log_end;
      loaded->epochs = metadata_.epochs();
      loaded->epochs.truncate_from_end(log_end);
    }
    const bool restored = restore_assigned_epoch(*loaded);
    const bool covered = loaded->sidecar_covers;
    status = install_(std::move(loaded).value());
    if (std::exchange(is_recovering_, false)) ++recoveries_;
    if (status.ok() && (inside_batch || restored)) derived_files_.save_epochs(metadata_.epochs());
    if (status.ok() && !covered) {
      // I11: without a sidecar, the next open would treat the log as written by Kafka.
      derived_files_.save_sidecar(checkpoint_scheduler_.make_sidecar(), nullptr,
                                  [this, done](const Status& saved) { end_reload(saved, done); });
      derived_files_.expedite_sidecar();
      return;
    }
  }
  end_reload(status, done);
}

/// Recovery drops a leader epoch that has no batch yet. Unless the leader asked for a truncation,
/// it still appends in that epoch. Returns whether the epoch had been dropped.
bool LogReloader::restore_assigned_epoch(LoadedLog& loaded) const {
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  if (unfinished_truncation_ || !latest || latest->epoch != appender_.leadership().assigned_epoch())
    return false;
  return loaded.epochs.assign(latest->epoch, loaded.log_end);
}

/// After a move, continues on the new directory's shard. `then` keeps the log alive.
void LogReloader::switch_shard(const std::function<void()>& then) {
  if (move_target_ == nullptr || !move_target_->is_committed) {
    move_target_ = nullptr;
    return then();
  }
  const auto leave = [this] {
    if (tasks_.busy()) return env_.shard;  // a task's result would return to this shard
    const std::shared_ptr<MoveTarget> next = std::exchange(move_target_, nullptr);
    env_.place(next->placement);
    metadata_.set_directory(next->path);
    return env_.shard;
  };
  env_.route->transfer(leave, [this, then] {
    if (move_target_ == nullptr) return then();
    tasks_.when_idle([this, then] { switch_shard(then); });
  });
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
}

}  // namespace oncelog
