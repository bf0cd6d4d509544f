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

Result<LoadedLog> load_again(FileSystem& files, const std::string& directory, const RootFacts& root,
                             const RecoverOptions& options) {
  ONCELOG_TRY_ASSIGN(RecoveryPlanPtr plan, analyse(files, directory, root, options));
  return apply(files, std::move(plan));
}

/// For readers: without the segments whose files are about to go.
std::shared_ptr<SegmentList> list_below(Offset offset, const SegmentList& all, SegmentCache& cache,
                                        const std::string& directory) {
  auto list = std::make_shared<SegmentList>(all);
  std::vector<std::shared_ptr<LogSegment>>& segments = list->segments;
  while (!segments.empty() && segments.back()->base_offset() >= offset)
    segments.pop_back();
  if (!segments.empty()) return list;
  SidecarSegment nothing;
  nothing.base_offset = offset;
  segments.push_back(
      std::make_shared<LogSegment>(cache, directory + '/' + file_stem(offset), nothing, 0));
  return list;
}

/// An offset below which batches stay when the log is cut. One that reaches over the cut goes
/// whole, so nothing of its segment is sure to, and compaction may have left the one before it to
/// end below its base, or empty.
Offset sure_to_stay(const SegmentList& list, Offset cut) {
  std::size_t i = list.floor(cut);
  while (i > 0 && list.segments[i - 1]->size() == 0)
    --i;
  const Offset base = list.segments[i]->base_offset();
  return i == 0 ? base : std::min(base, list.segments[i - 1]->next_offset());
}

Status forget_sidecar(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY(remove_if_exists(files, directory + '/' + std::string(kSidecarFile)));
  return files.sync_directory(directory);
}

}  // namespace

LogReloader::LogReloader(const LogContext& log, LogCheckpoints& checkpoints, LogTail& tail,
                         Appender& appender, Checkpointer& checkpointer, Install install)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      checkpoints_(checkpoints),
      tail_(tail),
      appender_(appender),
      checkpointer_(checkpointer),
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
      checkpoints_.ensure_epochs_saved(std::move(done));
      return;
    }
    metadata_.set_epochs(epochs);
    checkpoints_.save_epochs(epochs, std::move(done));
    return;
  }
  lifecycle_.transition(LogPhase::kReloading);
  tasks_.expedite_saves();
  // The sidecar goes, and with it what tells of batches that a power cut took.
  tail_.start_sync();
  tasks_.when_idle(
      [this, offset, fully, done = std::move(done)] { cut_and_reload(offset, fully, done); });
}

