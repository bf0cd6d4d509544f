// Appends of one thread that keeps many in flight.
#include "tools/bench/workloads/append_loop.h"

#include <algorithm>
#include <ctime>
#include <utility>

#include "tools/bench/measure/load.h"

namespace oncelog::tools::bench {
namespace {

/// Bounds the backlog at a rate that the store cannot sustain. Later appends still count as late.
constexpr std::int64_t kScheduledInFlightMax = 4096;
constexpr std::int64_t kSchedulePollNs = 20'000;

double process_cpu_us() {
  return static_cast<double>(std::clock()) * 1e6 / CLOCKS_PER_SEC;
}

}  // namespace

AppendLoop::AppendLoop(Store& store, std::vector<std::shared_ptr<Log>> logs, Buffer batch)
    : store_(store), logs_(std::move(logs)), batch_(std::move(batch)) {}

AppendLoop::~AppendLoop() {
  static_cast<void>(drain());
}

void AppendLoop::start_append(std::int64_t due_ns) {
  ++in_flight_;
  logs_[random_() % logs_.size()]->append(
      Buffer::copy_of(batch_.bytes()), {},
      [this, due_ns](const Result<AppendResult>& result) { on_acknowledged(result, due_ns); });
}

void AppendLoop::on_acknowledged(const Result<AppendResult>& result, std::int64_t due_ns) {
  --in_flight_;
  const std::int64_t now_ns = real_clock().now_ns();
  latency_.record(now_ns - due_ns);
  if (!result.ok() && status_.ok()) status_ = result.error();
  if (in_flight_ < in_flight_wanted_ && status_.ok()) start_append(now_ns);
}

void AppendLoop::begin_run() {
  latency_ = Histogram();
  begin_cpu_us_ = process_cpu_us();
  begin_ns_ = real_clock().now_ns();
}

Result<AppendFigures> AppendLoop::end_run() const {
  ONCELOG_TRY(status_);
  const auto count = static_cast<double>(latency_.count());
  const auto elapsed_ns = static_cast<double>(real_clock().now_ns() - begin_ns_);
  return AppendFigures{.per_second = count * 1e9 / elapsed_ns,
                       .p50_us = static_cast<double>(latency_.quantile(0.5)) / 1000,
                       .p99_us = static_cast<double>(latency_.quantile(0.99)) / 1000,
                       .cpu_us = (process_cpu_us() - begin_cpu_us_) / count};
}

Result<AppendFigures> AppendLoop::run(std::int64_t in_flight, std::chrono::milliseconds time) {
  begin_run();
  in_flight_wanted_ = in_flight;
  while (in_flight_ < in_flight && status_.ok())
    start_append(begin_ns_);
  const std::int64_t end_ns = begin_ns_ + std::chrono::nanoseconds(time).count();
  while ((latency_.count() == 0 || real_clock().now_ns() < end_ns) && status_.ok())
    store_.poll(-1);
  return end_run();
}

Result<AppendFigures> AppendLoop::run_at_rate(std::int64_t per_second,
                                              std::chrono::milliseconds time) {
  ONCELOG_TRY(drain());
  begin_run();
  const std::int64_t total = std::max<std::int64_t>(per_second * time.count() / 1000, 1);
  for (std::int64_t sent = 0; sent < total && status_.ok(); store_.poll(kSchedulePollNs)) {
    const std::int64_t now_ns = real_clock().now_ns();
    for (; sent < total && in_flight_ < kScheduledInFlightMax; ++sent) {
      const std::int64_t due_ns = begin_ns_ + sent * 1'000'000'000 / per_second;
      if (due_ns > now_ns) break;
      start_append(due_ns);
    }
  }
  ONCELOG_TRY(drain());
  return end_run();
}

Status AppendLoop::drain() {
  in_flight_wanted_ = 0;
  while (in_flight_ > 0)
    store_.poll(-1);
  return status_;
}

}  // namespace oncelog::tools::bench
