// The steps of a compaction pass.
#include "txn/engine/maintenance/compactor.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/engine/compaction/group_writer.h"
#include "txn/engine/segment/segment_files.h"

namespace oncelog {
namespace {

constexpr std::size_t kSkipEventsMax = 10;  // events per pass

std::string describe_compaction(const CompactionResult& pass) {
  std::string text = "compaction removed ";
  text += std::to_string(pass.records_read - pass.records_written) + " of " +
          std::to_string(pass.records_read) + " records below offset " +
          std::to_string(pass.cleaned_to) + " (" + std::to_string(pass.records_without_key) +
          " without a key); " + std::to_string(pass.bytes_read) + " bytes before, " +
          std::to_string(pass.bytes_written) + " after";
  return text;
}

}  // namespace

Compactor::Compactor(const LogContext& log, DerivedFileWriter& derived_files, LogTail& tail,
                     CheckpointScheduler& checkpoint_scheduler, SegmentSwapper& swapper)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      gate_(log.gate),
      damage_(log.damage),
      derived_files_(derived_files),
      tail_(tail),
      checkpoint_scheduler_(checkpoint_scheduler),
      swapper_(swapper) {}

/// Only segments that end at or below this offset may be replaced.
Offset Compactor::compactable_end() const {
  return std::min(derived_files_.recovery_point(),
                  gate_.available_end(LogOperation::kCompaction, 0));
}

std::optional<CorruptSegment> Compactor::first_corrupt_segment() const {
  std::vector<CorruptSegment> corrupt =
      damage_.corrupt_segments(segments_.all().front()->base_offset());
  return corrupt.empty() ? std::nullopt : std::optional(std::move(corrupt.front()));
}

Cleanable Compactor::cleanable() const {
  std::vector<CleanableSegment> segments;
  segments.reserve(segments_.all().size());
  for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
    segments.push_back({segment->base_offset(), segment->size(), segment->largest_timestamp(),
                        segment->summary().first_batch_timestamp});
  }
  const OffsetSnapshot offsets = tail_.current_offsets();
  CleaningLimits limits;
  limits.log_start = segments_.local_start().offset;
  limits.log_end = offsets.written_end;
  limits.cleaned_to = env_.data_dir->cleaned_to(metadata_.name());
  limits.safe_end = std::min(offsets.last_stable, compactable_end());
  if (const std::optional<CorruptSegment> corrupt = first_corrupt_segment())
    limits.safe_end = std::min(limits.safe_end, corrupt->base_offset);
  limits.now_ms = env_.clock->wall_ms();
  limits.lag_min_ms = metadata_.options().min_compaction_lag_ms;
  limits.lag_max_ms = metadata_.options().max_compaction_lag_ms;
  return find_cleanable(segments, limits);
}

bool Compactor::is_due(const Cleanable& range) const {
  return range.dirty_bytes > 0 &&
         (range.overdue || range.dirty_ratio() > metadata_.options().min_cleanable_dirty_ratio);
}

double Compactor::compaction_wanted() const {
  const bool possible = lifecycle_.is_open() && !lifecycle_.read_only();
  if (!possible || !metadata_.options().cleanup_compact) return 0;
  const Cleanable range = cleanable();
  if (!is_due(range)) return 0;
  return range.overdue ? 1 + range.dirty_ratio() : range.dirty_ratio();
}

bool Compactor::has_outgrown_live_state() const {
  constexpr std::int64_t kGrowthBytesMin = 1 << 20;
  constexpr std::int64_t kRewritesPerByteMax = 8;
  if (!lifecycle_.is_open() || lifecycle_.read_only() || !metadata_.options().cleanup_compact)
    return false;
  const std::int64_t active_bytes = segments_.active()->size();
  if (segments_.all().size() == 1) return active_bytes >= kGrowthBytesMin;
  const Cleanable range = cleanable();
  return active_bytes + range.dirty_bytes >=
         std::max(kGrowthBytesMin, range.clean_bytes / kRewritesPerByteMax);
}

