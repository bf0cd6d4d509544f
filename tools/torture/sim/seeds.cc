// Threads that take one seed after the other.
#include "tools/torture/sim/seeds.h"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <ctime>
#include <map>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include <pthread.h>

#include "storage/sim/random.h"
#include "tools/torture/harness/seed_sequence.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {
namespace {

thread_local std::uint64_t running_seed = 0;

/// Distinguishes a seed that loops or is deadlocked from one whose process is paused or gets little
/// CPU.
class StuckDetector {
 public:
  /// Watches the calling thread.
  StuckDetector() {
    ::pthread_getcpuclockid(::pthread_self(), &clock_);
    started_ = last_ = cpu_time();
  }
  /// Call about once per second.
  bool is_stuck(std::int64_t seconds) {
    const std::chrono::nanoseconds now = cpu_time();
    idle_checks_ = std::exchange(last_, now) == now ? idle_checks_ + 1 : 0;
    return idle_checks_ > seconds || now - started_ > std::chrono::seconds(seconds);
  }

 private:
  std::chrono::nanoseconds cpu_time() const {
    timespec time{};
    ::clock_gettime(clock_, &time);
    return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
  }

  clockid_t clock_{};
  std::chrono::nanoseconds started_{};
  std::chrono::nanoseconds last_{};
  std::int64_t idle_checks_ = 0;
};

double time_limit_of(const SeedsOptions& options) {
  if (options.seconds > 0) return options.seconds;
  return SeedSequence::kNoTimeLimit;
}

class Pool {
 public:
  explicit Pool(const SeedsOptions& options)
      : options_(options),
        seeds_(options.first, options.last.value_or(UINT64_MAX), time_limit_of(options)) {}

  SeedsResult run() {
    std::vector<std::thread> threads;
    threads.reserve(options_.threads);
    for (std::uint32_t i = 0; i < options_.threads; ++i)
      threads.emplace_back([this] { work(); });
    watch();
    for (std::thread& thread : threads)
      thread.join();
    SeedsResult result;
    result.first = options_.first;
    result.last = options_.first + results_.size() - 1;
    result.seconds = stopwatch_.seconds();
    for (auto& [seed, run] : results_) {
      result.tally.add(run.tally);
      result.trace_hash = sim::Random(result.trace_hash ^ run.trace_hash).next();
    }
    return result;
  }

 private:
  std::optional<std::uint64_t> take() {
    const std::lock_guard lock(mutex_);
    std::uint64_t states = so_far_.states;
    if (options_.workloads == Workloads::kSecurity) states = so_far_.security_states;
    if (options_.workloads == Workloads::kProducers) states = so_far_.producer_states;
    if (options_.states > 0 && states >= options_.states) return std::nullopt;
    const std::optional<std::uint64_t> seed = seeds_.next();
    if (seed) started_.try_emplace(*seed);
    return seed;
  }

  /// Returns when all threads have finished.
  void watch() {
    std::unique_lock lock(mutex_);
    const auto all_finished = [this] { return finished_threads_ == options_.threads; };
    while (!thread_finished_.wait_for(lock, std::chrono::seconds(1), all_finished)) {
      if (!options_.on_stuck || started_.empty()) continue;
      const auto oldest = started_.begin();
      if (oldest->second.is_stuck(options_.stuck_seconds)) options_.on_stuck(oldest->first);
    }
  }

  void work() {
    while (const std::optional<std::uint64_t> seed = take()) {
      RunOptions run;
      run.seed = running_seed = *seed;
      run.workloads = options_.workloads;
      run.wrap_io = options_.wrap_io;
      RunResult result = options_.run(run);
      const std::lock_guard lock(mutex_);
      started_.erase(*seed);
      so_far_.add(result.tally);
      results_.emplace(*seed, std::move(result));
      if (options_.progress && stopwatch_.is_progress_due())
        options_.progress(so_far_, stopwatch_.seconds());
    }
    const std::lock_guard lock(mutex_);
    ++finished_threads_;
    thread_finished_.notify_one();
  }

  const SeedsOptions& options_;
  Stopwatch stopwatch_;
  std::mutex mutex_;
  std::condition_variable thread_finished_;
  std::uint32_t finished_threads_ = 0;
  std::map<std::uint64_t, StuckDetector> started_;  // the seeds that are running
  SeedSequence seeds_;
  Tally so_far_;
  std::map<std::uint64_t, RunResult> results_;
};

}  // namespace

std::uint64_t current_seed() noexcept {
  return running_seed;
}

SeedsResult run_seeds(const SeedsOptions& options) {
  return Pool(options).run();
}

}  // namespace oncelog::torture
