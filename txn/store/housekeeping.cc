// Schedules retention, producer expiry and compaction.
#include "txn/store/housekeeping.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/records/offset_records.h"
#include "txn/records/txn_log_records.h"
#include "txn/tiering/remote_calls.h"
#include "txn/tiering/retention_check.h"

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
      if (log->route().is_here() && log->shrinker().is_due() &&
          log->background().may_start(BackgroundTask::kCompaction))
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
                   clock.monotonic_ns()} {
  // After a crash, the producers that an open has kept get a whole interval to retry.
  expiry_.has_run = true;
}

void Housekeeping::tick(const LogRegistry& logs) {
  advance(retention_, logs, start_retention);
  advance(expiry_, logs, [](LogCore& log) { log.expire_producers_from(0); });
  advance(uploads_, logs, sync_if_due);
  measure_log_state(logs);
  if (!is_compacting_) shrink_internal_log(logs);
  if (is_compacting_) return;
  advance(compaction_, logs, [this](LogCore& log) { queue_if_due(log); });
  if (compaction_.remaining.empty()) compact_next();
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
  if (log != nullptr) start_pass(*log, {.rolls_first = true});
}

void Housekeeping::queue_if_due(LogCore& log) {
  if (const double priority = log.compaction_wanted(); priority > 0) {
    due_.emplace(priority, log.weak_from_this());
  } else if (log.background().is_failing(BackgroundTask::kCompaction) &&
             log.check_writable_now().ok() && !log.shrinker().is_due()) {
    log.background().record(BackgroundTask::kCompaction, {});  // nothing is left to retry
  }
}

void Housekeeping::compact_next() {
  while (!is_compacting_ && !due_.empty()) {
    const std::shared_ptr<LogCore> log = due_.begin()->second.lock();
    due_.erase(due_.begin());
    if (log && log->route().is_here()) start_pass(*log, {.options = {.only_if_due = true}});
  }
}

void Housekeeping::start_pass(LogCore& log, const CompactionRequest& request) {
  ONCELOG_ASSERT(!is_compacting_);
  const bool is_kept_small = log.shrinker().is_kept_small();
  is_compacting_ = log.background().start(BackgroundTask::kCompaction, [&](const Done& done) {
    log.compact(request, [this, done, is_kept_small](const Result<CompactionResult>& outcome) {
      done(outcome.status());
      // The pass may end at once, or on another shard after a move.
      shard_.post([this, outcome, is_kept_small] { end_pass(outcome, is_kept_small); });
    });
  });
}

void Housekeeping::end_pass(const Result<CompactionResult>& outcome, bool is_kept_small) {
  is_compacting_ = false;
  if (outcome.ok() && outcome->cleaned_to > outcome->cleaned_from) {
    // A pass may not have covered the whole log, and other logs may have become due meanwhile.
    compaction_.is_urgent = true;
  } else if (is_kept_small && (outcome.ok() || outcome.error().code == ErrorCode::kBusy)) {
    next_shrink_ns_ = clock_.monotonic_ns() + kShrinkRetryNs;
  }
  compact_next();
}

}  // namespace oncelog
