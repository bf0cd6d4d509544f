// The public Log API. Reads run on the calling thread; other calls are passed to the log's shard.
#include "oncelog/log.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "storage/base/block_cache.h"
#include "storage/scheduler/scheduled_files.h"
#include "txn/log/blocking_poll.h"
#include "txn/log/copy/log_backup.h"
#include "txn/log/log_core.h"
#include "txn/log/log_errors.h"
#include "txn/log/maintenance/log_scrub.h"
#include "txn/log/open_log_source.h"
#include "txn/log/read/resident_file.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"

namespace oncelog {
namespace {

/// The data directory's reader then finds the block in the cache, so it never waits for the bucket.
void fetch_after_download(StoreCore& store, PendingFetch fetch) {
  const std::shared_ptr<LogCore> log = fetch.log;
  const Offset offset = fetch.request.offset;
  const auto held = std::make_shared<PendingFetch>(std::move(fetch));
  log->tiers().load(offset, [&store, held](const Status& loaded) {
    store.shard().post([&store, pending = std::exchange(*held, {}), loaded] {
      const Status started = loaded.ok() ? store.async().fetch(pending) : loaded;
      if (!started.ok()) pending.reply(started.error());
    });
  });
}

/// A blocking append. It lives on the caller's stack.
class BlockingAppend final : public AppendOp {
 public:
  Result<AppendResult> run(LogCore& log) {
    ONCELOG_TRY(log.route().run_blocking([&](Shard::Waiter& waiter) {
      waiter_ = &waiter;
      log.append(*this);
    }));
    timer.end(log.shard().metrics().wake_up);
    return with_log_name(log.name(), std::move(*result_));
  }
  void complete(Result<AppendResult> outcome) override {
    timer.skip();
    result_ = std::move(outcome);
    waiter_->finish();
  }

 private:
  Shard::Waiter* waiter_ = nullptr;
  std::optional<Result<AppendResult>> result_;
};

/// An append with a callback. On completion it is queued as a callback and destroyed after it has
/// run: the callback may own the last reference to the store, which a shard's driver must not
/// destroy.
class CallbackAppend final : public AppendOp, public Shard::Callback, private Prefetcher {
 public:
  CallbackAppend(const std::shared_ptr<LogCore>& log, AppendCallback&& done)
      : shard_(log->shard()), log_(log), done_(std::move(done)) {}

  static void* operator new(std::size_t /*bytes*/) {
    return BlockCache<CallbackAppend>::allocate();
  }
  static void operator delete(void* block) { BlockCache<CallbackAppend>::release(block); }

  static void post(std::unique_ptr<CallbackAppend> append) {
    append->budget_bytes_ = append->memory_bytes();
    if (!append->shard_.append_budget().acquire(append->budget_bytes_))
      return append.release()->refuse();
    ShardRoute& route = append->log_->route();
    CallbackAppend* const op = append.release();
    const auto hand_over = [op] {
      const std::shared_ptr<LogCore> log = std::move(op->log_);
      op->log_ = std::shared_ptr<LogCore>(std::shared_ptr<LogCore>(), log.get());
      log->append(*op);
    };
    route.post(hand_over, op);
  }
  void complete(Result<AppendResult> outcome) override {
    timer.skip();
    if (outcome.ok()) {
      result = *outcome;
    } else {
      failure_ = with_log_name(log_->name(), std::move(outcome)).failure();
    }
    if (!bytes.empty()) bytes = Buffer();  // released before the callback
    shard_.append_budget().release(budget_bytes_);
    if (has_own_queue(done_))
      return Shard::forward([this] {
        const std::unique_ptr<CallbackAppend> owner(this);
        timer.end(shard_.metrics().wake_up);
        post_to_own_queue(shard_, done_, take_outcome());
      });
    shard_.call_back(std::unique_ptr<Shard::Callback>(this));
  }
  void run() override {
    timer.end(shard_.metrics().wake_up);
    if (done_) done_(take_outcome());
  }

 private:
  void prefetch(int step) const override { log_->prefetch(*this, step); }
  Result<AppendResult> take_outcome() {
    return failure_ ? Result<AppendResult>(std::move(failure_)) : result;
  }
  [[gnu::cold]] void refuse() {
    const Error error = append_budget_error(shard_.append_budget().limit()).at(log_->directory());
    log_->note_refusal(*this, error);
    complete(error);
  }