void LogReloader::cut_and_reload(Offset offset, bool fully, const Done& done) {
  if (!lifecycle_.is(LogPhase::kReloading)) {
    done(lifecycle_.is(LogPhase::kFailed) ? Status(lifecycle_.failure()) : lifecycle_.check_open());
    return;
  }
  if (tail_.writer().failed()) {  // first reload to the acknowledged end
    lifecycle_.defer([this, offset, fully, done] { truncate(offset, fully, done); });
    return;
  }
  if (env_.root->left_journal().holds(metadata_.name())) {  // its replay would bring back what goes
    tasks_.run_retrying(
        [root = env_.root, name = metadata_.name()] { return root->left_journal().settle(name); },
        [this, offset, fully, done](const Status& settled) {
          if (settled.ok() || !lifecycle_.is(LogPhase::kReloading))
            return cut_and_reload(offset, fully, done);
          // Nothing has changed, so the log resumes.
          end_reload({}, [settled, done](const Status&) { done(settled); });
        });
    return;
  }
  unfinished_cut_ = [this, offset, fully] { cut_and_reload(offset, fully, [](const Status&) {}); };
  const bool restart = fully || offset < segments_.all().front()->base_offset();
  checkpoints_.drop_seals();
  segments_.limit_reads(restart ? segments_.log_start() : std::max(offset, segments_.log_start()));
  hide_segments_from(restart ? segments_.log_start() : offset);

  RootFacts root;
  // Never higher than it was: until the files are cut, this vouches for them.
  root.recovery_point = std::min(checkpoints_.recovery_point(),
                                 restart ? offset : sure_to_stay(*segments_.list(), offset));
  root.log_start = restart ? offset : std::min(segments_.log_start(), offset);
  if (!ONCELOG_MUTANT(kFloorNotLowered)) {
    env_.root->set_recovery_point(metadata_.name(), *root.recovery_point);
  }
  // Lowered only when the files are cut: a crash before would bring deleted records back. Raised at
  // once, so that the end may lie anywhere below it.
  if (restart) env_.root->set_log_start(metadata_.name(), std::max(segments_.log_start(), offset));
  env_.root->lower_high_watermark(metadata_.name(), std::min(segments_.high_watermark(), offset));
  env_.root->lower_cleaned_to(metadata_.name(), offset);
  CutOptions cut;
  cut.offset = offset;
  cut.readers = segments_.readers_from(cut.offset);
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, root_dir = env_.root, name = metadata_.name(),
       directory = metadata_.directory(), cut, restart, root, options]() -> Result<LoadedLog> {
        // The log may end below the requested offset, which must not look like a loss.
        const Offset high_watermark = root_dir->facts_of(name).high_watermark.value_or(0);
        const bool may_exceed_end = !restart && high_watermark > *root.recovery_point;
        if (may_exceed_end) root_dir->set_high_watermark(name, *root.recovery_point);
        ONCELOG_TRY(root_dir->write());
        ONCELOG_TRY(forget_sidecar(files, directory));
        if (restart) {
          const std::string no_epochs = LeaderEpochCache().encode();
          ONCELOG_TRY(replace_file(files, directory, std::string(kLeaderEpochFile),
                                   std::as_bytes(std::span(no_epochs))));
          ONCELOG_TRY(restart_segment_files(files, directory, cut.offset));
        } else {
          ONCELOG_TRY(cut_segment_files(files, directory, cut));
        }
        root_dir->set_log_start(name, *root.log_start);
        ONCELOG_TRY(root_dir->write());
        ONCELOG_TRY_ASSIGN(LoadedLog loaded, load_again(files, directory, root, options));
        if (may_exceed_end) {
          root_dir->set_high_watermark(name, std::min(high_watermark, loaded.log_end));
          ONCELOG_TRY(root_dir->write());
        }
        return loaded;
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
  // Some of the files may be cut and others not: there is no way back, only on.
  if (const std::function<void()> cut = unfinished_cut_) return cut();
  // The acknowledged end: what was answered with success or what readers could see, never lower.
  const Offset end =
      std::max({tail_.acks().acked_end(), segments_.high_watermark(), tail_.ends().durable_end()});
  segments_.limit_reads(end);
  hide_segments_from(end);
  RootFacts root;
  root.recovery_point = checkpoints_.recovery_point();
  root.log_start = segments_.log_start();
  CutOptions cut;
  cut.offset = end;
  cut.readers = segments_.readers_from(cut.offset);
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, directory = metadata_.directory(), cut, root, options,
       confirm_move = confirm_move_]() -> Result<LoadedLog> {
        if (confirm_move) ONCELOG_TRY(confirm_move());
        ONCELOG_TRY(cut_segment_files(files, directory, cut));
        return load_again(files, directory, root, options);
      },
      end, [](const Status&) {});
}

void LogReloader::hand_over(const LogDestination& move,
                            const std::function<FinalFiles()>& final_files, const Done& done) {
  if (const Status open = lifecycle_.check_writable(); !open.ok()) {
    done(open);
    return;
  }
  const auto again = [this, self = tasks_.keep_alive(), move, final_files, done] {
    hand_over(move, final_files, done);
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
      hand_over_idle(move, final_files(), done);
    }
  });
}

void LogReloader::hand_over_idle(const LogDestination& move, FinalFiles final_files,
                                 const Done& done) {
  const auto last = std::make_shared<const FinalFiles>(std::move(final_files));
  RootFacts here;
  here.recovery_point = checkpoints_.recovery_point();
  here.log_start = segments_.log_start();
  RootFacts there = here;
  there.recovery_point = last->end;
  const RecoverOptions options = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  const auto next = std::make_shared<NextPlace>();
  next->placement = move.placement;
  next->path = move.directory;
  next_place_ = next;
  checkpoints_.drop_seals();  // `place` saves what they would have saved
  const auto placed = std::make_shared<std::optional<Status>>();
  reload(
      [&files = *env_.files, from = metadata_.directory(), place = move.place,
       confirm = move.confirm, segments = segments_.list(), last, here, there, options, next,
       placed]() -> Result<LoadedLog> {
        if (!*placed) *placed = place(*last, *segments);  // once, if loading has to be tried again
        next->is_taken = (*placed)->ok();
        ONCELOG_TRY(confirm());
        if (next->is_taken) return load_again(files, next->path, there, options);
        return load_again(files, from, here, options);
      },
      tail_.ends().accepted_end(),
      [this, placed, confirm = move.confirm, done](const Status& loaded) {
        if (*placed && !loaded.ok()) confirm_move_ = confirm;
        // Without a try `loaded` says why.
        const bool has_moved = !*placed || (*placed)->ok();
        done(has_moved ? loaded : **placed);
      });
}

