// Timers of a store.
#include "txn/store/housekeeping.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace oncelog {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::size_t kLogsPerTick = 16;
constexpr std::size_t kResting = std::numeric_limits<std::size_t>::max();

}  // namespace

Housekeeping::Housekeeping(const StoreOptions& options, Clock& clock, Shard& shard)
    : clock_(clock), lane_(shard) {
  const auto add = [this](std::int64_t interval_ms, std::function<void(LogCore&)> task) {
    if (interval_ms == 0) return;
    const std::int64_t now_ns = clock_.monotonic_ns();
    const std::int64_t interval_ns = std::min(interval_ms, INT64_MAX / kNsPerMs) * kNsPerMs;
    rounds_.push_back({interval_ns, now_ns, kResting, std::move(task), false});
  };
  add(options.retention_interval_ms,
      [](LogCore& log) { log.apply_retention([](const Result<std::size_t>&) {}); });
  for (Round& retention : rounds_)
    retention.makes_space = true;
  add(options.producer_expiry_interval_ms,
      [](LogCore& log) { static_cast<void>(log.expire_producers()); });
  add(options.compaction_interval_ms, [this](LogCore& log) { look_for_dirt(log); });
  compacts_ = options.compaction_interval_ms > 0;
}

void Housekeeping::tick(const Logs& logs) {
  const std::int64_t now_ns = clock_.monotonic_ns();
  for (Round& round : rounds_)
    go_on(round, logs, now_ns);
  if (run_ && !stepping_ && now_ns >= next_step_ns_) step();
}

void Housekeeping::hurry() {
  for (Round& round : rounds_) {
    if (round.makes_space) round.begun_ns = clock_.monotonic_ns() - round.interval_ns;
  }
}

void Housekeeping::go_on(Round& round, const Logs& logs, std::int64_t now_ns) {
  const bool is_compaction = compacts_ && &round == &rounds_.back();
  if (is_compaction && run_) return;
  if (round.next >= logs.size()) {
    if (now_ns - round.begun_ns < round.interval_ns) return;
    round.begun_ns = now_ns;
    round.next = 0;
  }
  const std::size_t end = std::min(logs.size(), round.next + kLogsPerTick);
  for (; round.next < end; ++round.next)
    round.task(*logs[round.next]);
  if (is_compaction && round.next == logs.size()) {
    compact_dirtiest(now_ns);
    if (run_)
      round.begun_ns = now_ns - round.interval_ns;  // then it looks for the next one at once
  }
}

void Housekeeping::look_for_dirt(LogCore& log) {
  const std::shared_ptr<LogCore> core = log.shared_from_this();
  const auto is_core = [&](const std::weak_ptr<LogCore>& other) { return other.lock() == core; };
  if (std::any_of(failed_.begin(), failed_.end(), is_core)) return;
  const double ratio = log.compaction_wanted();
  if (ratio <= dirtiest_ratio_) return;
  dirtiest_ratio_ = ratio;
  dirtiest_ = core;
}

void Housekeeping::compact_dirtiest(std::int64_t now_ns) {
  log_ = std::exchange(dirtiest_, {}).lock();
  dirtiest_ratio_ = 0;
  if (!log_) {
    failed_.clear();  // they are tried again in the next round
    return;
  }
  CompactionOptions options;
  options.only_if_due = true;
  run_ = std::make_shared<CompactionRun>(options);
  next_step_ns_ = now_ns;
}

void Housekeeping::step() {
  stepping_ = true;
  log_->compact(run_, [this](const Result<CompactionStep>& ended) {
    stepping_ = false;
    if (!ended.ok() || ended->done) {
      end_compaction(!ended.ok());
      return;
    }
    next_step_ns_ = clock_.monotonic_ns() + ended->wait_ns;
    if (ended->wait_ns > 0) return;
    // Behind whoever waits for the log to be idle: a pass must not keep it busy for ever.
    Shard& shard = log_->shard();
    shard.post([this, &shard] {
      shard.post([this] {
        if (run_ && !stepping_) step();
      });
    });
  });
}

void Housekeeping::end_compaction(bool failed) {
  if (failed) failed_.push_back(log_);
  run_.reset();
  log_.reset();
}

}  // namespace oncelog
