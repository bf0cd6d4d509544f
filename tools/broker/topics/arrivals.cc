// Each watch is notified once, so a partition that nobody reads costs nothing.
#include "tools/broker/topics/arrivals.h"

#include <utility>

#include "tools/broker/net/lifetime.h"

namespace oncelog::tools::broker {

Arrivals::Watch Arrivals::watch(Loop& loop, std::uint64_t seen, Loop::Task changed) {
  const std::lock_guard lock(mutex_);
  if (seen != version_) {
    loop.post(std::move(changed));
    return nullptr;
  }
  watchers_.try_emplace(++last_ticket_, &loop, std::move(changed));
  return {this, guard(weak_from_this(), [this, ticket = last_ticket_](const void*) {
            const std::lock_guard ending(mutex_);
            watchers_.erase(ticket);
          })};
}

void Arrivals::poll(Loop& loop, Isolation isolation, Offset seen) {
  {
    const std::lock_guard lock(mutex_);
    std::optional<Offset>& current = polled(isolation);
    if (current && *current <= seen) return;
    current = seen;
  }
  const auto ended = guard(weak_from_this(), [this, isolation] {
    {
      const std::lock_guard lock(mutex_);
      polled(isolation).reset();
    }
    notify();
  });
  log_->when(seen, isolation, on_loop<Status>(loop, [&loop, ended](const Status& status) {
               // A failed log rejects each poll at once but can still be read, so readers would
               // spin.
               constexpr std::int64_t kFailedLogPauseMs = 100;
               if (status.ok()) return ended();
               loop.after(kFailedLogPauseMs, ended);
             }));
}

bool Arrivals::download(Loop& loop, Offset offset) {
  constexpr std::size_t kDownloadsMax = 1024;
  {
    const std::lock_guard lock(mutex_);
    auto known = downloads_.find(offset);
    if (known == downloads_.end() && downloads_.size() >= kDownloadsMax) known = downloads_.begin();
    if (known != downloads_.end()) {
      known->second.is_wanted = true;
      return !known->second.has_failed;
    }
    downloads_[offset] = {};
  }
  const auto ended = guard(weak_from_this(), [this, &loop, offset](const Status& loaded) {
    end_download(loop, offset, !loaded.ok());
  });
  log_->load_remote(offset, on_loop<Status>(loop, ended));
  return true;
}

bool Arrivals::has_download(Offset offset) {
  const std::lock_guard lock(mutex_);
  return downloads_.contains(offset);
}

void Arrivals::end_download(Loop& loop, Offset offset, bool has_failed) {
  constexpr std::int64_t kPauseMs = 10;
  constexpr std::int64_t kFailurePauseMs = 1000;
  {
    const std::lock_guard lock(mutex_);
    downloads_.at(offset) = {has_failed};
  }
  notify();
  loop.after(has_failed ? kFailurePauseMs : kPauseMs, guard(weak_from_this(), [this, offset] {
               std::unique_lock lock(mutex_);
               const bool is_wanted = downloads_.at(offset).is_wanted;
               downloads_.erase(offset);
               lock.unlock();
               if (is_wanted) notify();
             }));
}

void Arrivals::notify() {
  const std::lock_guard lock(mutex_);
  ++version_;
  for (auto& [ticket, watcher] : watchers_)
    watcher.first->post(std::move(watcher.second));
  watchers_.clear();
}

}  // namespace oncelog::tools::broker
