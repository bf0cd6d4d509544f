// Starts and stops one thread for each loop.
#include "tools/broker/net/network_threads.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <string>
#include <utility>

#include <pthread.h>
#include <sched.h>

#include "tools/common/process/control_group.h"
#include "tools/common/process/thread.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

Result<std::unique_ptr<NetworkThreads>> NetworkThreads::make(EventLoop& main, std::int32_t count) {
  auto threads = std::make_unique<NetworkThreads>(main);
  for (std::int32_t i = 0; count > 1 && i < count; ++i) {
    ONCELOG_TRY_ASSIGN(std::unique_ptr<EventLoop> loop, EventLoop::make(1));
    threads->loops_.push_back(std::move(loop));
  }
  return threads;
}

std::int32_t NetworkThreads::allowed_cpus() {
  cpu_set_t allowed{};
  if (::sched_getaffinity(0, sizeof(allowed), &allowed) != 0) return CPU_SETSIZE;  // there are more
  return CPU_COUNT(&allowed);
}

std::int32_t NetworkThreads::default_count(std::int32_t cpus, const std::string& root) {
  constexpr std::int32_t kCountMax = 32;
  for (const std::string& group : group_directories(root, "cpu")) {
    if (const std::optional<CpuQuota> quota = cpu_quota_of(group); quota && quota->cpus() < cpus)
      cpus = static_cast<std::int32_t>(std::ceil(quota->cpus()));
  }
  return std::clamp(cpus - 1, 1, kCountMax);  // one is left for the shard
}

NetworkThreads::~NetworkThreads() {
  stop();
  for (bool had_tasks = true; had_tasks;) {
    had_tasks = main_.clear();
    for (const std::unique_ptr<EventLoop>& loop : loops_)
      had_tasks = loop->clear() || had_tasks;
  }
}

std::vector<EventLoop*> NetworkThreads::loops() const {
  std::vector<EventLoop*> all;
  all.reserve(loops_.size());
  for (const std::unique_ptr<EventLoop>& loop : loops_)
    all.push_back(loop.get());
  return all;
}

Status NetworkThreads::start() {
  const std::string what = text("{} network threads (num.network.threads)", loops_.size());
  for (EventLoop* const loop : loops()) {
    Result<std::thread> thread = start_thread(what, [loop] { loop->run(); });
    if (!thread.ok()) {
      stop();
      return thread.status();
    }
    ::pthread_setname_np(thread->native_handle(), "oncelog-net");
    threads_.push_back(std::move(thread).value());
  }
  return {};
}

void NetworkThreads::stop() {
  for (std::size_t i = 0; i < threads_.size(); ++i) {
    loops_[i]->post([&loop = *loops_[i]] { loop.stop(); });
    threads_[i].join();
  }
  threads_.clear();
}

}  // namespace oncelog::tools::broker
