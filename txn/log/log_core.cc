// Log core: construction, load, options and close.
#include "txn/log/log_core.h"

#include <algorithm>

#include "recovery/apply/writable_segment.h"
#include "storage/base/assert.h"
#include "txn/log/append/append_validation.h"
#include "txn/log/append/log_journal.h"
#include "txn/log/log_description.h"
#include "txn/log/remote/kafka_history.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/segment/segment_files.h"
#include "txn/log/state/recovery_options.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

LogCore::LogCore(LogEnvironment env, TopicPartition name, std::string directory,
                 const LogOptions& options)
    : io_(env.io),
      cache_(env.cache),
      route_(*env.shard),
      env_(std::move(env)),
      metadata_(hot_, std::move(name), std::move(directory), options, env_.settings_user),
      lifecycle_(hot_, metadata_, [this] { tasks_.start(reloader_.recover()); }),
      timer_(hot_, env_, [this] { return tick(); }),
      tasks_(hot_, env_, timer_, [this] { return writer_.drain(); }),
      gate_(lifecycle_),
      background_(env_, metadata_, lifecycle_, tasks_),
      damage_([this](std::string message) {
        env_.notify(StoreEvent::Kind::kDamaged, metadata_.name(), std::move(message));
      }),
      reader_(segments_.view(), metadata_, damage_,
              [this] {
                return run_and_wait<std::vector<OngoingTxn>>(route_,
                                                             [this] { return undecided_txns(); });
              }),
      derived_files_(context()),
      sidecar_(context(), derived_files_),
      settings_(context()),
      writer_(context()),
      roller_(context(), derived_files_, sidecar_, writer_),
      appender_(context(), derived_files_, sidecar_, writer_, roller_, reader_,
                [this](bool is_early) {
                  if (CheckpointScheduler* const saves = checkpoints())
                    saves->on_tail_requested(is_early);
                }),
      preparer_(context(), derived_files_, writer_, appender_),
      checkpoint_scheduler_(context(), derived_files_, sidecar_, writer_),
      copy_(context(), [this] { on_copy_changed(); }),
      tiers_(context(), reader_, copy_),
      reaper_(context()),
      retention_(context(), derived_files_, sidecar_, writer_, roller_, reaper_, copy_,
                 checkpoint_scheduler_),
      swapper_(context(),
               {derived_files_, sidecar_, writer_, appender_, checkpoint_scheduler_, reaper_}),
      compactor_(context(), derived_files_, writer_, roller_, checkpoint_scheduler_, swapper_),
      shrinker_(context(), compactor_, reaper_),
      reloader_(context(),
                {derived_files_, writer_, appender_, preparer_, checkpoint_scheduler_, copy_},
                [this](LoadedLog loaded) { return install(std::move(loaded)); }) {
  env_.route = &route_;
}

