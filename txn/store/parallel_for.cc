// Worker threads that share one counter.
#include "txn/store/parallel_for.h"

#include <algorithm>
#include <atomic>
#include <thread>
#include <utility>
#include <vector>

#include "storage/io/background_thread.h"

namespace oncelog {

void parallel_for(const Io& io, std::uint32_t threads_max, std::size_t count,
                  const std::function<void(std::size_t)>& task) {
  std::atomic<std::size_t> next{0};
  const auto run_tasks = [&] {
    for (std::size_t i = next++; i < count; i = next++)
      task(i);
  };
  const std::size_t threads = io.has_threads() ? std::min<std::size_t>(threads_max, count) : 1;
  std::vector<std::thread> workers;
  for (std::size_t i = 1; i < threads; ++i) {
    Result<std::thread> started = start_background_thread("oncelog-open", run_tasks);
    if (started.ok()) workers.push_back(std::move(*started));
  }
  run_tasks();
  for (std::thread& worker : workers)
    worker.join();
}

}  // namespace oncelog
