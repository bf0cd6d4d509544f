// Schedules retention, producer expiry and compaction.
#include "txn/engine/store/housekeeping.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/engine/tiering/remote_calls.h"
#include "txn/engine/tiering/retention_check.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::size_t kLogsPerTick = 16;
constexpr std::size_t kChecksPerTick = 256;  // a check does no I/O
constexpr std::int64_t kMeasurementMs = 5'000;
constexpr std::int64_t kShrinkRetryNs = 5'000'000'000;
/// Kafka's log.initial.task.delay.ms.
constexpr std::int64_t kFirstRoundMsMax = 30'000;

std::shared_ptr<LogCore> find_outgrown_log(const LogRegistry& logs) {
  for (const std::string_view topic : {kOffsetsLogTopic, kTransactionLogTopic}) {
    for (const std::shared_ptr<LogCore>& log : logs.cores_of(topic)) {
      if (log->is_kept_small() && log->route().is_here() && log->has_outgrown_live_state())
        return log;
    }
  }
  return nullptr;
}

}  // namespace

Housekeeping::Housekeeping(const StoreOptions& options, Clock& clock, Shard& shard,
                           Reserve& reserve)
    : clock_(clock),
      shard_(shard),
      reserve_(reserve),
      maintenance_(shard),
      retention_{options.retention_interval_ms, kLogsPerTick, clock.monotonic_ns()},
      expiry_{options.producer_expiry_interval_ms, kLogsPerTick, clock.monotonic_ns()},
      compaction_{options.compaction_interval_ms, kChecksPerTick, clock.monotonic_ns()},
      uploads_{options.remote.store ? options.remote.interval_ms : 0, kChecksPerTick,
               clock.monotonic_ns()},
      measurement_{options.reserve_bytes > 0 ? kMeasurementMs : 0, kChecksPerTick,
                   clock.monotonic_ns()} {}

void Housekeeping::tick(const LogRegistry& logs) {
  advance(retention_, logs, start_retention);
  advance(expiry_, logs, [](LogCore& log) { static_cast<void>(log.expire_producers()); });
  advance(uploads_, logs, sync_if_due);
  measure_log_state(logs);
  if (!run_) shrink_internal_log(logs);
  if (!run_) {
    advance(compaction_, logs, [this](LogCore& log) {
      const double priority = log.compaction_wanted();
      if (priority > 0) due_.emplace(priority, log.weak_from_this());
    });
    if (compaction_.remaining.empty()) compact_next();
  }
  if (run_ && !stepping_ && clock_.monotonic_ns() >= next_step_ns_) step();
}

void Housekeeping::expedite_retention() {
  retention_.is_urgent = true;
}

bool Housekeeping::advance(Round& round, const LogRegistry& logs,
                           const std::function<void(LogCore&)>& task) const {
  if (round.interval_ms == 0) return false;
  if (round.remaining.empty()) {
    const std::int64_t now_ns = clock_.monotonic_ns();
    const std::int64_t wait_ms =
        round.has_run ? round.interval_ms : std::min(round.interval_ms, kFirstRoundMsMax);
    if (!round.is_urgent && (now_ns - round.begun_ns) / kNsPerMs < wait_ms) return false;
    round.has_run = true;
    round.begun_ns = now_ns;
    round.is_urgent = false;
    const std::vector<std::shared_ptr<LogCore>> cores = logs.cores_here();
    round.remaining.assign(cores.begin(), cores.end());
  }
  for (std::size_t i = 0; i < round.logs_per_tick && !round.remaining.empty(); ++i) {
    const std::shared_ptr<LogCore> log = round.remaining.front().lock();
    if (log && log->route().is_here()) task(*log);
    round.remaining.pop_front();
  }
  return round.remaining.empty();
}

void Housekeeping::measure_log_state(const LogRegistry& logs) {
  const auto measure = [this](LogCore& log) { measured_bytes_ += log.state_bytes(); };
  if (!advance(measurement_, logs, measure)) return;
  reserve_.add_log_state(measured_bytes_ - reported_bytes_);
  reported_bytes_ = std::exchange(measured_bytes_, 0);
}

/// Rolls one internal log that has outgrown its live state, and starts a pass over it.
void Housekeeping::shrink_internal_log(const LogRegistry& logs) {
  if (clock_.monotonic_ns() < next_shrink_ns_) return;
  const std::shared_ptr<LogCore> log = find_outgrown_log(logs);
  if (log == nullptr) return;
  log_ = log;
  run_ = std::make_shared<CompactionRun>(CompactionOptions{});
  stepping_ = true;
  log->roll([this](const Result<Offset>& rolled) {
    const Result<CompactionStep> outcome =
        rolled.ok() ? Result<CompactionStep>(CompactionStep{}) : rolled.error();
    shard_.dispatch([this, outcome] { end_step(outcome); });
  });
}

void Housekeeping::compact_next() {
  run_.reset();
  log_.reset();
  while (!log_ && !due_.empty()) {
    log_ = due_.begin()->second.lock();
    due_.erase(due_.begin());
  }
  if (log_) run_ = std::make_shared<CompactionRun>(CompactionOptions{.only_if_due = true});
}

void Housekeeping::step() {
  ONCELOG_ASSERT(log_ != nullptr && run_ != nullptr && !stepping_);
  if (!log_->route().is_here()) return compact_next();  // it has moved
  stepping_ = true;
  // The callback may replace both before the call returns.
  const std::shared_ptr<LogCore> log = log_;
  const std::shared_ptr<CompactionRun> run = run_;
  log->compact(run, [this](const Result<CompactionStep>& outcome) {
    shard_.dispatch([this, outcome] { end_step(outcome); });
  });
}

void Housekeeping::end_step(const Result<CompactionStep>& outcome) {
  stepping_ = false;
  const std::int64_t wait_ns = outcome.ok() ? outcome->wait_ns : 0;
  next_step_ns_ = clock_.monotonic_ns() + wait_ns;
  // A pass may not have covered the whole log, and other logs may have become due meanwhile.
  if (outcome.ok() && outcome->result.cleaned_to > outcome->result.cleaned_from)
    compaction_.is_urgent = true;
  const bool is_stuck = !outcome.ok() || (outcome->done && outcome->result.cleaned_to <=
                                                               outcome->result.cleaned_from);
  if (is_stuck && log_->is_kept_small()) next_shrink_ns_ = clock_.monotonic_ns() + kShrinkRetryNs;
  if (!outcome.ok() || outcome->done) compact_next();
  if (!run_ || wait_ns > 0) return;
  // Posts twice, so that operations waiting for the log to be idle run first and are not starved.
  shard_.post([this] {
    shard_.post([this] {
      if (run_ && !stepping_) step();
    });
  });
}

}  // namespace oncelog