Status LogCore::install(LoadedLog loaded) {
  ONCELOG_ASSERT(!loaded.segments.empty());
  auto list = std::make_shared<SegmentList>();
  list->damaged = loaded.damaged;
  list->undecided = loaded.undecided;
  list->gaps = metadata_.options().cleanup_compact ? std::vector<GapFinding>{} : loaded.report.gaps;
  for (LoadedSegment& segment : loaded.segments) {
    const std::string stem = directory() + '/' + file_stem(segment.summary.base_offset);
    list->segments.push_back(std::make_shared<LogSegment>(*env_.cache, stem, segment.summary,
                                                          metadata_.options().segment_index_bytes));
  }
  LoadedSegment& active = loaded.segments.back();
  auto indexes = std::make_shared<SegmentIndexes>();
  indexes->offset = std::move(active.offset_index);
  indexes->time = std::move(active.time_index);
  indexes->txn = std::move(active.txn_index);
  const std::shared_ptr<LogSegment>& segment = list->segments.back();
  const std::string path = segment->path(".log");
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                     loaded.read_only ? env_.files->open(path, OpenMode::kRead)
                                      : open_writable_segment(*env_.files, path));
  ONCELOG_TRY_ASSIGN(JournalBinding journal,
                     journal_binding(*env_.files, *env_.data_dir, env_.journal(), name(), loaded));
  if (journal.writer == nullptr) {
    segment->pin(file, indexes);
  } else {
    journal.tail = std::make_shared<TailFile>(file->path(), file);
    segment->pin_tail(journal.tail, indexes);
  }

  ++loads_;
  Offset high_watermark = segments_.high_watermark();
  if (segments_.list() == nullptr) {  // the first load
    timer_.set_owner(weak_from_this());
    tasks_.set_owner(weak_from_this());
    metadata_.set_recovered(std::move(loaded.report), loaded.topic_id);
    lifecycle_.transition(LogPhase::kOpen);
    if (metadata_.options().effective_visibility() == Visibility::kEmbedder) {
      segments_.enable_embedder_high_watermark();
      high_watermark = env_.data_dir->checkpointed_state_of(name()).high_watermark.value_or(0);
    }
  }
  if (!segments_.embedder_sets_high_watermark()) high_watermark = loaded.log_end;
  reaper_.on_reload();
  swapper_.on_reload();
  derived_files_.load(loaded);
  metadata_.set_epochs(loaded.epochs);
  lifecycle_.set_read_only(loaded.read_only);
  reload_watchers_.notify(loaded.log_end);
  const Offset start = std::max(loaded.log_start, copy_.on_load(loaded));
  segments_.load(list, {loaded.log_start}, std::clamp(high_watermark, start, loaded.log_end));
  appender_.load({file, active.summary.size, loaded.log_end, std::move(journal)},
                 std::move(loaded.producers));
  sidecar_.on_load(loaded.unsaved_bytes);
  sidecar_.set_end_offset(segments_.data_end());
  writer_.publish();
  if (const std::optional<SegmentFault>& fault = loaded.unindexed_corruption)
    damage_.on_read_error("recovery", fault->error, fault->unconfirmed_end);
  return {};
}

Status LogCore::validate(Buffer&& bytes, AppendOp& op) {
  op.bytes = std::move(bytes);
  const ValidationRules rules = validation_rules_for(op, hot_, shard().metrics().clock());
  const bool is_plain = has_plain_bytes(op);
  Status valid = hot_.is_internal_topic && op.options.origin == AppendOrigin::kClient
                     ? validate_internal(op, rules, name(), internal_partitions_)
                     : validate_or_defer(op, rules);
  if (valid.ok()) return valid;
  note_refusal(op, valid.error());
  // A broker passes the message on to its clients.
  if (!is_plain || env_.settings_user == SettingsUser::kBroker) return valid;
  return plain_bytes_error(std::move(valid).error());
}

void LogCore::prefetch(const AppendOp& op, int step) {
  if (step == 0) {
    prefetch_lines<2>(&hot_.is_durable);
    prefetch_lines<1>(&env_);
    prefetch_lines<4>(&writer_);
    prefetch_lines<2>(&roller_);
    prefetch_lines<2>(&appender_);
    prefetch_lines<1>(&preparer_);
    return writer_.segment_writer().prefetch();
  }
  if (op.input.batches.empty() || !op.input.batches.front().header.has_producer()) return;
  const ProducerTable& producers = writer_.producers().producers();
  step == 1 ? producers.prefetch_buckets()
            : producers.prefetch(op.input.batches.front().header.producer_id);
}

void LogCore::on_copy_changed() {
  const ManifestCopy::Ptr copy = copy_.get();
  writer_.acks().set_remote_start(copy ? copy->start : kUnlimited);
  lifecycle_.set_needs_restart(copy_.needs_restart() || copy_.refuses_changes());
}

void LogCore::set_loaded_clean() {
  loaded_clean_ = true;
  sidecar_.on_save_started(sidecar_.end_offset());
}

std::int64_t LogCore::tick() {
  reloader_.tick();
  if (lifecycle_.is(LogPhase::kReloading) || lifecycle_.is(LogPhase::kSuspended)) return kNextTick;
  if (!lifecycle_.is_open() || lifecycle_.read_only()) return kNoDeadline;
  const std::int64_t checkpoint_ns = checkpoint_scheduler_.tick(appender_.last_append_ns());
  return std::min({checkpoint_ns, repeat_failed_saves(), retention_.tick(), reaper_.tick()});
}