Status Compactor::check_compaction(const CompactionRun& run) const {
  ONCELOG_TRY(lifecycle_.check_writable());
  if (!metadata_.options().cleanup_compact) {
    return make_error(ErrorCode::kPolicyViolation, "cleanup.policy does not include \"compact\"")
        .at(metadata_.directory());
  }
  if (env_.data_dir->reserve().is_full()) {
    return make_error(ErrorCode::kDiskFull,
                      "the disk is full, and compaction needs space for the new segments")
        .at(metadata_.directory());
  }
  if (!lifecycle_.is_open() || run.is_outdated()) {
    return concurrent_change_error(metadata_.directory());
  }
  if (run.admission) return {};
  const std::optional<LogOperation> blocker = gate_.blocker(LogOperation::kCompaction);
  if (!blocker) return {};
  if (conflict_of(*blocker, LogOperation::kCompaction) == Conflict::kCancels)
    return concurrent_change_error(metadata_.directory());
  return make_error(ErrorCode::kBusy, blocker == LogOperation::kIndexRepair
                                          ? "a scrub is rewriting the log's indexes; retry"
                                          : "another compaction of the log is in progress")
      .at(metadata_.directory());
}

Task<Result<CompactionStep>> Compactor::compact(std::shared_ptr<CompactionRun> run) {
  Task<Result<CompactionStep>> next = advance(run);
  Result<CompactionStep> result = co_await next;
  const bool has_ended = !result.ok() || result->done;
  if (has_ended) co_await remove_unfinished(*run);
  co_return result;
}

/// Removes the copy that a pass was writing when it failed or found corruption. If the log is not
/// open or this fails too, the reload, close or next pass does so.
Task<Signal> Compactor::remove_unfinished(CompactionRun& run) {
  const Offset base = unfinished_base_;
  if (base == kNoOffset || !run.admission || run.admission->is_cancelled() || !lifecycle_.is_open())
    co_return Signal();
  run.has_discarded = true;
  const auto remove = [&] {
    return remove_cleaned_files(*env_.files, metadata_.directory(), base);
  };
  const Status removed = co_await tasks_.on_executor(remove);
  if (removed.ok()) unfinished_base_ = kNoOffset;
  co_return Signal();
}

Task<Result<CompactionStep>> Compactor::advance(std::shared_ptr<CompactionRun> run) {
  // Like any other write, a new pass makes a suspended log reload.
  if (!run->cleaner && lifecycle_.is(LogPhase::kSuspended) && !env_.data_dir->reserve().is_full())
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
  const Status allowed = check_compaction(*run);
  if (!allowed.ok()) co_return co_await fail_pass(*run, allowed.error());
  if (run->cleaner) co_return co_await step(*run);

  if (!run->admission) run->admission = gate_.hold(LogOperation::kCompaction);
  if (!run->options.only_if_due) ONCELOG_CO_TRY(co_await seal_first());
  ONCELOG_CO_TRY(check_compaction(*run));
  run->range = cleanable();
  if (run->options.only_if_due && !is_due(run->range)) {
    CompactionStep nothing{.done = true};
    CompactionResult& result = nothing.result;
    result.cleaned_from = result.cleaned_to = result.cleanable_to = run->range.first_dirty;
    co_return nothing;
  }
  ONCELOG_CO_TRY(co_await start_cleaner(*run));
  co_return co_await step(*run);
}

/// Waits until the indexes of recently rolled segments are saved, so that the pass can include
/// them.
Task<Status> Compactor::seal_first() {
  const Offset active_base = segments_.active()->base_offset();
  if (compactable_end() >= active_base) co_return Status();
  ONCELOG_CO_TRY(
      co_await completion([&](const Done& done) { tail_.flush(done, FlushKind::kSegments); }));
  co_await completion<Signal>([&](const auto& then) { derived_files_.when_sealed(then); });
  const Offset sealed_end = std::min(active_base, segments_.active()->base_offset());
  if (lifecycle_.is_open() && derived_files_.advance_recovery_point(sealed_end))
    derived_files_.write_offset_checkpoints();
  co_return Status();
}

