// The observer's loop of sleeping and sampling.
#include "tools/bench/stalls/observer.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

#include "tools/bench/stalls/attribution.h"
#include "tools/bench/stalls/machine_probe.h"
#include "tools/bench/stalls/store_activity.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kObserverSleepNsMin = 10'000'000;
constexpr std::int64_t kSleepPerCpuTime = 100;
constexpr std::int64_t kSamplesPerThreadSearch = 32;

std::int64_t observer_cpu_ns() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::int64_t{used.tv_sec} * 1'000'000'000 + used.tv_nsec;
}

}  // namespace

StallObserver::StallObserver(const std::vector<Load*>& loads, const std::string& directory,
                             const Store* store)
    : begin_ns_(loads.front()->begin_ns()), operations_(loads.size()) {
  for (std::size_t i = 0; i < loads.size(); ++i)
    loads[i]->report_to(operations_[i], begin_ns_);
  thread_ = std::thread(&StallObserver::observe, this, directory, store, stop_.get_future());
}

void StallObserver::observe(const std::string& directory, const Store* store,
                            const std::future<void>& stopped) {
  MachineProbe machine(directory);
  machine.find_threads();
  WindowHistory history;
  StoreMetrics before = store != nullptr ? store->metrics() : StoreMetrics();
  std::int64_t sampled_ns = real_clock().now_ns() - begin_ns_;
  std::int64_t cpu_ns = observer_cpu_ns();
  std::int64_t mean_cost_ns = 0;
  bool is_last = false;
  for (std::int64_t sample = 0; !is_last; ++sample) {
    const std::int64_t sleep_ns = std::max(kObserverSleepNsMin, kSleepPerCpuTime * mean_cost_ns);
    is_last = stopped.wait_for(std::chrono::nanoseconds(sleep_ns)) == std::future_status::ready;
    const std::int64_t cost_ns = observer_cpu_ns() - cpu_ns;
    cpu_ns += cost_ns;
    mean_cost_ns += (cost_ns - mean_cost_ns) / 64;
    Window window{.begin_ns = sampled_ns, .end_ns = real_clock().now_ns() - begin_ns_};
    sampled_ns = window.end_ns;
    machine.sample(window.end_ns - window.begin_ns - sleep_ns - cost_ns, window);
    if (store != nullptr) {
      const StoreMetrics after = store->metrics();
      set_store_activity(before, after, window);
      before = after;
    }
    for (SlowOperations& operations : operations_)
      window.loads.push_back(operations.take());
    // The end of the warm-up may have used up the I/O slice of the first stall.
    if (window.end_ns > -kIoSliceNs) history.add(std::move(window));
    if (sample % kSamplesPerThreadSearch == 0) machine.find_threads();
  }
  windows_ = history.take();
  unobserved_ = machine.unobserved();
  limits_ = machine.reached_limits();
  if (!history.is_complete()) unobserved_.emplace_back("the calmer parts of this long run");
}

void StallObserver::stop() {
  if (!thread_.joinable()) return;
  stop_.set_value();
  thread_.join();
}

void StallObserver::explain(LoadResult& result, std::size_t load) {
  stop();
  if (result.latency.count() == 0) return;
  result.tail = explain_tail(windows_, load, result.latency);
  result.tail->unobserved = unobserved_;
  for (const ReachedLimit& limit : limits_)
    result.tail->add_limit(limit);
}

}  // namespace oncelog::tools::bench