/// Returns the next deadline.
std::int64_t LogCore::repeat_failed_saves() {
  std::int64_t settings_ns = settings_.retry_ns();
  if (!has_unsaved_settings() || settings_ns <= env_.clock->monotonic_ns()) {
    settings_ns = background_.start_if(
        has_unsaved_settings(), BackgroundTask::kSettings,
        [this](const Done& done) { tasks_.start(save_settings_again(), done); });
  }
  // On a full disk, retention needs the remaining space, so do not retry the derived files.
  // `on_space_changed` wakes the timer when there is space again.
  if (env_.data_dir->reserve().is_full()) return settings_ns;
  const auto write_indexes = [this](const Done& done) {
    derived_files_.when_sealed([this, done] {
      const auto& error = derived_files_.last_error();
      done(error ? Status(*error) : Status());
    });
  };
  const auto save_sidecar = [this](const Done& done) {
    checkpoint_scheduler_.save_sidecar(done);
    writer_.start_sync();
  };
  const auto save_epochs = [this](const Done& done) { derived_files_.ensure_epochs_saved(done); };
  return std::min({settings_ns,
                   background_.start_if(derived_files_.last_error().has_value(),
                                        BackgroundTask::kIndexes, write_indexes),
                   background_.start_if(!derived_files_.epochs_status().ok(),
                                        BackgroundTask::kEpochs, save_epochs),
                   background_.start_if(background_.is_failing(BackgroundTask::kCheckpoint),
                                        BackgroundTask::kCheckpoint, save_sidecar)});
}

Result<LogState> LogCore::state(const LogStateParts& parts) const {
  ONCELOG_TRY(lifecycle_.check_open());
  Result<LogState> state = describe_log(metadata_, segments_, writer_, derived_files_, parts);
  if (!state.ok() || !copy_.is_tiered()) return state;
  const LogOffsets offsets = tiers_.offsets();
  state->log_start = offsets.log_start;
  state->last_stable_offset = offsets.last_stable;
  state->leader_epochs.clear();
  const LeaderEpochCache all = tiers_.epochs();
  for (const EpochEntry& entry : all.entries())
    state->leader_epochs.push_back({entry.epoch, entry.start_offset});
  return state;
}

LogGauges LogCore::gauges() const {
  LogGauges gauges = measure_log(metadata_, lifecycle_, segments_, writer_, compactor_);
  gauges.unsaved_bytes = checkpoint_scheduler_.backlog().file_bytes;
  gauges.corrupt_reads = damage_.corrupt_reads();
  gauges.lost_offsets = damage_.lost_offsets();
  if (lifecycle_.check_writable().ok()) gauges.maintenance_failures = background_.failures();
  if (copy_.is_tiered())
    measure_tiers(copy_, segments_, leading_epoch() && !metadata_.options().remote_copy_disable,
                  gauges);
  return gauges;
}

void LogCore::move_to(const LogDestination& move, const Done& done) {
  tasks_.start(reloader_.move_to(move, [this] { return final_files(); }), done);
}

void LogCore::compact(const CompactionRequest& request, const CompactionDone& done) {
  tasks_.start(compactor_.compact(request), [this, done](Result<CompactionResult> result) {
    shrinker_.on_other_pass_ended();
    if (done) done(std::move(result));
  });
}

Result<Admission> LogCore::wait_for_admission(LogOperation operation) {
  return wait_for<Admission>(route_, [&](const auto& then) { gate_.enter(operation, then); });
}

std::int64_t LogCore::deadline_after(std::int64_t timeout_ms) const {
  constexpr std::int64_t kMillisecondNs = 1'000'000;
  const std::int64_t now_ns = shard().io().clock().monotonic_ns();
  const bool ends = timeout_ms >= 0 && timeout_ms < (kNoDeadline - now_ns) / kMillisecondNs;
  return ends ? now_ns + timeout_ms * kMillisecondNs : kNoDeadline;
}

bool LogCore::is_readable(Offset offset, Isolation isolation) const {
  const OffsetSnapshot offsets = view().offsets();
  return offsets.open && !has_failed() && offset < limit_of(isolation, offsets);
}

bool LogCore::is_usable() {
  return wait_for_status(route_, [this](const Done& done) { done(lifecycle_.check_open()); }).ok();
}