  Shard& shard_;
  /// Owns the log until that receives the append. It then only points to it, until `complete`.
  std::shared_ptr<LogCore> log_;
  AppendCallback done_;
  Failure failure_;
  std::int64_t budget_bytes_ = 0;
};
static_assert(sizeof(CallbackAppend) <= kAppendOverheadBytes - 32);

/// As `make_reply`, and names the log in an error.
template <class Outcome>
std::function<void(Outcome)> reply_of(const LogCore& log, std::function<void(Outcome)> done) {
  return [name = log.name(), reply = make_reply(log.shard(), std::move(done))](Outcome outcome) {
    reply(with_log_name(name, std::move(outcome)));
  };
}

/// Runs `start(log, reply)` on the log's shard. `reply` queues the callback `done`.
template <class Outcome, class Start>
void post_call(const std::shared_ptr<LogCore>& log, std::function<void(Outcome)> done,
               const Start& start) {
  log->route().post([log, start, reply = reply_of(*log, std::move(done))] { start(*log, reply); });
}

/// Runs `start(done)` on the log's shard, and waits for `done`.
template <class Start>
Status call_and_wait(LogCore& log, Start start) {
  return with_log_name(log.name(), wait_for_status(log.route(), std::move(start)));
}

SettingsChange change_of(const std::map<std::string, std::string>& config) {
  const auto compute = [config](LogOptions options) -> Result<LogOptions> {
    ONCELOG_TRY(apply_config(options, config));
    return options;
  };
  return {compute, config};
}

}  // namespace

Log::Log(std::shared_ptr<LogCore> core, std::shared_ptr<StoreCore> store)
    : store_(std::move(store)), core_(std::move(core)) {}

Log::~Log() = default;

void Log::append(Buffer bytes, const AppendOptions& options, AppendCallback done) {
  core_->prefetch_for_caller();
  auto append = std::make_unique<CallbackAppend>(core_, std::move(done));
  append->timer.start(core_->shard().metrics());
  append->options = options;
  Status input = core_->validate(std::move(bytes), *append);
  if (!input.ok()) {
    append.release()->complete(std::move(input).error());
    return;
  }
  append->timer.end(core_->shard().metrics().validate);
  CallbackAppend::post(std::move(append));
}

Result<AppendResult> Log::append(Buffer bytes, const AppendOptions& options) {
  BlockingAppend append;
  append.timer.start(core_->shard().metrics());
  append.options = options;
  append.options.validate_in_background = false;
  ONCELOG_TRY(with_log_name(name(), core_->validate(std::move(bytes), append)));
  append.timer.end(core_->shard().metrics().validate);
  append.may_wait = true;
  return append.run(*core_);
}

void Log::note_refusal(ProducerIdentity producer, Sequence sequence) {
  BatchHeader header;
  header.producer_id = producer.id;
  header.producer_epoch = producer.epoch;
  header.base_sequence = sequence;
  core_->note_refusal(header);
}

Result<FetchPage> Log::fetch(const FetchRequest& request, FetchBuffer& buffer) const {
  return core_->fetch(request, buffer);
}

std::optional<Result<FetchPage>> Log::try_fetch(const FetchRequest& request,
                                                FetchBuffer& buffer) const {
  DiskAccess access{DiskAccess::Mode::kNoWait};
  Result<FetchPage> page = core_->fetch(request, buffer, access);
  if (access.has_missed) return std::nullopt;
  return page;
}

Result<TimestampOffset> Log::offset_for_timestamp(TimestampMs timestamp,
                                                  Isolation isolation) const {
  return with_log_name(name(), core_->offset_for_timestamp(timestamp, isolation));
}

void Log::when(Offset offset, Isolation isolation, std::function<void(Status)> ready) {
  const auto done = [reply = reply_of(*core_, std::move(ready))](
                        const Result<WaitOutcome>& outcome) { reply(outcome.status()); };
  core_->route().post(
      [core = core_, poll = LongPoll{offset, isolation, done}] { core->when(poll); });
}

WaitId Log::when(Offset offset, Isolation isolation, std::int64_t timeout_ms,
                 std::function<void(Result<WaitOutcome>)> done) {
  const LongPoll poll{offset, isolation, reply_of(*core_, std::move(done)), core_->next_wait_id(),
                      core_->deadline_after(timeout_ms)};
  core_->route().post([core = core_, poll] { core->when(poll); });
  return poll.id;
}

Result<WaitOutcome> Log::wait(Offset offset, Isolation isolation, std::int64_t timeout_ms) {
  ONCELOG_TRY(with_log_name(name(), check_not_in_callback()));
  if (core_->shard().has_thread() && core_->is_readable(offset, isolation))
    return WaitOutcome::kReady;
  const auto start = [core = core_, offset, isolation, id = core_->next_wait_id(),
                      deadline_ns = core_->deadline_after(timeout_ms)](PollDone done) {
    core->when({offset, isolation, std::move(done), id, deadline_ns});
  };
  return with_log_name(name(), wait_for_poll(*core_, start));
}

WaitId Log::when_replicated(Offset offset, LeaderEpoch epoch, std::int64_t timeout_ms,
                            std::function<void(Result<WaitOutcome>)> done) {
  const LongPoll poll{offset, Isolation::kReadUncommitted, reply_of(*core_, std::move(done)),
                      core_->next_wait_id(), core_->deadline_after(timeout_ms)};
  core_->route().post([core = core_, poll, epoch] { core->when_replicated(poll, epoch); });
  return poll.id;
}

void Log::cancel_wait(WaitId id) {
  if (id != 0) core_->route().post([core = core_, id] { core->cancel_waits(id, id); });
}

void Log::cancel_waits() {
  core_->route().post([core = core_] { core->cancel_waits(1, UINT64_MAX); });
}

LogOffsets Log::offsets() const {
  return core_->tiers().offsets();
}

Result<Offset> Log::set_high_watermark(Offset offset) {
  return run_and_wait<Offset>(core_->route(), [&] { return core_->set_high_watermark(offset); });
}

void Log::set_high_watermark(Offset offset, std::function<void(Result<Offset>)> done) {
  Shard& shard = core_->shard();
  core_->route().post([core = core_, offset, reply = make_reply(shard, std::move(done))] {
    reply(core->set_high_watermark(offset));
  });
}

Status Log::assign_leader_epoch(LeaderEpoch epoch) {
  return call_and_wait(*core_,
                       [&](Done done) { core_->assign_leader_epoch(epoch, std::move(done)); });
}

void Log::assign_leader_epoch(LeaderEpoch epoch, std::function<void(Status)> done) {
  post_call(core_, std::move(done),
            [epoch](LogCore& log, const Done& reply) { log.assign_leader_epoch(epoch, reply); });
}

Status Log::resign_leadership() {
  return call_and_wait(*core_, [&](const Done& done) { core_->resign_leadership(done); });
}

void Log::resign_leadership(std::function<void(Status)> done) {
  post_call(core_, std::move(done),
            [](LogCore& log, const Done& reply) { log.resign_leadership(reply); });
}

Offset Log::leader_epoch_start() const {
  const std::optional<EpochEntry> latest = core_->tiers().epochs().latest();
  return latest ? latest->start_offset : kNoOffset;
}

LeaderEpoch Log::leader_epoch() const {
  const std::optional<EpochEntry> latest = core_->tiers().epochs().latest();
  return latest ? latest->epoch : kNoLeaderEpoch;
}

Result<LeaderEpochEnd> Log::end_offset_for_epoch(LeaderEpoch epoch) const {
  const OffsetSnapshot offsets = core_->view().offsets();
  if (!offsets.open) return make_error(ErrorCode::kNotOpen, "the log is closed").at(directory());
  const EpochEnd end = core_->tiers().epochs().end_offset_for(
      epoch, std::max(offsets.written_end, offsets.unsynced_end));
  return LeaderEpochEnd{end.epoch, end.end_offset};
}

Result<Offset> Log::delete_records(Offset offset) {
  return wait_for<Offset>(core_->route(), [&](std::function<void(Result<Offset>)> done) {
    core_->delete_records(offset, std::move(done));
  });
}

void Log::delete_records(Offset offset, std::function<void(Result<Offset>)> done) {
  post_call(core_, std::move(done),
            [offset](LogCore& log, const auto& reply) { log.delete_records(offset, reply); });
}

Status Log::truncate(Offset offset) {
  return call_and_wait(*core_, [&](Done done) { core_->truncate({offset}, std::move(done)); });
}

void Log::truncate(Offset offset, std::function<void(Status)> done) {
  post_call(core_, std::move(done),
            [offset](LogCore& log, const Done& reply) { log.truncate({offset}, reply); });
}

Status Log::truncate_fully(Offset offset) {
  return call_and_wait(*core_, [&](Done done) {
    core_->truncate({offset, TruncationTarget::Kind::kAll}, std::move(done));
  });
}

void Log::truncate_fully(Offset offset, std::function<void(Status)> done) {
  post_call(core_, std::move(done), [offset](LogCore& log, const Done& reply) {
    log.truncate({offset, TruncationTarget::Kind::kAll}, reply);
  });
}

Result<Offset> Log::roll() {
  return wait_for<Offset>(core_->route(), [&](std::function<void(Result<Offset>)> done) {
    core_->roll(std::move(done));
  });
}

std::optional<Result<FetchPage>> Log::fetch_async(
    const FetchRequest& request, FetchBuffer& buffer,
    std::function<void(Result<FetchPage>)> done) const {
  if (std::optional<Result<FetchPage>> page = try_fetch(request, buffer)) return page;
  const std::shared_ptr<StoreCore> store = store_;  // the callback may drop this handle
  PendingFetch pending{core_, request, &buffer, make_reply(store->shard(), std::move(done))};
  if (core_->tiers().is_remote(request.offset)) {
    fetch_after_download(*store, std::move(pending));
    return std::nullopt;
  }
  pending.download = [&core = *store](PendingFetch fetch) {
    fetch_after_download(core, std::move(fetch));
  };
  const Status started = store->async().fetch(std::move(pending));
  if (!started.ok()) return Result<FetchPage>(started.error());
  return std::nullopt;
}

Status Log::close() {
  const std::shared_ptr<StoreCore> store = store_;  // a callback may drop this handle
  return store->close_log(core_);
}

Offset Log::file_end() const {
  return core_->view().offsets().file_end;
}

std::int64_t Log::file_bytes_from(Offset offset, std::int64_t limit) const {
  return core_->reader().file_bytes_from(offset, limit);
}

Status Log::flush() {
  return call_and_wait(*core_, [&](Done done) { core_->flush(std::move(done)); });
}

void Log::flush(std::function<void(Status)> done) {
  post_call(core_, std::move(done), [](LogCore& log, const Done& reply) { log.flush(reply); });
}

Result<VerificationToken> Log::start_verification(ProducerId producer_id, ProducerEpoch epoch,
                                                  Sequence sequence, int transaction_version) {
  return run_and_wait<VerificationToken>(core_->route(), [&] {
    return with_log_name(
        name(), core_->start_verification(producer_id, epoch, sequence, transaction_version));
  });
}

void Log::start_verification(ProducerId producer_id, ProducerEpoch epoch, Sequence sequence,
                             int transaction_version,
                             std::function<void(Result<VerificationToken>)> done) {
  Shard& shard = core_->shard();
  core_->route().post([core = core_, producer_id, epoch, sequence, transaction_version,
                       reply = make_reply(shard, std::move(done))] {
    reply(with_log_name(
        core->name(), core->start_verification(producer_id, epoch, sequence, transaction_version)));
  });
}

Result<std::size_t> Log::expire_producers() {
  return wait_for<std::size_t>(core_->route(),
                               [&](const auto& done) { core_->expire_producers(done); });
}

Result<Offset> Log::checkpoint_to(const std::string& data_dir) {
  Io& io = core_->shard().io();
  ScheduledFiles files(io.files(), IoClass::kCopy);
  OpenLogSource source(files, *core_);
  ONCELOG_TRY_ASSIGN(const PartitionCopy copy, back_up_log(io, source, name(), data_dir));
  return copy.log_end;
}

Result<ScrubReport> Log::scrub(const ScrubOptions& options) {
  LogCore& core = *core_;
  const LogOptions log = core.options();
  ScheduledFiles files(core.shard().io().files(), IoClass::kScrub);
  ScrubbedLog scrubbed{
      files,
      core.directory(),
      {log.index_interval_bytes, log.segment_index_bytes},
      [&] { return core.view().offsets().generation; },
      [&](const ScrubbedSegment& sealed, const std::shared_ptr<SegmentIndexes>& indexes) {
        return wait_for_status(
            core.route(), [&](Done done) { core.save_indexes(sealed, indexes, std::move(done)); });
      },
      [&](const ScrubbedSegment& segment) {
        const Result<bool> settled =
            run_and_wait<bool>(core.route(), [&] { return core.is_settled(segment); });
        return settled.ok() && *settled;
      },
      [&](const Error& error, Offset unconfirmed_end) {
        core.damage().on_read_error("scrub", error, unconfirmed_end);
      }};
  ScrubReport report;
  report.next_offset = options.from;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const Admission admission, core.wait_for_admission(LogOperation::kScrub));
    if (scrubbed.stop.stop_requested() && !core.is_usable())
      return cancelled_error(core.directory());
    scrubbed.stop = admission->stop.get_token();
    ONCELOG_TRY_ASSIGN(const std::vector<ScrubbedSegment> segments,
                       run_and_wait<std::vector<ScrubbedSegment>>(
                           core.route(), [&] { return core.segments_to_scrub(); }));
    scrubbed.directory = core.directory();  // the log may have moved
    ONCELOG_TRY_ASSIGN(const bool done, scrub_segments(scrubbed, segments, options, report));
    if (done) return report;
  }
}