/// Collects the live producers, one bucket of the table per message, so that appends are not
/// delayed. A producer that appends meanwhile keeps one unnecessary empty batch.
Task<Status> Compactor::start_cleaner(CompactionRun& run) {
  CleaningTask task;
  const auto add = [&](const KnownProducer& producer) {
    if (!producer.has_batches()) {
      task.producers.add_without_data({producer.id, producer.epoch});
    } else if (producer.last_offset() < run.range.end) {
      task.producers.add_last_batch(producer.last_offset());
    }
  };
  for (std::size_t bucket = 0; bucket < tail_.producers().producers().bucket_count(); ++bucket) {
    tail_.producers().producers().visit_sample(bucket, add);
    co_await completion<Signal>([&](const auto& then) { env_.route->post(then); });
    ONCELOG_CO_TRY(check_compaction(run));
  }
  task.producers.sort();
  task.files = env_.files;
  task.directory = metadata_.directory();
  task.list = segments_.view().segments();
  task.first_dirty = run.range.first_dirty;
  task.end = run.range.end;
  task.options = metadata_.options();
  task.now_ms = env_.clock->wall_ms();
  leftover_bases_.merge(swapper_.take_unswapped_bases());
  if (unfinished_base_ != kNoOffset)
    leftover_bases_.insert(std::exchange(unfinished_base_, kNoOffset));
  task.leftover_bases.assign(leftover_bases_.begin(), leftover_bases_.end());
  run.cleaner = std::make_unique<Cleaner>(std::move(task));
  run.begun_ns = env_.clock->monotonic_ns();
  co_return Status();
}

/// Returns the time until the rate limit allows the next step.
std::int64_t Compactor::due_in_ns(const CompactionRun& run) const {
  const std::int64_t passed_ns = env_.clock->monotonic_ns() - run.begun_ns;
  const auto rate = static_cast<double>(metadata_.options().cleaner_bytes_per_second_max);
  const auto wanted_ns =
      static_cast<std::int64_t>(static_cast<double>(run.cleaner->bytes_moved()) * 1e9 / rate);
  return wanted_ns - passed_ns;
}

/// Cleans a few megabytes, and sets `run.ahead`.
void Compactor::clean_ahead(CompactionRun& run, const Done& done) {
  const auto clean = [this, &run]() -> Status {
    const Result<Cleaner::Next>& next = run.ahead.emplace(run.cleaner->step());
    if (!next.ok() || *next != Cleaner::Next::kSwap) return {};
    // A replay of the journal left by a crash would write at positions of the old segments.
    const Status synced = env_.data_dir->replayed_journal().sync_and_release(metadata_.name());
    if (!synced.ok()) run.ahead = synced.error();
    return {};
  };
  const auto end = [this, &run, done](const Status&) {
    unfinished_base_ = run.cleaner->writing_base();
    done({});
  };
  tasks_.run(clean, end, &env_.maintenance->executor());
}

Task<Result<CompactionStep>> Compactor::step(CompactionRun& run) {
  if (!run.ahead) {
    if (const std::int64_t wait_ns = due_in_ns(run); wait_ns > 0)
      co_return CompactionStep{.wait_ns = wait_ns};
    ONCELOG_CO_TRY(co_await completion([&](const Done& done) { clean_ahead(run, done); }));
  }
  Result<Cleaner::Next> next = *std::exchange(run.ahead, {});
  if (!next.ok()) {
    const Error error = classify_failure(run, next.error());
    if (error.code != ErrorCode::kDamaged) co_return co_await fail_pass(run, error);
    run.corruption = error;
    next = Cleaner::Next::kDone;
  }
  leftover_bases_.clear();  // the first step has removed their files
  if (*next == Cleaner::Next::kSwap) {
    ONCELOG_CO_TRY(co_await completion([&](const Done& done) { swap_and_step(run, done); }));
  } else if (*next == Cleaner::Next::kDone) {
    if (run.pending->copies.empty()) co_return co_await finish_pass(run);
    Task<Status> swap = swapper_.swap_all(std::exchange(*run.pending, {}));
    ONCELOG_CO_TRY(co_await swap);
    run.ahead = Cleaner::Next::kDone;
  }
  co_return CompactionStep();
}

