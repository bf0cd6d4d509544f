// Taking a log back: truncate, delete_records, and recovery in place when the disk was full.
//
// A cut is made on the files, then the log is loaded anew by the code that opens logs, beside the
// old state, and swapped in: there is no second way to rebuild state. Appends that come meanwhile
// wait. Before the cut the recovery point is lowered durably and the sidecar goes, so that a crash
// at any step finds a directory that claims no more than it holds. A cut that a full disk stopped
// is finished before the log goes on, and it goes on with a sidecar on the disk (I11).
#include <algorithm>
#include <utility>

#include "index/derived_file.h"
#include "storage/base/mutant.h"
#include "txn/append/log_journal.h"
#include "txn/log/log_core.h"
#include "txn/segment/segment_files.h"

namespace oncelog {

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

namespace {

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

void LogCore::delete_records(Offset offset, std::function<void(Result<Offset>)> done) {
  if (const Status open = check_open(); !open.ok()) {
    done(open.error());
    return;
  }
  if (state_ != State::kOpen) {
    defer([this, offset, done = std::move(done)] { delete_records(offset, done); });
    return;
  }
  const Offset start = offset == -1 ? high_watermark_ : offset;
  if (start < 0 || start > high_watermark_) {
    done(make_error(ErrorCode::kOffsetOutOfRange,
                    "the high watermark is " + std::to_string(high_watermark_))
             .at(directory())
             .with_offset(start));
    return;
  }
  if (start <= log_start_) {
    done(log_start_);
    return;
  }
  if (ONCELOG_MUTANT(kDeleteUnsaved)) {
    env_.root->set_log_start(metadata_.name(), start);
    raise_log_start(start);
    return done(start);
  }
  checkpoints_.save_log_start(
      log_start_, start,
      [this, self = shared_from_this(), start, done = std::move(done)](Status saved) {
        if (saved.ok()) {
          raise_log_start(start);
          done(start);
        } else {
          done(std::move(saved).error());
        }
      });
}

/// REQUIRES: `start` is durable, so that what readers see from now on cannot come back.
void LogCore::raise_log_start(Offset start) {
  if (start <= log_start_ || state_ == State::kClosed) return;
  log_start_ = start;
  producers_.txns().on_log_start(start);
  LeaderEpochCache epochs = metadata_.epochs();
  if (epochs.truncate_from_start(start)) {
    metadata_.set_epochs(epochs);
    checkpoints_.save_epochs(epochs);
  }
  sidecar_stale_ = true;
  publish();
}

void LogCore::truncate(Offset offset, bool fully, Done done) {
  if (const Status open = check_open(); !open.ok()) {
    done(open);
    return;
  }
  if (read_only_) {
    done(make_error(ErrorCode::kDamaged, "the log is open read-only").at(directory()));
    return;
  }
  if (offset < 0) {
    done(make_error(ErrorCode::kOffsetOutOfRange, "a negative offset").with_offset(offset));
    return;
  }
  if (state_ != State::kOpen) {
    defer([this, offset, fully, done = std::move(done)] { truncate(offset, fully, done); });
    return;
  }
  if (!fully && offset >= writer_->marks().accepted_end()) {
    LeaderEpochCache epochs = metadata_.epochs();
    if (!epochs.truncate_from_end(writer_->marks().accepted_end())) {
      done({});
      return;
    }
    metadata_.set_epochs(epochs);
    checkpoints_.save_epochs(epochs, std::move(done));
    return;
  }
  state_ = State::kReloading;
  // The sidecar goes, and with it what tells of batches that a power cut took.
  writer_->request_sync();
  writer_->pump();
  when_idle([this, offset, fully, done = std::move(done)] { cut_and_reload(offset, fully, done); });
}

void LogCore::cut_and_reload(Offset offset, bool fully, const Done& done) {
  if (state_ != State::kReloading) {
    done(state_ == State::kFailed ? Status(failure_) : check_open());
    return;
  }
  if (writer_->failed()) {  // the disk got full meanwhile: first back to the acknowledged end
    defer([this, offset, fully, done] { truncate(offset, fully, done); });
    return;
  }
  if (env_.root->left_journal().holds(name())) {  // its replay would bring back what goes
    auto settled = std::make_shared<Status>();
    const Done fail = [settled, done](const Status&) { done(*settled); };
    const auto go_on = [this, self = shared_from_this(), settled, offset, fully, done, fail] {
      if (settled->ok() || state_ != State::kReloading) return cut_and_reload(offset, fully, done);
      end_reload({}, fail);  // nothing has changed: the log goes on
    };
    env_.shard->background(
        [root = env_.root, log = name(), settled] { *settled = root->left_journal().settle(log); },
        go_on);
    return;
  }
  unfinished_cut_ = [this, offset, fully] { cut_and_reload(offset, fully, [](const Status&) {}); };
  const bool restart = fully || offset < list_->segments.front()->base_offset();
  checkpoints_.drop_seals();
  readable_end_ = restart ? log_start_ : std::max(offset, log_start_);
  high_watermark_ = std::min(high_watermark_, readable_end_);
  ++generation_;
  publish();
  view_.publish_segments(
      list_below(restart ? log_start_ : offset, *list_, *env_.cache, directory()));
  ++generation_;
  publish();

  RootFacts root;
  // Never higher than it was: until the files are cut, this vouches for them.
  root.recovery_point =
      std::min(checkpoints_.recovery_point(), restart ? offset : sure_to_stay(*list_, offset));
  root.log_start = restart ? offset : std::min(log_start_, offset);
  if (!ONCELOG_MUTANT(kFloorNotLowered)) {
    env_.root->set_recovery_point(metadata_.name(), *root.recovery_point);
  }
  // Lowered only when the files are cut: a crash before would bring deleted records back. Raised at
  // once, so that the end may lie anywhere below it.
  if (restart) env_.root->set_log_start(metadata_.name(), std::max(log_start_, offset));
  env_.root->lower_high_watermark(metadata_.name(), std::min(high_watermark_, offset));
  env_.root->lower_cleaned_to(metadata_.name(), offset);
  CutOptions cut;
  cut.offset = offset;
  for (const std::shared_ptr<LogSegment>& segment : list_->segments) {
    if (segment->pinned_by_page(offset)) cut.copy_always = true;
  }
  const RecoverOptions recover = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, root_dir = env_.root, name = metadata_.name(), directory = directory(),
       cut, restart, root, recover]() -> Result<LoadedLog> {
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
        return load_again(files, directory, root, recover);
      },
      offset, done);
}

