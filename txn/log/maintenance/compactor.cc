// The steps of a compaction pass.
#include "txn/log/maintenance/compactor.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "recovery/plan/deleted_gap.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"
#include "txn/log/compaction/group_writer.h"
#include "txn/log/segment/segment_files.h"
#include "txn/records/internal_records.h"

namespace oncelog {
namespace {

constexpr std::size_t kSkipEventsMax = 10;  // events per pass

std::string describe_compaction(const CompactionResult& pass) {
  std::string text = "compaction removed ";
  text += std::to_string(pass.records_read - pass.records_written) + " of " +
          std::to_string(pass.records_read) + " records below offset " +
          std::to_string(pass.cleaned_to) + " (" + std::to_string(pass.records_without_key) +
          " without a key); " + std::to_string(pass.bytes_read) + " bytes read, " +
          std::to_string(pass.bytes_written) + " written";
  return text;
}

Status check_compaction_options(const TopicPartition& name, const CompactionOptions& options) {
  if (!options.drop_undecodable || (is_internal_topic(name.topic) && !options.only_if_due))
    return {};
  return make_error(ErrorCode::kInvalidArgument,
                    options.only_if_due
                        ? "drop_undecodable and only_if_due exclude each other"
                        : "only __consumer_offsets and __transaction_state have records that a "
                          "coordinator decodes")
      .at(to_string(name));
}

/// If compaction moved a gap of `is_deleted_gap` inside a segment, the transactions before it could
/// stay open permanently. Only the last one matters, and keeping all would cost one segment swap
/// per gap.
Offset end_of_last_gap_below(const SegmentList& list, Offset log_start) {
  Offset end = kNoOffset;
  for (std::size_t i = 1; i < list.segments.size(); ++i) {
    const Offset base = list.segments[i]->base_offset();
    if (is_deleted_gap(list.segments[i - 1]->next_offset(), base, log_start)) end = base;
  }
  return end;
}

}  // namespace

Compactor::Compactor(const LogContext& log, DerivedFileWriter& derived_files, LogWriter& writer,
                     SegmentRoller& roller, CheckpointScheduler& checkpoint_scheduler,
                     SegmentSwapper& swapper)
    : env_(log.env),
      metadata_(log.metadata),
      lifecycle_(log.lifecycle),
      tasks_(log.tasks),
      segments_(log.segments),
      gate_(log.gate),
      damage_(log.damage),
      background_(log.background),
      derived_files_(derived_files),
      writer_(writer),
      roller_(roller),
      checkpoint_scheduler_(checkpoint_scheduler),
      swapper_(swapper),
      hasher_(log, writer, checkpoint_scheduler) {}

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

Cleanable Compactor::cleanable(bool drops_undecodable) const {
  std::vector<CleanableSegment> segments;
  segments.reserve(segments_.all().size());
  for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
    segments.push_back({segment->base_offset(), segment->size(), segment->largest_timestamp(),
                        segment->summary().first_batch_timestamp});
  }
  const OffsetSnapshot offsets = writer_.current_offsets();
  CleaningLimits limits;
  limits.log_start = segments_.local_start().offset;
  limits.log_end = offsets.written_end;
  limits.cleaned_to = env_.data_dir->cleaned_to(metadata_.name());
  limits.safe_end =
      drops_undecodable ? compactable_end() : std::min(offsets.last_stable, compactable_end());
  if (const std::optional<CorruptSegment> corrupt = first_corrupt_segment())
    limits.safe_end = std::min(limits.safe_end, corrupt->base_offset);
  limits.now_ms = env_.clock->wall_ms();
  limits.lag_min_ms = drops_undecodable ? 0 : metadata_.options().min_compaction_lag_ms;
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

Status Compactor::check_compaction(const Pass& run) const {
  ONCELOG_TRY(lifecycle_.check_writable());
  if (!metadata_.options().cleanup_compact) {
    return make_error(ErrorCode::kPolicyViolation, "cleanup.policy does not include \"compact\"")
        .at(metadata_.directory());
  }
  if (env_.data_dir->reserve().is_full() && !run.has_room) {
    return make_error(ErrorCode::kDiskFull,
                      "the disk is full, and compaction needs space for the new segments")
        .at(metadata_.directory());
  }
  if (!lifecycle_.is_open() || (run.admission && run.admission->is_cancelled())) {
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

Task<Result<CompactionResult>> Compactor::compact(CompactionRequest request) {
  ONCELOG_CO_TRY(check_compaction_options(metadata_.name(), request.options));
  if (request.rolls_first) {
    const Result<Offset> rolled =
        co_await completion<Result<Offset>>([&](const auto& done) { roller_.roll(done); });
    ONCELOG_CO_TRY(rolled.status());
    last_roll_ = *rolled;
    // Leaves the writer's callback.
    co_await completion<Signal>([&](const auto& then) { env_.route->post(then); });
  }
  // Like any other write, a new pass makes a suspended log reload.
  if (lifecycle_.is(LogPhase::kSuspended) &&
      (request.has_room || !env_.data_dir->reserve().is_full()))
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
  Pass run;
  run.deadline_ns = request.deadline_ns;
  run.has_room = request.has_room;
  run.map_bytes_min = request.map_bytes_min;
  ONCELOG_CO_TRY(check_compaction(run));
  run.admission = gate_.hold(LogOperation::kCompaction);
  if (!request.options.only_if_due) ONCELOG_CO_TRY(co_await seal_first());
  ONCELOG_CO_TRY(check_compaction(run));
  run.drops_undecodable = request.options.drop_undecodable;
  run.range = cleanable(run.drops_undecodable);
  if (request.options.only_if_due && !is_due(run.range)) {
    CompactionResult nothing;
    nothing.cleaned_from = nothing.cleaned_to = nothing.cleanable_to = run.range.first_dirty;
    co_return nothing;
  }
  ONCELOG_CO_TRY(co_await hasher_.hash_below(run.range.end));
  ONCELOG_CO_TRY(check_compaction(run));
  ONCELOG_CO_TRY(co_await start_cleaner(run));
  Result<CompactionResult> result = co_await clean_and_swap(run);
  const Status status = result.status();
  co_await remove_copies(run, status);
  if (status.ok()) background_.record(BackgroundTask::kCompaction, status);  // also if manual
  co_return result;
}

/// Waits until the indexes of recently rolled segments are saved, so that the pass can include
/// them.
Task<Status> Compactor::seal_first() {
  const Offset active_base = segments_.active()->base_offset();
  if (compactable_end() >= active_base) co_return Status();
  ONCELOG_CO_TRY(
      co_await completion([&](const Done& done) { writer_.flush(done, FlushKind::kSegments); }));
  co_await completion<Signal>([&](const auto& then) { derived_files_.when_sealed(then); });
  const Offset sealed_end = std::min(active_base, segments_.active()->base_offset());
  if (lifecycle_.is_open() && derived_files_.advance_recovery_point(sealed_end))
    derived_files_.write_offset_checkpoints();
  co_return Status();
}

/// Collects the live producers, one bucket of the table per message, so that appends are not
/// delayed. A producer that appends meanwhile keeps one unnecessary empty batch.
Task<Status> Compactor::start_cleaner(Pass& run) {
  CleaningTask task;
  const auto add = [&](const KnownProducer& producer) {
    if (!producer.has_batches()) {
      task.producers.add_without_data({producer.id, producer.epoch});
    } else if (producer.last_offset() < run.range.end) {
      task.producers.add_last_batch(producer.last_offset());
    }
  };
  for (std::size_t bucket = 0; bucket < writer_.producers().producers().bucket_count(); ++bucket) {
    writer_.producers().producers().visit_sample(bucket, add);
    co_await completion<Signal>([&](const auto& then) { env_.route->post(then); });
    ONCELOG_CO_TRY(check_compaction(run));
  }
  if (followers_.empty() && writer_.producers().producers().bucket_count() <= 1) {
    task.producers.sort();
  } else {
    const auto prepare = [&] {
      task.producers.sort();
      followers_.catch_up();
      return Status();
    };
    ONCELOG_CO_TRY(co_await tasks_.on_executor(prepare));
    ONCELOG_CO_TRY(check_compaction(run));
  }
  task.files = env_.files;
  task.directory = metadata_.directory();
  task.list = segments_.view().segments();
  task.first_dirty = run.range.first_dirty;
  task.end = run.range.end;
  task.boundary = end_of_last_gap_below(*task.list, segments_.local_start().offset);
  if (run.drops_undecodable) {
    task.first_dirty = task.end;  // no key is mapped
    task.is_unwanted = [name = metadata_.name()](const RecordView& record) {
      return !check_internal_record(name, record).ok();
    };
  }
  task.options = metadata_.options();
  task.options.cleaner_memory_bytes_max =
      std::max(task.options.cleaner_memory_bytes_max, run.map_bytes_min);
  task.now_ms = env_.clock->wall_ms();
  leftover_bases_.merge(swapper_.take_unswapped_bases());
  if (unfinished_base_ != kNoOffset)
    leftover_bases_.insert(std::exchange(unfinished_base_, kNoOffset));
  task.leftover_bases.assign(leftover_bases_.begin(), leftover_bases_.end());
  run.cleaner = std::make_unique<Cleaner>(std::move(task));
  run.begun_ns = env_.clock->monotonic_ns();
  co_return Status();
}

/// Returns the time from which the rate limit allows the next step.
std::int64_t Compactor::next_step_ns(const Pass& run) const {
  const auto rate = static_cast<double>(metadata_.options().cleaner_bytes_per_second_max);
  return run.begun_ns +
         static_cast<std::int64_t>(static_cast<double>(run.cleaner->bytes_moved()) * 1e9 / rate);
}

/// Waits for the rate limit, and fails if the pass must end.
Task<Status> Compactor::until_next_step(const Pass& run) {
  constexpr std::int64_t kSleepNsMax = 100'000'000;  // to notice a cancellation or a new rate
  for (;;) {
    const std::int64_t now_ns = env_.clock->monotonic_ns();
    if (now_ns >= run.deadline_ns) run.admission->stop.request_stop();
    ONCELOG_CO_TRY(check_compaction(run));
    if (run.ahead || now_ns >= next_step_ns(run)) co_return Status();
    const std::int64_t wake_ns =
        std::min(next_step_ns(run), std::min(now_ns + kSleepNsMax, run.deadline_ns));
    const auto sleep = [&](const std::function<void()>& then) {
      // The log may move to another shard meanwhile.
      env_.shard->post_at(wake_ns, [route = env_.route, then] { route->post(then); });
    };
    co_await completion<Signal>(sleep);
  }
}

/// Cleans a few megabytes, and sets `run.ahead`.
void Compactor::clean_ahead(Pass& run, const Done& done) {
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

Task<Result<CompactionResult>> Compactor::clean_and_swap(Pass& run) {
  Status corruption;  // ends the cleaning; finished groups are still swapped
  for (;;) {
    ONCELOG_CO_TRY(co_await until_next_step(run));
    if (!run.ahead)
      ONCELOG_CO_TRY(co_await completion([&](const Done& done) { clean_ahead(run, done); }));
    const Result<Cleaner::Next> next = *std::exchange(run.ahead, {});
    if (!next.ok()) {
      corruption = classify_failure(run, next.error());
      if (corruption.error().code != ErrorCode::kDamaged) co_return corruption.error();
    }
    leftover_bases_.clear();  // the first step has removed their files
    if (!next.ok() || *next == Cleaner::Next::kDone) break;
    if (*next == Cleaner::Next::kSwap)
      ONCELOG_CO_TRY(co_await completion([&](const Done& done) { swap_and_step(run, done); }));
  }
  if (!run.pending.copies.empty()) {
    Task<Status> swap = swapper_.swap_all(std::exchange(run.pending, {}));
    ONCELOG_CO_TRY(co_await swap);
    ONCELOG_CO_TRY(check_compaction(run));
  }
  co_return co_await finish_pass(run, corruption);
}

/// Reports a damaged file of the log, unless retention has removed its segment.
Error Compactor::classify_failure(const Pass& run, const Error& error) {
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

/// Swaps the finished segment, which is I/O-bound, concurrently with the next cleaning step.
void Compactor::swap_and_step(Pass& run, const Done& done) {
  const bool cleans = next_step_ns(run) <= env_.clock->monotonic_ns();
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

Task<Result<CompactionResult>> Compactor::finish_pass(const Pass& run, const Status& corruption) {
  ONCELOG_ASSERT(run.cleaner != nullptr && run.pending.copies.empty());
  CompactionResult result = run.cleaner->result();
  env_.shard->metrics().count_compaction(result);
  if (result.records_written < result.records_read) {
    env_.notify(StoreEvent::Kind::kCompacted, metadata_.name(), describe_compaction(result));
  }
  for (std::size_t i = 0; i < std::min(result.skipped.size(), kSkipEventsMax); ++i) {
    env_.notify(StoreEvent::Kind::kDamaged, metadata_.name(),
                "compaction skipped unreadable data: " + result.skipped[i].what);
  }
  if (!corruption.ok()) {
    result.cleaned_to = result.cleaned_from;
    result.skipped.push_back({corruption.error().offset, to_string(corruption.error())});
  } else if (const std::optional<CorruptSegment> corrupt = first_corrupt_segment()) {
    result.skipped.push_back({corrupt->error.offset, to_string(corrupt->error)});
  }
  // Write the cleaner checkpoint last. If it is lost, the range is only cleaned again.
  const Offset mapped_end = run.drops_undecodable ? 0 : result.cleaned_to;
  env_.data_dir->set_cleaned_to(metadata_.name(), std::max(run.range.first_dirty, mapped_end));
  ONCELOG_CO_TRY(co_await completion(
      [&](const Done& done) { derived_files_.write_offset_checkpoints(done); }));
  if (!lifecycle_.is_open()) co_return result;
  std::ignore = co_await completion([&](const Done& done) {
    checkpoint_scheduler_.save_sidecar(done);
    writer_.start_sync();
  });
  co_return result;
}

/// Removes the copies that a failure or corruption has left. If the pass was cancelled or this
/// fails too, the reload, close or next pass does so.
Task<Signal> Compactor::remove_copies(Pass& run, const Status& why) {
  const auto owns_files = [&] { return !run.admission->is_cancelled() && lifecycle_.is_open(); };
  if (!run.pending.copies.empty() && owns_files()) {
    Task<Status> discard = swapper_.discard(std::exchange(run.pending, {}), why);
    std::ignore = co_await discard;
  }
  const Offset base = unfinished_base_;
  if (base == kNoOffset || !owns_files()) co_return Signal();
  const auto remove = [&] {
    run.cleaner.reset();  // otherwise the shard would free the space, by closing the file
    return remove_cleaned_files(*env_.files, metadata_.directory(), base);
  };
  const Status removed = co_await tasks_.on_executor(remove);
  if (removed.ok()) unfinished_base_ = kNoOffset;
  co_return Signal();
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