/// Reports a damaged file of the log, unless retention has removed its segment.
Error Compactor::classify_failure(const CompactionRun& run, const Error& error) {
  const std::optional<Offset> base = segment_of(error);
  const bool is_live =
      base && *base >= segments_.all().front()->base_offset() && !lifecycle_.is(LogPhase::kClosed);
  if (!is_live) {
    const bool is_deleted = error.code == ErrorCode::kNotFound || error.code == ErrorCode::kDamaged;
    return is_deleted ? concurrent_change_error(metadata_.directory()) : error;
  }
  if (run.cleaner->has_failed())
    damage_.on_read_error("compaction", error, run.cleaner->unconfirmed_end());
  return error;
}

/// If the log is not open, the reload, close or next pass removes the pending copies.
Task<Error> Compactor::fail_pass(CompactionRun& run, const Error& error) {
  if (run.pending->copies.empty() || run.is_outdated() || !lifecycle_.is_open()) co_return error;
  run.has_discarded = true;
  Task<Status> discard = swapper_.discard(std::exchange(*run.pending, {}), error);
  const Status why = co_await discard;
  co_return why.error();
}

/// Swaps the finished segment, which is I/O-bound, concurrently with the next cleaning step.
void Compactor::swap_and_step(CompactionRun& run, const Done& done) {
  const bool cleans = due_in_ns(run) <= 0;
  const auto first = std::make_shared<std::optional<Status>>();
  const Done end_one = [first, done](const Status& status) {
    if (first->has_value()) return done(status.ok() ? **first : status);
    *first = status;
  };
  CleanedSegment cleaned = run.cleaner->take_segment();
  unfinished_base_ = kNoOffset;  // from here on the swapper removes it
  cleans ? clean_ahead(run, end_one) : end_one({});
  tasks_.start(swapper_.add(run.pending, std::move(cleaned)), end_one);
}

Task<Result<CompactionStep>> Compactor::finish_pass(const CompactionRun& run) {
  ONCELOG_ASSERT(run.cleaner != nullptr && run.pending->copies.empty());
  CompactionStep last;
  last.done = true;
  last.result = run.cleaner->result();
  env_.shard->metrics().count_compaction(last.result);
  if (last.result.records_written < last.result.records_read) {
    env_.notify(StoreEvent::Kind::kCompacted, metadata_.name(), describe_compaction(last.result));
  }
  for (std::size_t i = 0; i < std::min(last.result.skipped.size(), kSkipEventsMax); ++i) {
    env_.notify(StoreEvent::Kind::kDamaged, metadata_.name(),
                "compaction skipped unreadable data: " + last.result.skipped[i].what);
  }
  if (run.corruption) {
    last.result.cleaned_to = last.result.cleaned_from;
    last.result.skipped.push_back({run.corruption->offset, to_string(*run.corruption)});
  } else if (const std::optional<CorruptSegment> corrupt = first_corrupt_segment()) {
    last.result.skipped.push_back({corrupt->error.offset, to_string(corrupt->error)});
  }
  // Write the cleaner checkpoint last. If it is lost, the range is only cleaned again.
  env_.data_dir->set_cleaned_to(metadata_.name(),
                                std::max(run.range.first_dirty, last.result.cleaned_to));
  ONCELOG_CO_TRY(co_await completion(
      [&](const Done& done) { derived_files_.write_offset_checkpoints(done); }));
  if (!lifecycle_.is_open()) co_return last;
  std::ignore = co_await completion([&](const Done& done) {
    checkpoint_scheduler_.save_sidecar(done);
    tail_.start_sync();
  });
  co_return last;
}

std::vector<std::string> Compactor::unfinished_files() const {
  std::set<Offset> bases = swapper_.unswapped_bases();
  bases.insert(leftover_bases_.begin(), leftover_bases_.end());
  if (unfinished_base_ != kNoOffset) bases.insert(unfinished_base_);
  std::vector<std::string> paths;
  paths.reserve(bases.size() * kSegmentFileKinds.size());
  for (const Offset base : bases) {
    for (const FileKind kind : kSegmentFileKinds)
      paths.push_back(metadata_.directory() + '/' + file_name(kind, base, FileStage::kCleaned));
  }
  return paths;
}

}  // namespace oncelog