void LogCore::assign_leader_epoch(LeaderEpoch epoch, Done done) {
  const bool is_new = leading_epoch() != epoch;  // a broker repeats the call to probe the disk
  if (is_new) copy_.sync()->invalidate();
  copy_.set_assigned_epoch(epoch);
  gate_.pass(is_new ? LogOperation::kRoleChange : LogOperation::kFlush,
             [this, epoch, done = std::move(done)] { appender_.assign_leader_epoch(epoch, done); });
}

void LogCore::resign_leadership(const Done& done) {
  copy_.set_assigned_epoch(kNoLeaderEpoch);
  if (!lifecycle_.is_open()) appender_.stop_leading();  // its waiters do not wait for the reload
  gate_.pass(LogOperation::kRoleChange, [this, done] { appender_.resign_leadership(done); });
}

void LogCore::when_replicated(LongPoll poll, LeaderEpoch epoch) {
  appender_.when_replicated(std::move(poll), epoch);
}

/// Recovery drops a leader epoch that has no batch, but the log may have uploaded in that epoch. So
/// a log without replicas also considers the writer epoch of its local manifest.
std::optional<LeaderEpoch> LogCore::leading_epoch() const {
  const Leadership& leadership = appender_.leadership();
  const LeaderEpoch assigned = leadership.assigned_epoch();
  if (leadership.has_resigned()) return std::nullopt;
  if (segments_.embedder_sets_high_watermark()) {
    if (assigned < 0 || assigned < metadata_.latest_epoch()) return std::nullopt;
    return assigned;
  }
  const ManifestCopy::Ptr copy = copy_.stored();
  return std::max({assigned, metadata_.latest_epoch(), copy ? copy->writer_epoch : kNoLeaderEpoch});
}

Status LogCore::check_writable_now() const {
  ONCELOG_TRY(lifecycle_.check_writable());
  if (lifecycle_.is_open()) return {};
  return make_error(ErrorCode::kBusy, "the log is being reloaded; retry").at(directory());
}

LogPosition LogCore::accepted_position() const {
  const AppendPlacer& placer = roller_.placer();
  const Offset end = derived_files_.base_for(writer_.ends().accepted_end());
  return {placer.base_offset(), placer.size(), placer.empty() ? placer.base_offset() : end};
}

SegmentWriter* LogCore::stage_appends() {
  const bool is_staged = !has_unplaced_appends() && writer_.segment_writer().stage_queued();
  return is_staged ? &writer_.segment_writer() : nullptr;
}

bool LogCore::can_stage(std::int64_t bytes, std::int64_t others_bytes) {
  constexpr TimestampMs kMarginMs = 1000;  // the record gets its timestamp a little later
  SegmentWriter* const writer = stage_appends();
  if (writer == nullptr || appender_.leadership().has_resigned() ||
      bytes > metadata_.options().message_bytes_max)
    return false;
  const AppendPlacer::Incoming incoming{bytes, accepted_end(), env_.clock->wall_ms() + kMarginMs};
  return !roller_.placer().roll_needed(incoming, hot_.roll, *env_.clock) &&
         writer->can_stage(bytes, others_bytes);
}

std::vector<OngoingTxn> LogCore::undecided_txns() const {
  return writer_.producers().txns().undecided(segments_.view().offsets().written_end);
}

Result<VerificationToken> LogCore::start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                                      Sequence sequence, int transaction_version) {
  ONCELOG_TRY(lifecycle_.check_open());
  return writer_.producers().start_verification(producer_id, epoch, sequence, transaction_version,
                                                env_.clock->wall_ms());
}

void LogCore::require_verification() {
  metadata_.require_verification();
  writer_.producers().set_options(producer_options_of(metadata_.options()));
}

std::size_t LogCore::expire(std::optional<std::size_t> bucket) {
  const std::size_t count = writer_.producers().expire(env_.clock->wall_ms(), bucket);
  if (count > 0) {
    sidecar_.mark_stale();
    timer_.wake();
  }
  return count;
}

Task<Result<std::size_t>> LogCore::expire_when_open() {
  // A reload replaces the table, which would undo the expiry.
  if (lifecycle_.is(LogPhase::kReloading)) std::ignore = co_await gate_.until_resumed();
  ONCELOG_CO_TRY(lifecycle_.check_open());
  co_return expire(std::nullopt);
}

