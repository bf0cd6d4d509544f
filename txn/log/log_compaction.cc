// Compaction: a pass in steps, and its cleaned segments put in the place of the old ones.
//
//   choose    what is cleanable now                                        compaction/cleanable.h
//   ask       which producers' last batches must stay, a piece of the table at a time
//   step      a few megabytes beside the rest                              compaction/cleaner.h
//   save      what was written, while the next step is made
//   swap      sidecar with both -> .swap -> shown to readers -> final names
//   compaction/segment_swap.h finish    the cleaner's checkpoint, then a sidecar with the new
//   segments only
//
// Between steps the log goes on: it may be cut, deleted from or closed. Then the segments that a
// group was made of are not in the list any more, and the pass ends.
#include <algorithm>
#include <string>
#include <utility>

#include "storage/segment/file_names.h"
#include "txn/compaction/segment_swap.h"
#include "txn/log/log_core.h"
#include "txn/segment/segment_files.h"

namespace oncelog {
namespace {

constexpr std::size_t kSkipsTold = 10;  // of one pass, as events

Error changed_meanwhile(const std::string& directory) {
  return make_error(ErrorCode::kBusy, "the log was cut or deleted from while it was compacted")
      .at(directory);
}

}  // namespace

Cleanable LogUpkeep::cleanable() const {
  std::vector<CleanableSegment> segments;
  segments.reserve(log_.list_->segments.size());
  for (const std::shared_ptr<LogSegment>& segment : log_.list_->segments) {
    segments.push_back({segment->base_offset(), segment->size(), segment->largest_timestamp(),
                        segment->facts().first_batch_timestamp});
  }
  const Marks marks = log_.current_marks();
  CleaningLimits limits;
  limits.log_start = log_.log_start_;
  limits.log_end = marks.written_end;
  limits.cleaned_to = log_.env_.root->cleaned_to(log_.metadata_.name());
  limits.safe_end = std::min(marks.last_stable, log_.checkpoints_.recovery_point());
  limits.now_ms = log_.env_.clock->wall_ms();
  limits.lag_min_ms = log_.metadata_.options().min_compaction_lag_ms;
  limits.lag_max_ms = log_.metadata_.options().max_compaction_lag_ms;
  return find_cleanable(segments, limits);
}

bool LogUpkeep::is_due(const Cleanable& range) const {
  return range.dirty_bytes > 0 &&
         (range.overdue ||
          range.dirty_ratio() > log_.metadata_.options().min_cleanable_dirty_ratio);
}

double LogUpkeep::compaction_wanted() const {
  const bool possible = log_.state_ == LogCore::State::kOpen && !log_.read_only_;
  if (!possible || !log_.metadata_.options().cleanup_compact) return 0;
  const Cleanable range = cleanable();
  if (!is_due(range)) return 0;
  return range.overdue ? 1 + range.dirty_ratio() : range.dirty_ratio();
}

Status LogUpkeep::check_compaction(const std::shared_ptr<CompactionRun>& run) const {
  ONCELOG_TRY(log_.check_open());
  if (log_.read_only_) {
    return make_error(ErrorCode::kDamaged, "the log is open read-only").at(log_.directory());
  }
  if (!log_.metadata_.options().cleanup_compact) {
    return make_error(ErrorCode::kPolicyViolation, "cleanup.policy has no \"compact\"")
        .at(log_.directory());
  }
  if (log_.env_.root->reserve().is_full()) {
    return make_error(ErrorCode::kDiskFull, "compaction writes before it removes")
        .at(log_.directory());
  }
  if (log_.state_ != LogCore::State::kOpen || run->outdated) {
    return changed_meanwhile(log_.directory());
  }
  const std::shared_ptr<CompactionRun> running = running_.lock();
  if (running && running != run) {
    return make_error(ErrorCode::kBusy, "the log is being compacted").at(log_.directory());
  }
  return {};
}

/// Whoever went on would read files that were cut, and say of offsets that are given again that
/// they are clean (H-107).
void LogUpkeep::on_reload() {
  static_cast<void>(removal_.take_all());  // recovery has removed them
  swap_.reset();
  if (const std::shared_ptr<CompactionRun> running = running_.lock()) running->outdated = true;
  running_.reset();
}

void LogUpkeep::compact(const std::shared_ptr<CompactionRun>& run, const StepDone& done) {
  if (const Status allowed = check_compaction(run); !allowed.ok()) {
    done(allowed.error());
    return;
  }
  running_ = run;
  if (run->cleaner) {
    step(run, done);
  } else if (run->options.only_if_due) {
    choose(run, done);
  } else {
    seal_first([this, self = log_.shared_from_this(), run, done](const Status& sealed) {
      if (sealed.ok()) {
        choose(run, done);
      } else {
        done(sealed.error());
      }
    });
  }
}

/// Segments that were rolled away from just now have their indexes saved, so that the pass can
/// have them too.
void LogUpkeep::seal_first(std::function<void(Status)> then) {
  const Offset active_base = log_.list_->segments.back()->base_offset();
  if (log_.checkpoints_.recovery_point() >= active_base) {
    then({});
    return;
  }
  log_.flush([this, self = log_.shared_from_this(), active_base,
              then = std::move(then)](const Status& flushed) {
    if (!flushed.ok()) {
      then(flushed);
      return;
    }
    log_.checkpoints_.when_sealed([this, self, active_base, then] {
      const bool open = log_.state_ == LogCore::State::kOpen;
      if (open && log_.checkpoints_.advance_recovery_point(active_base)) {
        log_.checkpoints_.write_root();
      }
      then({});
    });
  });
}

void LogUpkeep::choose(const std::shared_ptr<CompactionRun>& run, const StepDone& done) {
  if (const Status allowed = check_compaction(run); !allowed.ok()) {  // some time has passed
    done(allowed.error());
    return;
  }
  run->range = cleanable();
  if (!run->options.only_if_due || is_due(run->range)) {
    ask_producers(run, done);
    return;
  }
  CompactionStep nothing;
  nothing.done = true;
  nothing.result.cleaned_from = run->range.first_dirty;
  nothing.result.cleaned_to = run->range.first_dirty;
  nothing.result.cleanable_to = run->range.first_dirty;
  done(nothing);
}

/// A piece of the table per message, so that no append waits for all of it. Who moves on meanwhile
/// keeps one empty batch more than needed.
void LogUpkeep::ask_producers(const std::shared_ptr<CompactionRun>& run, const StepDone& done) {
  if (const Status allowed = check_compaction(run); !allowed.ok()) {
    done(allowed.error());
    return;
  }
  const ProducerTable& table = log_.producers_.producers();
  if (run->pieces_asked < table.pieces()) {
    table.visit_sample(run->pieces_asked++, [&](const KnownProducer& producer) {
      if (!producer.has_batches()) {
        run->producers.add_without_data({producer.id, producer.epoch});
      } else if (producer.last_offset() < run->range.end) {
        run->producers.add_last_batch(producer.last_offset());
      }
    });
    log_.env_.shard->post(
        [this, self = log_.shared_from_this(), run, done] { ask_producers(run, done); });
    return;
  }
  run->producers.sort();
  CleaningTask task;
  task.files = log_.env_.files;
  task.directory = log_.directory();
  task.list = log_.view_.segments();
  task.first_dirty = run->range.first_dirty;
  task.end = run->range.end;
  task.producers = std::move(run->producers);
  task.options = log_.metadata_.options();
  task.now_ms = log_.env_.clock->wall_ms();
  task.left_base = std::exchange(unfinished_base_, kNoOffset);
  if (log_.env_.shard->io().has_threads()) task.pace.emplace(log_.env_.shard->metrics());
  run->cleaner = std::make_unique<Cleaner>(std::move(task));
  run->begun_ns = log_.env_.clock->monotonic_ns();
  step(run, done);
}

/// When the rate that is allowed lets the pass go on.
std::int64_t LogUpkeep::due_in_ns(const CompactionRun& run) const {
  const std::int64_t passed_ns = log_.env_.clock->monotonic_ns() - run.begun_ns;
  const auto rate = static_cast<double>(log_.metadata_.options().cleaner_bytes_per_second_max);
  const auto wanted_ns =
      static_cast<std::int64_t>(static_cast<double>(run.cleaner->bytes_moved()) * 1e9 / rate);
  return wanted_ns - passed_ns;
}

void LogUpkeep::step(const std::shared_ptr<CompactionRun>& run, const StepDone& done) {
  if (run->ahead) {
    const Result<Cleaner::Next> next = *std::exchange(run->ahead, {});
    end_step(run, next, done);
    return;
  }
  if (const std::int64_t wait_ns = due_in_ns(*run); wait_ns > 0) {
    CompactionStep later;
    later.wait_ns = wait_ns;
    done(later);
    return;
  }
  auto next = std::make_shared<std::optional<Result<Cleaner::Next>>>();
  log_.checkpoints_.background(
      [run, next, root = log_.env_.root, name = log_.name()]() -> Status {
        *next = run->cleaner->step();
        const Result<Cleaner::Next>& stepped = **next;
        if (!stepped.ok() || *stepped != Cleaner::Next::kSwap) return {};
        // A replay of what a crash has left would write to the old segments' places.
        const Status settled = root->left_journal().settle(name);
        if (!settled.ok()) *next = settled.error();
        return {};
      },
      [this, run, next, done](const Status&) { end_step(run, **next, done); },
      &log_.env_.lane->executor());
}

void LogUpkeep::end_step(const std::shared_ptr<CompactionRun>& run,
                         const Result<Cleaner::Next>& next, const StepDone& done) {
  unfinished_base_ = run->cleaner->writing_base();
  if (!next.ok()) {
    // Only a deletion takes a segment's file away.
    const bool deleted = next.error().code == ErrorCode::kNotFound;
    done(deleted ? changed_meanwhile(log_.directory()) : next.error());
    return;
  }
  switch (*next) {
    case Cleaner::Next::kStep:
      done(CompactionStep{});
      return;
    case Cleaner::Next::kSwap:
      swap_and_step(run, done);
      return;
    case Cleaner::Next::kDone:
      finish_pass(*run, done);
      return;
  }
}

/// The disk has to do with the segment that was written, and the processor with the next one.
void LogUpkeep::swap_and_step(const std::shared_ptr<CompactionRun>& run, const StepDone& done) {
  struct Both {
    int under_way = 1;
    Result<CompactionStep> swapped = CompactionStep{};
  };
  auto both = std::make_shared<Both>();
  const auto end_one = [both, done] {
    if (--both->under_way == 0) done(both->swapped);
  };
  CleanedSegment cleaned = run->cleaner->take_segment();
  unfinished_base_ = kNoOffset;  // from here on `give_up` removes it
  if (due_in_ns(*run) <= 0) {
    ++both->under_way;
    log_.checkpoints_.background(
        [run]() -> Status {
          run->ahead = run->cleaner->step();
          return {};
        },
        [this, run, end_one](const Status&) {
          unfinished_base_ = run->cleaner->writing_base();
          end_one();
        },
        &log_.env_.lane->executor());
  }
  save(std::move(cleaned), [both, end_one](const Result<CompactionStep>& swapped) {
    both->swapped = swapped;
    end_one();
  });
}

void LogUpkeep::save(CleanedSegment cleaned, const StepDone& done) {
  auto saved = std::make_shared<CleanedSegment>(std::move(cleaned));
  log_.checkpoints_.background([&files = *log_.env_.files, directory = log_.directory(),
                                saved] { return save_cleaned(files, directory, *saved); },
                               [this, saved, done](const Status& status) {
                                 if (status.ok()) {
                                   void_entries(std::move(*saved), done);
                                   return;
                                 }
                                 const bool deleted = status.error().code == ErrorCode::kNotFound;
                                 swap_.emplace();
                                 swap_->cleaned = std::move(*saved);
                                 give_up(deleted ? changed_meanwhile(log_.directory()) : status,
                                         done);
                               });
}

/// Where the segments that the cleaned one was made of stand in the list, if they all do.
std::optional<std::size_t> LogUpkeep::place_of_sources() const {
  const std::vector<std::shared_ptr<LogSegment>>& segments = log_.list_->segments;
  const std::vector<std::shared_ptr<LogSegment>>& sources = swap_->cleaned.sources;
  const auto found = std::search(segments.begin(), segments.end(), sources.begin(), sources.end());
  if (found == segments.end() || log_.state_ != LogCore::State::kOpen) return std::nullopt;
  return static_cast<std::size_t>(found - segments.begin());
}

/// Entries of a shared journal name places in the old segments, which are synced: a replay would
/// write there after a power cut.
void LogUpkeep::void_entries(CleanedSegment cleaned, const StepDone& done) {
  JournalWriter* const journal = log_.env_.root->journal();
  JournalLog* const entries =
      journal == nullptr ? nullptr : journal->find_log(log_.metadata_.name());
  if (entries == nullptr) {
    begin_swap(std::move(cleaned), done);
    return;
  }
  const Offset end = cleaned.sources.back()->next_offset();
  journal->void_entries(
      *entries, end,
      [this, self = log_.shared_from_this(),
       kept = std::make_shared<CleanedSegment>(std::move(cleaned)), done](const Status& status) {
        if (log_.state_ == LogCore::State::kClosed) {  // its files may be another's by now
          done(log_.check_open().error());
          return;
        }
        if (status.ok()) {
          begin_swap(std::move(*kept), done);
          return;
        }
        swap_.emplace();
        swap_->cleaned = std::move(*kept);
        give_up(status, done);
      });
}

/// The sidecar first: an opening in the middle of the swap would miss batches else.
void LogUpkeep::begin_swap(CleanedSegment cleaned, const StepDone& done) {
  swap_.emplace();
  swap_->cleaned = std::move(cleaned);
  if (!place_of_sources()) {
    give_up(changed_meanwhile(log_.directory()), done);
    return;
  }
  log_.save_sidecar([this, self = log_.shared_from_this(), done](const Status& saved) {
    if (!swap_) {  // loaded anew
      done(changed_meanwhile(log_.directory()));
    } else if (saved.ok() && place_of_sources()) {
      commit(done);
    } else {
      give_up(saved.ok() ? changed_meanwhile(log_.directory()) : saved, done);
    }
  });
  log_.writer_->request_sync();
  log_.writer_->pump();
}

/// From here to the end the tasks follow each other without a gap, so whoever waits for the log to
/// be idle, to cut or to close it, finds the swap done.
void LogUpkeep::commit(const StepDone& done) {
  renaming_ = true;
  auto outcome = std::make_shared<SwapOutcome>();
  log_.checkpoints_.background(
      [&files = *log_.env_.files, directory = log_.directory(),
       base = swap_->cleaned.facts.base_offset, outcome]() -> Status {
        *outcome = commit_swap(files, directory, base);
        return {};
      },
      [this, outcome, done](const Status&) {
        if (outcome->status.ok() && log_.state_ != LogCore::State::kClosed) {
          show_cleaned();
          finish(done);
        } else if (outcome->status.ok()) {
          end_renaming();  // abandoned: the next opening goes on
          done(log_.check_open().error());
        } else if (outcome->half_done) {
          fail(outcome->status.error(), done);
        } else {
          end_renaming();
          give_up(outcome->status, done);
        }
      });
}

/// Readers get the new segment, and keep its file and indexes open until it has its final name.
void LogUpkeep::show_cleaned() {
  const CleanedSegment& cleaned = swap_->cleaned;
  auto list = std::make_shared<SegmentList>(*log_.list_);
  const auto place = std::search(list->segments.begin(), list->segments.end(),
                                 cleaned.sources.begin(), cleaned.sources.end());
  ONCELOG_ASSERT(place != list->segments.end());  // nothing else removes segments meanwhile
  const Offset base = cleaned.facts.base_offset;
  swap_->segment =
      std::make_shared<LogSegment>(*log_.env_.cache, log_.directory() + '/' + file_stem(base),
                                   cleaned.facts, log_.metadata_.options().segment_index_bytes);
  swap_->segment->set_suffix(std::string(suffix_of(FileStage::kSwap)));
  swap_->segment->pin(cleaned.file, cleaned.indexes);
  *place = swap_->segment;
  list->segments.erase(place + 1, place + static_cast<std::ptrdiff_t>(cleaned.sources.size()));
  publish_list(list);
}

void LogUpkeep::finish(const StepDone& done) {
  auto deleted = std::make_shared<std::vector<std::string>>();
  log_.checkpoints_.background(
      [&files = *log_.env_.files, directory = log_.directory(), sources = swap_->cleaned.sources,
       next_offset = swap_->segment->next_offset(),
       deleted] { return finish_swap(files, directory, sources, next_offset, *deleted); },
      [this, deleted, done](const Status& finished) {
        add_deleted(*deleted);
        if (!finished.ok()) {
          fail(finished.error(), done);
          return;
        }
        swap_->segment->set_suffix("");
        swap_->segment->unpin();
        for (const std::shared_ptr<LogSegment>& source : swap_->cleaned.sources) {
          const Offset base = source->base_offset();
          if (base != swap_->segment->base_offset()) log_.checkpoints_.forget_snapshot_file(base);
          log_.env_.cache->forget(*source);  // a file that is open keeps its space
        }
        swap_.reset();
        log_.sidecar_stale_ = true;
        end_renaming();
        done(CompactionStep{});
      });
}

/// Nothing of the log has changed yet: what was written goes.
void LogUpkeep::give_up(const Status& why, const StepDone& done) {
  const Offset base = swap_->cleaned.facts.base_offset;
  swap_.reset();
  log_.checkpoints_.background([&files = *log_.env_.files, directory = log_.directory(),
                                base] { return remove_cleaned_files(files, directory, base); },
                               [why, done](const Status&) { done(why.error()); });
}

/// Which segments hold is for a recovery to find out, as after any write that was not finished.
void LogUpkeep::fail(const Error& error, const StepDone& done) {
  log_.writer_->abandon(error);
  log_.on_writer_failed(error);
  end_renaming();
  done(error);
}

void LogUpkeep::end_renaming() {
  renaming_ = false;
  for (const std::function<void()>& waiting : std::exchange(after_renaming_, {}))
    waiting();
}

void LogUpkeep::list_replaced(Sidecar& sidecar) const {
  if (!swap_) return;
  const std::vector<std::shared_ptr<LogSegment>>& sources = swap_->cleaned.sources;
  for (const std::shared_ptr<LogSegment>& source : sources)
    sidecar.replaced.push_back(source->facts());
  if (swap_->segment) return;  // in the list already
  const auto first = std::find_if(sidecar.sealed.begin(), sidecar.sealed.end(),
                                  [&](const SidecarSegment& segment) {
                                    return segment.base_offset == sources.front()->base_offset();
                                  });
  if (first == sidecar.sealed.end()) return;
  *first = swap_->cleaned.facts;
  sidecar.sealed.erase(first + 1, first + static_cast<std::ptrdiff_t>(sources.size()));
}

void LogUpkeep::finish_pass(const CompactionRun& run, const StepDone& done) {
  CompactionStep last;
  last.done = true;
  last.result = run.cleaner->result();
  log_.env_.shard->metrics().count_compaction(last.result);
  for (std::size_t i = 0; i < std::min(last.result.skipped.size(), kSkipsTold); ++i) {
    log_.env_.notify(StoreEvent::Kind::kDamaged, log_.metadata_.name(),
                     "compaction left as it is: " + last.result.skipped[i].what);
  }
  // The checkpoint last: without it the same is cleaned again.
  log_.env_.root->set_cleaned_to(log_.metadata_.name(),
                                 std::max(run.range.first_dirty, last.result.cleaned_to));
  log_.checkpoints_.write_root(
      [this, self = log_.shared_from_this(), last, done](const Status& written) {
        if (!written.ok() || log_.state_ != LogCore::State::kOpen) {
          if (written.ok()) {
            done(last);
          } else {
            done(written.error());
          }
          return;
        }
        log_.save_sidecar([last, done](const Status&) { done(last); });
        log_.writer_->request_sync();
        log_.writer_->pump();
      });
}

}  // namespace oncelog
