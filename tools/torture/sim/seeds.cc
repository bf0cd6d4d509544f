// Threads that take one seed after the other.
#include "tools/torture/sim/seeds.h"

#include <atomic>
#include <chrono>
#include <map>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture {
namespace {

using SteadyClock = std::chrono::steady_clock;
constexpr double kProgressSeconds = 0.25;

double seconds_since(SteadyClock::time_point start) {
  return std::chrono::duration<double>(SteadyClock::now() - start).count();
}

class Pool {
 public:
  explicit Pool(const SeedsOptions& options) : options_(options), next_(options.first) {}

  SeedsResult run() {
    std::vector<std::thread> threads;
    for (std::uint32_t i = 1; i < options_.threads; ++i)
      threads.emplace_back([this] { work(); });
    work();
    for (std::thread& thread : threads)
      thread.join();
    SeedsResult result;
    result.first = options_.first;
    result.last = options_.first + results_.size() - 1;
    result.seconds = seconds_since(start_);
    for (auto& [seed, run] : results_) {
      result.tally.add(run.tally);
      result.trace_hash = sim::Random(result.trace_hash ^ run.trace_hash).next();
    }
    return result;
  }

 private:
  std::optional<std::uint64_t> take() {
    const std::lock_guard lock(mutex_);
    if (options_.seconds > 0 && seconds_since(start_) >= options_.seconds) return std::nullopt;
    if (options_.last && next_ > *options_.last) return std::nullopt;
    if (options_.states > 0 && so_far_.states >= options_.states) return std::nullopt;
    return next_++;
  }

  void work() {
    while (const std::optional<std::uint64_t> seed = take()) {
      RunOptions run;
      run.seed = *seed;
      run.wrap_io = options_.wrap_io;
      RunResult result = run_seed(run);
      const std::lock_guard lock(mutex_);
      so_far_.add(result.tally);
      results_.emplace(*seed, std::move(result));
      const double now = seconds_since(start_);
      if (!options_.progress || now - shown_at_ < kProgressSeconds) continue;
      shown_at_ = now;
      options_.progress(so_far_, now);
    }
  }

  const SeedsOptions& options_;
  const SteadyClock::time_point start_ = SteadyClock::now();
  std::mutex mutex_;
  std::uint64_t next_;
  double shown_at_ = 0;
  Tally so_far_;
  std::map<std::uint64_t, RunResult> results_;
};

}  // namespace

SeedsResult run_seeds(const SeedsOptions& options) {
  return Pool(options).run();
}

}  // namespace oncelog::torture