void LogCore::expire_producers_from(std::size_t bucket) {
  if (!lifecycle_.check_open().ok() || lifecycle_.is(LogPhase::kReloading)) return;
  expire(bucket);
  if (bucket + 1 < writer_.producers().producers().bucket_count())
    route().post([self = shared_from_this(), bucket] { self->expire_producers_from(bucket + 1); });
}

std::vector<ScrubbedSegment> LogCore::segments_to_scrub() const {
  std::vector<ScrubbedSegment> out;
  const std::vector<std::shared_ptr<LogSegment>>& segments = segments_.all();
  out.reserve(segments.size());
  bool is_sealed = true;
  for (const std::shared_ptr<LogSegment>& segment : segments) {
    is_sealed = is_sealed && segment != segments.back() && segment != roller_.unfinished_segment();
    if (!is_sealed && (!lifecycle_.is_open() || segment->size() == 0)) continue;
    out.push_back({segment, segment->summary(), is_sealed,
                   is_sealed && segment->pinned_indexes() == nullptr});
  }
  return out;
}

bool LogCore::is_settled(const ScrubbedSegment& scrubbed) const {
  const Offset base = scrubbed.summary.base_offset;
  const std::size_t index = segments_.list()->floor(base);
  return lifecycle_.is_open() && index < segments_.all().size() &&
         segments_.all()[index] == scrubbed.segment &&
         !gate_.blocker(LogOperation::kIndexWrite, {base, base});
}

Task<Status> LogCore::repair_indexes(ScrubbedSegment sealed,
                                     std::shared_ptr<SegmentIndexes> indexes) {
  ONCELOG_CO_TRY(lifecycle_.check_open());
  const Offset base = sealed.summary.base_offset;
  if (!is_settled(sealed) || lifecycle_.read_only() ||
      gate_.blocker(LogOperation::kIndexRepair, {base, base})) {
    co_return make_error(
        ErrorCode::kBusy,
        "cannot rewrite indexes during a truncation, deletion, compaction or other "
        "repair; retry")
        .at(directory());
  }
  const Admission admission = co_await gate_.enter(LogOperation::kIndexRepair);
  admission->segments = {base, base};
  const Status written = co_await tasks_.on_executor(
      [&] { return write_index_files(*env_.files, directory(), base, *indexes); });
  env_.cache->forget(*sealed.segment);  // readers may have loaded the old indexes
  co_return written;
}

Status LogCore::check_tiering(const LogOptions& options) const {
  if (copy_.is_tiered() && metadata_.options().remote_storage_enable)
    return plan_switch(name(), copy_.mode(), metadata_.options(), options).status();
  if (!options.remote_storage_enable) return {};
  const Offset first = segments_.local_start().offset;
  ONCELOG_TRY(check_no_kafka_history(name(), first, env_.data_dir->stored_log_start(name(), first),
                                     metadata_.epochs()));
  return check_can_enable_tiering(name(), !topic_id().empty(), env_.remote->options());
}

bool LogCore::lowers_durability(const LogOptions& options) const {
  return !lifecycle_.read_only() && metadata_.options().durability == Durability::kDurable &&
         (options.durability == Durability::kWritten ||
          options.unsynced_bytes_max > metadata_.options().unsynced_bytes_max);
}

Task<Status> LogCore::reconfigure(SettingsChange change) {
  const Admission admission = co_await gate_.enter(LogOperation::kSettings);
  ONCELOG_CO_TRY(lifecycle_.check_open());
  const LogSettings before = settings_.get();
  const Result<LogSettings> next =
      settings_after(before, change, env_.settings_user, env_.clock->wall_ms());
  ONCELOG_CO_TRY(next.status());
  const LogOptions options = options_in_force(*next, env_.settings_user);
  ONCELOG_CO_TRY(check_tiering(options));
  if (options.segment_index_bytes != metadata_.options().segment_index_bytes) {
    co_return make_error(ErrorCode::kInvalidArgument,
                         "segment.index.bytes cannot change while the log is open");
  }
  const Status stored = co_await store_settings(*next, options);
  if (stored.ok()) {
    env_.check_settings(name(), change.is_by_value() ? metadata_.options() : options, options,
                        env_.settings_user);
    settings_.set({with_replica_modes(next->options), next->origin});
    apply_options(with_replica_modes(options));
  } else if (change.origin) {  // the caller's own copy has the change
    metadata_.set_options(keeping_records_of(metadata_.options(), options));
  }
  if (stored.ok() || !copy_.is_switching()) co_return stored;
  Error error = stored.error();
  error.message +=
      "; remote.storage.enable may be stored with either value, so uploads and local retention "
      "pause until the options are set again";
  notify(StoreEvent::Kind::kWarning, to_string(error));
  co_return error;
}

