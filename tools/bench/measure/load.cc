// The schedule of a load, and its three kinds of caller: threads, callbacks and an event loop.
#include "tools/bench/measure/load.h"

#include <sys/prctl.h>

#include <algorithm>
#include <condition_variable>
#include <ctime>
#include <mutex>
#include <numeric>
#include <thread>
#include <utility>

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::int64_t kNsPerSecond = 1'000'000'000;
constexpr std::int64_t kTimerJitterNs = kNsPerMs;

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

/// The indexes of the operations that are not in flight.
class Slots {
 public:
  explicit Slots(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i)
      free_.push_back(i);
  }
  /// Waits until `count` slots are free, and takes all free ones.
  std::vector<std::size_t> take(std::size_t count) {
    std::unique_lock lock(mutex_);
    wanted_ = count;
    enough_.wait(lock, [&] { return free_.size() >= wanted_; });
    return std::exchange(free_, {});
  }
  /// Runs `then` under the lock, and frees the slot.
  template <class Function>
  void release(std::size_t slot, const Function& then) {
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
  const double backlog = std::max((offered - per_second()) * seconds, static_cast<double>(unbegun));
  const double held_back = offered * static_cast<double>(grouping_ms) / 1000;
  return rate > 0 && backlog - held_back > std::max(0.05 * offered * seconds, kInFlightAllowance);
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
  return std::min({clock_.now_ns(), due + kTimerJitterNs, end_ns_ - 1});
}

bool Load::must_wait() {
  if (times_.rate == 0 || stopped_) return false;
  const std::int64_t due = next_due_ns();
  return due < end_ns_ && clock_.now_ns() < due;
}

void Load::count_unbegun(LoadResult& into) {
  if (times_.rate == 0 || stopped_) return;
  for (std::int64_t due = due_ns(next_index_); due < end_ns_; due = due_ns(++next_index_)) {
    if (due < begin_ns_) continue;
    into.latency.record(end_ns_ - due);
    ++into.unbegun;
    if (slow_ != nullptr) slow_->record(end_ns_ - slow_origin_ns_, end_ns_ - due);
  }
}

void Load::record(LoadResult& into, std::int64_t due_ns) {
  const std::int64_t now = clock_.now_ns();
  if (due_ns >= begin_ns_ && due_ns < end_ns_) {
    into.latency.record(now - due_ns);
    if (slow_ != nullptr) slow_->record(now - slow_origin_ns_, now - due_ns);
  }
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

/// Records a completed operation, or stops the load if it failed.
void complete_operation(Load& load, LoadResult& result, std::int64_t due_ns, Status status) {
  if (status.ok()) {
    load.record(result, due_ns);
    return;
  }
  if (result.status.ok()) result.status = std::move(status);
  load.stop();
}

void begin_async(Load& load, const AsyncOperation& operation, std::int64_t due_ns, Slots& slots,
                 std::size_t slot, LoadResult& result) {
  operation.start([&load, &slots, &result, slot, due_ns](Status status) {
    slots.release(slot, [&] { complete_operation(load, result, due_ns, std::move(status)); });
  });
}

class PolledLoad {
 public:
  PolledLoad(Load& load, const std::vector<AsyncOperation>& operations)
      : load_(load),
        operations_(operations),
        result_(load.empty_result()),
        due_ns_(operations.size()),
        idle_(operations.size()) {
    std::iota(idle_.begin(), idle_.end(), std::size_t{0});
  }

  LoadResult run(const std::function<void(std::int64_t)>& poll) {
    constexpr std::int64_t kSchedulePollNs = 20'000;
    for (start_due(); !ended_ || idle_.size() < operations_.size(); start_due())
      poll(ended_ || idle_.empty() ? -1 : kSchedulePollNs);
    load_.count_unbegun(result_);
    return std::move(result_);
  }

 private:
  void start_due() {
    if (starting_) return;  // an operation completed within its `start`
    starting_ = true;
    while (!ended_ && !idle_.empty() && !load_.must_wait())
      start_next();
    starting_ = false;
  }

  void start_next() {
    const std::size_t slot = idle_.back();
    operations_[slot].prepare();
    const std::optional<std::int64_t> due = load_.next();
    ended_ = !due;
    if (!due) return;
    idle_.pop_back();
    due_ns_[slot] = *due;
    operations_[slot].start([this, slot](Status status) {
      complete_operation(load_, result_, due_ns_[slot], std::move(status));
      idle_.push_back(slot);
      start_due();
    });
  }

  Load& load_;
  const std::vector<AsyncOperation>& operations_;
  LoadResult result_;
  std::vector<std::int64_t> due_ns_;  // by slot
  std::vector<std::size_t> idle_;
  bool starting_ = false;
  bool ended_ = false;
};

}  // namespace

LoadResult run_async(Load& load, const std::vector<AsyncOperation>& operations) {
  LoadResult result = load.empty_result();
  Slots slots(operations.size());
  std::size_t idle = 0;  // taken but not started, because the load has ended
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

LoadResult run_polled(Load& load, const std::vector<AsyncOperation>& operations,
                      const std::function<void(std::int64_t timeout_ns)>& poll) {
  return PolledLoad(load, operations).run(poll);
}

Result<LoadResult> measure_load(LoadTimes times, const std::function<LoadResult(Load&)>& run) {
  for (;; times.run_ms *= 2) {
    const std::clock_t cpu_before = std::clock();
    Load load(real_clock(), times);
    LoadResult result = run(load);
    ONCELOG_TRY(result.status);
    result.cpu_ms = static_cast<double>(std::clock() - cpu_before) * 1000 / CLOCKS_PER_SEC;
    if (result.per_second() > 0) return result;
  }
}

Result<LoadResult> measure_calls(std::int64_t run_ms, const std::function<Status()>& operation) {
  return measure_load({.run_ms = run_ms}, [&operation](Load& load) {
    LoadResult result = load.empty_result();
    run_caller(load, {[] {}, operation}, result);
    return result;
  });
}

}  // namespace oncelog::tools::bench