Result<CompactionResult> Log::compact(const CompactionOptions& options) {
  return wait_for<CompactionResult>(
      core_->route(), [&](const CompactionDone& done) { core_->compact({options}, done); });
}

Result<LogState> Log::state() const {
  return partial_state({.idle_producers = true, .aborted_txns = true});
}

Result<LogState> Log::partial_state(const LogStateParts& parts) const {
  Result<LogState> state =
      run_and_wait<LogState>(core_->route(), [&] { return core_->state(parts); });
  if (state.ok()) std::ranges::sort(state->producers, {}, &ProducerInfo::producer_id);
  if (!state.ok()) core_->damage().on_read_error("state query", state.error());
  return state;
}

const TopicPartition& Log::name() const {
  return core_->name();
}

const std::string& Log::directory() const {
  return core_->directory();
}

std::string Log::topic_id() const {
  return core_->topic_id();
}

const RecoveryReport& Log::recovery_report() const {
  return core_->report();
}

Status Log::integrity() const {
  return core_->damage().integrity();
}

LogOptions Log::options() const {
  LogOptions options = core_->options();
  options.user_data = core_->settings().user_data();
  return options;
}

Status Log::configure(const std::map<std::string, std::string>& config) {
  return OptionsEditor::change(*this, change_of(config));
}