/// After a failed change of remote.storage.enable, the settings file may hold either value. Do not
/// retry the save then: only a new change of the settings may decide the value.
bool LogCore::has_unsaved_settings() const {
  return settings_.retry_ns() != kNoDeadline && !copy_.is_switching();
}

Task<Status> LogCore::save_settings_again() {
  settings_.save_later();
  const Admission admission = co_await gate_.enter(LogOperation::kSettings);
  ONCELOG_CO_TRY(lifecycle_.check_open());
  if (!has_unsaved_settings()) co_return Status();
  co_return co_await settings_.save_again();
}

/// `options` are those that `settings` put in force.
Task<Status> LogCore::store_settings(const LogSettings& settings, const LogOptions& options) {
  const bool was_switching = copy_.is_switching();
  const Result<SwitchPlan> plan = plan_switch(name(), copy_.mode(), metadata_.options(), options);
  ONCELOG_CO_TRY(plan.status());
  if (plan->interim == TierMode::kSwitching) {
    ONCELOG_CO_TRY(co_await retention_.store_visible_start());
    ONCELOG_CO_TRY(
        co_await completion([&](const Done& done) { copy_.begin_switch(*plan, options, done); }));
  }
  const Status saved = co_await settings_.save(settings, copy_.is_switching());
  if (!saved.ok() && !was_switching && copy_.is_switching() && !options.remote_storage_enable) {
    // Disabling tiered storage failed, which on a full disk usually leaves the settings file
    // unchanged. If so, end the switch, so that local retention resumes and frees space.
    const bool is_unchanged = co_await settings_.are_stored_as_tiered();
    if (is_unchanged) copy_.settle();
  }
  ONCELOG_CO_TRY(saved);

  ONCELOG_CO_TRY(lifecycle_.check_open());
  if (lowers_durability(options)) {
    // A sidecar written during a reload would describe data that is being discarded.
    ONCELOG_CO_TRY(co_await gate_.until_resumed());
    // Record the larger limit on unsynced data before a crash can leave that much.
    const bool unlimited = options.durability == Durability::kWritten;
    sidecar_.raise_unsynced_bytes_max(unlimited ? kUnsyncedUnlimited : options.unsynced_bytes_max);
    ONCELOG_CO_TRY(
        co_await completion([&](const Done& done) { checkpoint_scheduler_.save_sidecar(done); }));
  }
  const ManifestCopy::Ptr copy = copy_.get();
  const bool deletes_all_before_start = plan->after_settings == ManifestEdit::kEmptyForDeletion &&
                                        copy && copy->end >= segments_.local_start().offset;
  ONCELOG_CO_TRY(
      co_await completion([&](const Done& done) { copy_.finish_switch(*plan, options, done); }));
  if (deletes_all_before_start) {
    // This comes last, because until here the switch can be undone. It must not fail the switch.
    const Status raised = co_await retention_.give_up_lost_start();
    if (!raised.ok()) env_.notify(StoreEvent::Kind::kWarning, name(), to_string(raised.error()));
  }
  co_return lifecycle_.check_open();
}

LogOptions LogCore::with_replica_modes(LogOptions options) const {
  const LogOptions& before = metadata_.options();
  if (before.visibility == Visibility::kEmbedder && !options.visibility) {
    // The caller started from the defaults or the stored settings, which lack a replica's modes.
    options.visibility = Visibility::kEmbedder;
    options.sole_writer |= before.sole_writer;
    options.duplicate_search |= before.duplicate_search;
    options.txn_verification |= before.txn_verification;
  }
  return options;
}

