// Running loads: the schedule, blocking callers, and operations in flight.
#include "tools/bench/measure/load.h"

#include <sys/prctl.h>

#include <algorithm>
#include <condition_variable>
#include <ctime>
#include <thread>
#include <utility>

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::int64_t kNsPerSecond = 1'000'000'000;

class RealClock final : public LoadClock {
 public:
  std::int64_t now_ns() override {
    timespec now{};
    ::clock_gettime(CLOCK_MONOTONIC, &now);
    return std::int64_t{now.tv_sec} * kNsPerSecond + now.tv_nsec;
  }
  void sleep_until(std::int64_t time_ns) override {
    if (now_ns() >= time_ns) return;
    // By default the kernel may wake a sleeper 50 us late, which would count as latency.
    thread_local const int exact = ::prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0);
    static_cast<void>(exact);
    const timespec time{time_ns / kNsPerSecond, time_ns % kNsPerSecond};
    while (::clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, nullptr) != 0) {
    }
  }
};

/// Operations in flight: which slots are free to begin the next one.
class Slots {
 public:
  explicit Slots(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      free_.push_back(i);
  }
  /// All that are free, once there are `count`.
  std::vector<std::size_t> take(std::size_t count) {
    std::unique_lock lock(mutex_);
    wanted_ = count;
    enough_.wait(lock, [&] { return free_.size() >= wanted_; });
    return std::exchange(free_, {});
  }
  /// Runs `then` alone, and frees the slot.
  template <class Function>
  void give_back(std::size_t slot, const Function& then) {
    const std::lock_guard lock(mutex_);
    then();
    free_.push_back(slot);
    if (free_.size() == wanted_) enough_.notify_one();
  }

 private:
  std::mutex mutex_;
  std::condition_variable enough_;
  std::vector<std::size_t> free_;
  std::size_t wanted_ = 1;
};

}  // namespace

LoadClock& real_clock() {
  static RealClock clock;
  return clock;
}

double LoadResult::per_second() const {
  std::uint64_t ended = 0;
  for (const std::uint64_t slice : slices)
    ended += slice;
  return run_ms == 0 ? 0 : static_cast<double>(ended) * 1000 / static_cast<double>(run_ms);
}

bool LoadResult::overloaded() const {
  // Even an idle system can have an operation in flight at the end.
  constexpr double kInFlightAllowance = 2;
  const auto offered = static_cast<double>(rate);
  const double seconds = static_cast<double>(run_ms) / 1000;
  const double behind = std::max((offered - per_second()) * seconds, static_cast<double>(unbegun));
  const double held_back = offered * static_cast<double>(grouping_ms) / 1000;
  return rate > 0 && behind - held_back > std::max(0.05 * offered * seconds, kInFlightAllowance);
}

void LoadResult::merge(const LoadResult& other) {
  latency.merge(other.latency);
  timeline.merge(other.timeline);
  for (std::size_t i = 0; i < slices.size(); ++i)
    slices[i] += other.slices[i];
  unbegun += other.unbegun;
  if (status.ok()) status = other.status;
}

Load::Load(LoadClock& clock, const LoadTimes& times)
    : clock_(clock),
      times_(times),
      start_ns_(clock.now_ns()),
      begin_ns_(start_ns_ + times.warm_up_ms * kNsPerMs),
      end_ns_(begin_ns_ + times.run_ms * kNsPerMs) {}

std::int64_t Load::due_ns(std::int64_t index) const {
  const std::int64_t seconds = index / times_.rate;
  const std::int64_t rest = index % times_.rate;
  return start_ns_ + seconds * kNsPerSecond + rest * kNsPerSecond / times_.rate;
}

std::optional<std::int64_t> Load::next() {
  const std::int64_t now = clock_.now_ns();
  if (stopped_ || now >= end_ns_) return std::nullopt;
  if (times_.rate == 0) return now;
  const std::int64_t due = due_ns(next_index_.fetch_add(1));
  if (due >= end_ns_) return std::nullopt;
  if (now >= due) return due;
  clock_.sleep_until(due);
  return clock_.now_ns();
}

void Load::count_unbegun(LoadResult& into) {
  if (times_.rate == 0 || stopped_) return;
  for (std::int64_t due = due_ns(next_index_); due < end_ns_; due = due_ns(++next_index_)) {
    if (due < begin_ns_) continue;
    into.latency.record(end_ns_ - due);
    ++into.unbegun;
  }
}

void Load::record(LoadResult& into, std::int64_t due_ns) {
  const std::int64_t now = clock_.now_ns();
  if (due_ns >= begin_ns_ && due_ns < end_ns_) into.latency.record(now - due_ns);
  if (now < begin_ns_ || now >= end_ns_) return;
  into.timeline.record(now - begin_ns_, now - due_ns);
  ++into.slices[static_cast<std::size_t>((now - begin_ns_) / (LoadResult::kSliceMs * kNsPerMs))];
}

LoadResult Load::empty_result() const {
  LoadResult result;
  result.run_ms = times_.run_ms;
  result.rate = times_.rate;
  result.timeline = Timeline(times_.run_ms, times_.rate);
  result.slices.resize(
      static_cast<std::size_t>((times_.run_ms + LoadResult::kSliceMs - 1) / LoadResult::kSliceMs));
  return result;
}

void run_caller(Load& load, const BlockingOperation& operation, LoadResult& result) {
  while (true) {
    operation.prepare();
    const std::optional<std::int64_t> due = load.next();
    if (!due) return;
    if (Status status = operation.run(); !status.ok()) {
      result.status = std::move(status);
      load.stop();
      return;
    }
    load.record(result, *due);
  }
}

LoadResult run_blocking(Load& load, const std::vector<BlockingOperation>& callers) {
  std::vector<LoadResult> results(callers.size(), load.empty_result());
  std::vector<std::thread> threads;
  for (std::size_t i = 0; i < callers.size(); ++i)
    threads.emplace_back([&, i] { run_caller(load, callers[i], results[i]); });
  for (std::thread& thread : threads)
    thread.join();
  LoadResult all = load.empty_result();
  for (const LoadResult& result : results)
    all.merge(result);
  load.count_unbegun(all);
  return all;
}

namespace {

/// Its end is written down, and ends the load when it is a failure.
void begin_async(Load& load, const AsyncOperation& operation, std::int64_t due_ns, Slots& slots,
                 std::size_t slot, LoadResult& result) {
  operation.start([&load, &slots, &result, slot, due_ns](Status status) {
    slots.give_back(slot, [&] {
      if (status.ok()) {
        load.record(result, due_ns);
        return;
      }
      if (result.status.ok()) result.status = std::move(status);
      load.stop();
    });
  });
}

}  // namespace

LoadResult run_async(Load& load, const std::vector<AsyncOperation>& operations) {
  LoadResult result = load.empty_result();
  Slots slots(operations.size());
  std::size_t idle = 0;  // taken and not begun, because the load has ended
  while (idle == 0) {
    for (const std::size_t slot : slots.take(1)) {
      if (idle == 0) operations[slot].prepare();
      const std::optional<std::int64_t> due = idle == 0 ? load.next() : std::nullopt;
      if (!due) {
        ++idle;
        continue;
      }
      begin_async(load, operations[slot], *due, slots, slot, result);
    }
  }
  slots.take(operations.size() - idle);
  load.count_unbegun(result);
  return result;
}

}  // namespace oncelog::tools::bench
