// Runs `Log::scrub` on a worker, one log at a time and at a limited rate.
#include "tools/broker/topics/scrubber.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {

namespace {

/// Sleeps as long as `bytes` may take. Returns false once `is_stopped`.
bool wait_for_rate(std::int64_t bytes, std::int64_t bytes_per_second,
                   const std::atomic<bool>& is_stopped) {
  constexpr std::int64_t kStepUs = 50'000;
  for (std::int64_t us = bytes * 1'000'000 / bytes_per_second; us > 0 && !is_stopped; us -= kStepUs)
    std::this_thread::sleep_for(std::chrono::microseconds(std::min(us, kStepUs)));
  return !is_stopped;
}

}  // namespace

Status scrub_whole_log(Log& log, const ReadPace& pace) {
  ONCELOG_TRY_ASSIGN(const ScrubReport report, log.scrub({.on_read = pace}));
  for (const ScrubFinding& finding : report.findings) {
    if (finding.repaired)
      log_event(Level::kWarn, "index_rebuilt", to_string(log.name()), to_string(finding));
  }
  if (!std::ranges::all_of(report.findings, &ScrubFinding::repaired) && log.integrity().ok())
    return make_error(ErrorCode::kBusy, "a concurrent change may have caused a finding");
  return report.finished ? log.integrity()
                         : make_error(ErrorCode::kNotOpen, "the scrub was stopped");
}

ReadPace make_read_pace(const Io& io, std::int64_t bytes_per_second,
                        std::shared_ptr<const std::atomic<bool>> is_stopped) {
  // In the simulator, workers run on the loop's thread and take no time.
  return [may_sleep = io.has_threads(), bytes_per_second,
          is_stopped = std::move(is_stopped)](std::int64_t bytes) {
    return wait_for_rate(may_sleep ? bytes : 0, bytes_per_second, *is_stopped);
  };
}

Scrubber::Scrubber(Loop& loop, std::shared_ptr<Io> io, std::int64_t bytes_per_second)
    : loop_(loop), io_(std::move(io)), bytes_per_second_(bytes_per_second) {
  ONCELOG_ASSERT(bytes_per_second > 0);
}

void Scrubber::add(std::shared_ptr<Log> log, Done done) {
  jobs_.push_back({std::move(log), std::move(done)});
  if (jobs_.size() == 1) start();
}

void Scrubber::start() {
  const ReadPace pace = make_read_pace(*io_, bytes_per_second_, is_stopped_);
  ask_on(
      loop_, kScrubPool, [log = jobs_.front().log, pace] { return scrub_whole_log(*log, pace); },
      guard(lifetime_, [this](const Status& outcome) {
        const Done done = std::move(jobs_.front().done);
        jobs_.pop_front();
        if (!jobs_.empty()) start();
        done(outcome);
      }));
}

PeriodicScrub::PeriodicScrub(Loop& loop, const BrokerOptions& options, const Topics& topics)
    : loop_(loop),
      topics_(topics),
      interval_ms_(options.scrub_interval_ms),
      scrubber_(loop, options.io, options.scrub_bytes_per_second),
      timer_(loop) {
  constexpr std::int64_t kFirstPassMs = 600'000;
  timer_.start(std::min(interval_ms_, kFirstPassMs), [this] { start_pass(); });
}

void PeriodicScrub::start_pass() {
  for (const auto& [name, topic] : topics_.all()) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (partition->log) remaining_.push_back(partition->log);
    }
  }
  // A broker that restarts more often than a pass takes would otherwise never reach the last logs.
  if (!remaining_.empty())
    std::rotate(remaining_.begin(), remaining_.begin() + loop_.now_ms() % std::ssize(remaining_),
                remaining_.end());
  scrub_next();
}

void PeriodicScrub::scrub_next() {
  while (!remaining_.empty()) {
    std::shared_ptr<Log> log = remaining_.front().lock();
    remaining_.pop_front();
    if (log) return scrubber_.add(std::move(log), [this](const Status&) { scrub_next(); });
  }
  timer_.start(interval_ms_, [this] { start_pass(); });
}

}  // namespace oncelog::tools::broker