void LogCore::apply_options(const LogOptions& options) {
  timer_.wake();
  copy_.sync()->invalidate();
  const LogOptions& before = metadata_.options();
  if (options.visibility == Visibility::kEmbedder) {
    segments_.enable_embedder_high_watermark();
  } else if (before.visibility == Visibility::kEmbedder) {
    segments_.disable_embedder_high_watermark();
  }
  metadata_.set_options(options);
  copy_.settle();
  // Gaps are normal in a compacted log. During a reload, `install` clears them instead.
  if (metadata_.options().cleanup_compact && !segments_.list()->gaps.empty() &&
      lifecycle_.is_open()) {
    auto list = std::make_shared<SegmentList>(*segments_.list());
    list->gaps.clear();
    segments_.replace(list);
  }
  appender_.update_writer_options();
  writer_.producers().set_options(producer_options_of(metadata_.options()));
  // Until a reload has succeeded, the writer's ends can be those from before a truncation.
  if (lifecycle_.is_open()) writer_.update_high_watermark();
  writer_.publish();
  if (metadata_.options().durability != Durability::kDurable || !lifecycle_.is_open()) return;
  // A durable log must have a sync pending for all accepted data, because retried appends and
  // sidecar saves wait for it.
  writer_.start_sync();
}

void LogCore::on_space_changed() {
  timer_.wake();
  if (lifecycle_.is_open()) appender_.update_writer_options();
  const bool is_full = env_.data_dir->reserve().is_full();
  if (is_full) gate_.cancel_pinning_backups();
  if (lifecycle_.is(LogPhase::kSuspended) && !is_full) lifecycle_.start_reload();
}

void LogCore::fail(const Error& why) {
  if (!lifecycle_.is_open() && !lifecycle_.is(LogPhase::kSuspended)) return;
  appender_.stop(why);
}

Status LogCore::close_and_wait() {
  Status closed;
  ONCELOG_TRY(route_.run_blocking([&](Shard::Waiter& waiter) {
    close(
        [&](const Status& status) {
          closed = status;
          waiter.finish();
        },
        std::make_shared<CloseGroup>());
  }));
  // No callback of the log runs after this call has returned.
  const Status drained = shard().drain_callbacks();
  return closed.ok() ? drained : closed;
}

void LogCore::close(Done done, const std::shared_ptr<CloseGroup>& group) {
  tasks_.start(run_close(std::move(done), group));
}

/// The lifecycle calls `done`, together with the callbacks of concurrent closes.
Task<Signal> LogCore::run_close(Done done, std::shared_ptr<CloseGroup> group) {
  const Admission admission = co_await gate_.enter(LogOperation::kClose);
  if (lifecycle_.is_closing()) {
    lifecycle_.begin_close(std::move(done));
    co_return Signal();
  }
  if (lifecycle_.is(LogPhase::kClosed)) {
    done({});
    co_return Signal();
  }
  lifecycle_.begin_close(std::move(done));
  Status status = co_await sync_for_close(std::move(group));
  if (status.ok() && !lifecycle_.read_only()) status = co_await write_final_files();
  if (status.ok() && has_unsaved_settings() && lifecycle_.is(LogPhase::kClosing)) {
    const Status stored = co_await settings_.save_again();
    if (!stored.ok()) {
      notify(StoreEvent::Kind::kWarning,
             "the log closes with its previous settings; set them again: " +
                 to_string(stored.error()));
    }
  }

  writer_.polls().fail(make_error(ErrorCode::kNotOpen, "the log was closed").at(directory()));
  lifecycle_.transition(LogPhase::kClosed);
  writer_.publish();
  release_files();
  const Status removed = co_await completion(
      [&](const Done& then) { reaper_.remove_last_files(compactor_.unfinished_files(), then); });
  const Status saved = co_await completion([&](const Done& then) {
    derived_files_.write_offset_checkpoints(then);
    gate_.dispatch();
  });
  if (!saved.ok()) closed_clean_ = false;
  lifecycle_.end_close(!status.ok() ? status : !saved.ok() ? saved : removed);
  co_return Signal();
}