void LogCore::reload(std::function<Result<LoadedLog>()> load, Offset log_end, const Done& done) {
  // The cache may hold files and indexes of what is cut.
  for (const std::shared_ptr<LogSegment>& segment : list_->segments)
    env_.cache->forget(*segment);
  writer_->release_files();
  const auto background = [this](std::function<Status()> work, Done then) {
    checkpoints_.background(std::move(work), std::move(then));
  };
  auto loaded = std::make_shared<std::optional<Result<LoadedLog>>>();
  const auto finish = [this, self = shared_from_this(), loaded, log_end,
                       done](const Status& status) {
    if (!status.ok()) *loaded = status.error();
    // `background` still counts this task; the log is swapped in the next message.
    env_.shard->post(
        [this, self, loaded, log_end, done] { finish_reload(std::move(**loaded), log_end, done); });
  };
  const auto load_files = [this, background, finish, loaded,
                           load = std::move(load)](const Status& settled) {
    // Once it was given up its files may be another's.
    const Status status = settled.ok() ? check_open() : settled;
    if (!status.ok()) return finish(status);
    background(
        [load, loaded, root = env_.root]() -> Status {
          *loaded = root->reserve().run(Reserve::Use::kLog, load);
          return {};
        },
        finish);
  };
  settle_journal(*env_.files, *env_.root, metadata_.name(), background, load_files);
}

void LogCore::finish_reload(Result<LoadedLog> loaded, Offset log_end, const Done& done) {
  arrive();
  if (state_ == State::kClosed) {
    done(check_open());
    return;
  }
  Status status = loaded.status();
  if (loaded.ok()) {
    // A batch that reached over the cut went whole: the next offset is the one asked for all the
    // same, as in Kafka (RECOVERY.md 7).
    const bool inside_batch = loaded->log_end < log_end && !loaded->read_only;
    if (inside_batch) {
      loaded->log_end = log_end;
      loaded->epochs = metadata_.epochs();
      loaded->epochs.truncate_from_end(log_end);
    }
    const bool covered = loaded->sidecar_covers;
    status = install(std::move(loaded).value());
    if (status.ok() && inside_batch) checkpoints_.save_epochs(metadata_.epochs());
    if (status.ok() && !covered) {
      // I11: without a sidecar the next opening takes the log for a broker's.
      checkpoints_.save_sidecar(make_sidecar(), nullptr,
                                [this, done](const Status& saved) { end_reload(saved, done); });
      return;
    }
  }
  end_reload(status, done);
}

void LogCore::end_reload(const Status& status, const Done& done) {
  if (state_ == State::kClosed) {
    done(check_open());
    return;
  }
  if (status.ok()) {
    unfinished_cut_ = nullptr;
    state_ = State::kOpen;
    publish();
    run_deferred();
    resume();
    done({});
    return;
  }
  state_ = State::kFailed;
  failure_ = status.error();
  refuse_waiting(failure_);
  run_deferred();
  if (failure_.code == ErrorCode::kDiskFull) {
    state_ = State::kFull;  // what waited was refused; the next append tries again
  } else {
    has_failed_ = true;
    acks_.fail_polls(failure_);
    env_.notify(StoreEvent::Kind::kFailed, metadata_.name(), to_string(failure_));
  }
  done(status);
}

/// Keeps a call until the log is loaded anew; a log that is full is given another try.
void LogCore::defer(std::function<void()> call) {
  deferred_.push_back(std::move(call));
  if (state_ == State::kFull) recover_from_full();
}

void LogCore::recover_from_full() {
  if (state_ == State::kClosed || state_ == State::kFailed) return;
  state_ = State::kReloading;
  // Some of the files may be cut and others not: there is no way back, only on.
  if (const std::function<void()> cut = unfinished_cut_) return cut();
  // The acknowledged end: what was answered with success or what readers could see, never lower.
  const Offset end = std::max({acks_.acked_end(), high_watermark_, writer_->marks().durable_end()});
  readable_end_ = end;
  ++generation_;
  publish();
  view_.publish_segments(list_below(end, *list_, *env_.cache, directory()));
  ++generation_;
  publish();
  RootFacts root;
  root.recovery_point = checkpoints_.recovery_point();
  root.log_start = log_start_;
  CutOptions cut;
  cut.offset = end;
  for (const std::shared_ptr<LogSegment>& segment : list_->segments) {
    if (segment->pinned_by_page(end)) cut.copy_always = true;
  }
  const RecoverOptions recover = reload_options_of(metadata_.options(), env_.clock->wall_ms());
  reload(
      [&files = *env_.files, directory = directory(), cut, root, recover]() -> Result<LoadedLog> {
        ONCELOG_TRY(cut_segment_files(files, directory, cut));
        return load_again(files, directory, root, recover);
      },
      end, [](const Status&) {});
}

}  // namespace oncelog
