// Giving memory to requests, and to those that wait for it.
#include "tools/broker/server/request_memory.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace oncelog::tools::broker {

Frame RequestMemory::take(std::size_t size) {
  const std::size_t used = used_;
  const bool others_wait = is_short() && !is_notifying_;
  if (size > kSmallBytes && used > 0 && (others_wait || used + size > bytes_max_)) return {};
  used_ += size;
  const auto release = [self = shared_from_this(), size](const std::byte* bytes) {
    delete[] bytes;  // NOLINT(cppcoreguidelines-owning-memory): this is the owner
    self->release(size);
  };
  // A vector would zero the bytes first.
  return {{new std::byte[size], release}, size};  // NOLINT(cppcoreguidelines-owning-memory)
}

void RequestMemory::when_freed(std::function<void()> freed) {
  waiting_.push_back(std::move(freed));
  wanted_ = true;
  // While anything is used, somebody gives it back later and sees `wanted_`.
  if (used_ == 0 && wanted_.exchange(false)) notify_waiters();
}

void RequestMemory::release(std::size_t size) {
  used_ -= size;
  if (wanted_.exchange(false)) notify_waiters();
}

void RequestMemory::notify_waiters() {
  loop_.post([self = shared_from_this()] {
    std::deque<std::function<void()>> waiting = std::exchange(self->waiting_, {});
    self->is_notifying_ = true;
    while (!waiting.empty() && self->waiting_.empty()) {  // else the first one waits again
      const std::function<void()> freed = std::move(waiting.front());
      waiting.pop_front();
      freed();
    }
    self->is_notifying_ = false;
    std::move(waiting.begin(), waiting.end(), std::back_inserter(self->waiting_));
  });
}

}  // namespace oncelog::tools::broker