/// Returns once the log is idle. Unless it has failed or is read-only, its data is then synced, and
/// the other logs of `group` are ready too.
Task<Status> LogCore::sync_for_close(std::shared_ptr<CloseGroup> group) {
  if (lifecycle_.is(LogPhase::kFailed) || lifecycle_.read_only()) {
    const Status why = lifecycle_.read_only() ? Status{} : Status(lifecycle_.failure());
    group.reset();
    co_await tasks_.until_idle();
    co_return why;
  }
  lifecycle_.transition(LogPhase::kClosing);
  appender_.fail_waiting(make_error(ErrorCode::kNotOpen, "the log was closed").at(directory()));
  gate_.dispatch();  // a second close must not keep its group waiting
  writer_.segment_writer().request_sync();
  writer_.segment_writer().request_trim();
  writer_.segment_writer().pump();
  co_await tasks_.until_idle();
  // First save the derived files of rolled segments. There is one attempt, and its error becomes
  // the result of the close.
  if (lifecycle_.is(LogPhase::kClosing)) {
    derived_files_.on_durable(writer_.ends().synced_end());
    derived_files_.retry_seal();
  }
  co_await completion<Signal>([&](const auto& then) {
    tasks_.when_idle([joined = std::move(group), then] { joined->when_all_ready(then); });
  });
  co_await tasks_.until_idle();
  if (!lifecycle_.is(LogPhase::kClosing)) co_return lifecycle_.failure();  // failed or abandoned
  if (!derived_files_.has_seals()) co_return Status();
  co_return derived_files_.last_error().value_or(
      make_error(ErrorCode::kIo, "cannot save the indexes of a sealed segment").at(directory()));
}

Task<Status> LogCore::write_final_files() {
  ONCELOG_ASSERT(lifecycle_.is(LogPhase::kClosing));
  segments_.stop_reads();  // so that a read of the closed file reports a closed log
  writer_.publish();
  const FinalFiles last = final_files();
  // A log that was loaded clean need not rewrite unchanged files. But a failed attempt may leave
  // them renamed and not durable, so only the first attempt may skip them.
  bool may_skip = loaded_clean_ && !tasks_.any_failed();
  const auto plan = [&] {
    const bool skips = std::exchange(may_skip, false) && last.are_stored(*env_.files, directory());
    return skips ? FileUpdate{directory()} : last.plan(directory());
  };
  // All data is synced. If a fetch page still uses the file, it is closed with that page, and the
  // result is ignored.
  const bool is_pinned = segments_.active()->pinned_by_page();
  const std::shared_ptr<File> file = is_pinned ? nullptr : writer_.segment_writer().file();
  const auto close_file = [&] {
    const Status closed = file ? file->close() : Status{};
    // The data is synced, and the descriptor is released whatever close returns.
    return failed_by_shortage(closed) ? Status{} : closed;
  };
  ONCELOG_CO_TRY(
      co_await completion([&](const Done& done) { tasks_.save(plan, done, close_file); }));
  if (lifecycle_.is(LogPhase::kClosing)) {
    derived_files_.on_final_epochs_saved();
    derived_files_.advance_recovery_point(last.end);
    last.record_offsets(*env_.data_dir, metadata_.name(),
                        derived_files_.recovery_point());  // even if it is 0, as Kafka does
    closed_clean_ = true;
  }
  co_return Status();
}

/// The store keeps its closed logs, possibly thousands, and an application may keep its handle to a
/// deleted one. Neither may hold descriptors, or with them the space of deleted files. Running
/// reads and pages of file ranges have their own references.
void LogCore::release_files() {
  for (const std::shared_ptr<LogSegment>& segment : segments_.all())
    segment->close();
  writer_.segment_writer().release_files();
}

Status LogCore::abandon_and_wait(const std::string& reason) {
  return route_.run_blocking([&](Shard::Waiter& waiter) {
    abandon(make_error(ErrorCode::kNotOpen, reason).at(directory()));
    tasks_.when_idle([&waiter] { waiter.finish(); });
  });
}

void LogCore::abandon(const Error& why) {
  if (lifecycle_.is(LogPhase::kClosed)) return;
  const std::shared_ptr<void> self = tasks_.keep_alive();
  gate_.cancel_for(LogOperation::kClose);
  tasks_.stop_retrying();
  appender_.stop(why);
  lifecycle_.transition(LogPhase::kClosed);
  writer_.publish_generation();
  gate_.dispatch();
  tasks_.when_idle([this] { release_files(); });
  if (!lifecycle_.is_closing()) lifecycle_.end_close({});
}

}  // namespace oncelog