void LogReloader::reload(std::function<Result<LoadedLog>()> load, Offset log_end,
                         const Done& done) {
  // The cache may hold files and indexes of what is cut.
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
    // `background` still counts this task; the log is swapped in the next message.
    env_.shard->post([this, self, loaded, log_end, done] {
      arrive([this, self, loaded, log_end, done] {
        finish_reload(std::move(**loaded), log_end, done);
      });
    });
  };
  const auto load_files = [this, background, finish, loaded,
                           load = std::move(load)](const Status& settled) {
    // Once it was given up its files may be another's.
    const Status status = settled.ok() ? lifecycle_.check_open() : settled;
    if (!status.ok()) return finish(status);
    background(
        [load, loaded] {
          *loaded = load();
          return (*loaded)->status();
        },
        finish);
  };
  const auto settle = [this, background, load_files](const Status& saved) {
    if (!saved.ok() || lifecycle_.is(LogPhase::kClosed)) return load_files(saved);
    settle_journal(*env_.files, *env_.root, env_.journal, metadata_.name(), background, load_files);
  };
  // Recovery reads the epoch file, and does not scan every batch.
  if (!failed_by_shortage(checkpoints_.epochs_status())) return settle({});
  checkpoints_.ensure_epochs_saved(settle);
}

void LogReloader::finish_reload(Result<LoadedLog> loaded, Offset log_end, const Done& done) {
  if (lifecycle_.is(LogPhase::kClosed)) {
    done(lifecycle_.check_open());
    return;
  }
  Status status = loaded.status();
  if (loaded.ok()) {
    // A batch that reached over the cut went whole: the next offset is the one asked for all the
    // same, as in Kafka.
    const bool inside_batch = loaded->log_end < log_end && !loaded->read_only;
    if (inside_batch) {
      loaded->log_end = log_end;
      loaded->epochs = metadata_.epochs();
      loaded->epochs.truncate_from_end(log_end);
    }
    const bool restored = restore_assigned_epoch(*loaded);
    const bool covered = loaded->sidecar_covers;
    status = install_(std::move(loaded).value());
    if (status.ok() && (inside_batch || restored)) checkpoints_.save_epochs(metadata_.epochs());
    if (status.ok() && !covered) {
      // I11: without a sidecar the next opening takes the log for a broker's.
      checkpoints_.save_sidecar(checkpointer_.make_sidecar(), nullptr,
                                [this, done](const Status& saved) { end_reload(saved, done); });
      checkpoints_.expedite_sidecar();
      return;
    }
  }
  end_reload(status, done);
}

/// Recovery drops a leader epoch that has no batch yet. Unless the leader asked for a truncation,
/// it still appends in that epoch. Returns whether the epoch had been dropped.
bool LogReloader::restore_assigned_epoch(LoadedLog& loaded) const {
  const std::optional<EpochEntry> latest = metadata_.epochs().latest();
  if (unfinished_cut_ || !latest || latest->epoch != appender_.assigned_epoch()) return false;
  return loaded.epochs.assign(latest->epoch, loaded.log_end);
}

/// After a move, continues on the new directory's shard. `then` keeps the log alive.
void LogReloader::arrive(const std::function<void()>& then) {
  if (next_place_ == nullptr || !next_place_->is_taken) {
    next_place_ = nullptr;
    return then();
  }
  const auto leave = [this] {
    if (tasks_.busy()) return env_.shard;  // a task's result would return to this shard
    const std::shared_ptr<NextPlace> next = std::exchange(next_place_, nullptr);
    env_.place(next->placement);
    metadata_.set_directory(next->path);
    return env_.shard;
  };
  env_.route->transfer(leave, [this, then] {
    if (next_place_ == nullptr) return then();
    tasks_.when_idle([this, then] { arrive(then); });
  });
}

void LogReloader::end_reload(const Status& status, const Done& done) {
  if (lifecycle_.is(LogPhase::kClosed)) {
    done(lifecycle_.check_open());
    return;
  }
  if (status.ok()) {
    unfinished_cut_ = nullptr;
    confirm_move_ = nullptr;
    lifecycle_.transition(LogPhase::kOpen);
    tail_.publish();
    lifecycle_.run_deferred();
    appender_.resume();
    done({});
    return;
  }
  lifecycle_.fail(status.error());
  appender_.refuse_waiting(lifecycle_.failure());
  lifecycle_.run_deferred();
  if (status.error().code == ErrorCode::kDiskFull || is_shortage(status.error())) {
    // The calls that waited have failed. The next one makes another attempt.
    lifecycle_.transition(LogPhase::kSuspended);
    retry_at_ns_ = env_.clock->monotonic_ns() + kReloadRetryNs;
  } else {
    lifecycle_.latch_failure();
    tail_.acks().fail_polls(lifecycle_.failure());
    env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(lifecycle_.failure()));
  }
  done(status);
}

void LogReloader::hide_segments_from(Offset offset) {
  tail_.publish_generation();
  segments_.show_only(list_below(offset, *segments_.list(), *env_.cache, metadata_.directory()));
  tail_.publish_generation();
}

}  // namespace oncelog