void Log::configure(const std::map<std::string, std::string>& config,
                    std::function<void(Status)> done) {
  OptionsEditor::change(*this, change_of(config), std::move(done));
}

Status Log::set_options(const LogOptions& options) {
  return OptionsEditor::change(*this, settings_replaced_by(options));
}

void Log::set_options(const LogOptions& options, std::function<void(Status)> done) {
  OptionsEditor::change(*this, settings_replaced_by(options), std::move(done));
}

LogSettings log_settings(const Log& log) {
  return OptionsEditor::settings(log);
}

Status set_log_settings(Log& log, const LogSettings& settings) {
  return OptionsEditor::change(log, settings_replaced_by(settings.options, settings.origin));
}

void set_log_settings(Log& log, const LogSettings& settings, std::function<void(Status)> done) {
  OptionsEditor::change(log, settings_replaced_by(settings.options, settings.origin),
                        std::move(done));
}

LogSettings OptionsEditor::settings(const Log& log) {
  return log.core_->settings().get();
}

Status OptionsEditor::change(Log& log, const SettingsChange& wanted) {
  LogCore& core = *log.core_;
  return call_and_wait(core, [&](const Done& done) { core.change_settings(wanted, done); });
}

void OptionsEditor::change(Log& log, const SettingsChange& wanted,
                           std::function<void(Status)> done) {
  post_call(log.core_, std::move(done),
            [wanted](LogCore& core, const Done& reply) { core.change_settings(wanted, reply); });
}

}  // namespace oncelog
