// Giving memory to requests, and to those that wait for it.
#include "tools/broker/server/request_memory.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace oncelog::tools::broker {

Frame RequestMemory::take(std::size_t size) {
  const std::size_t used = used_;
  const bool others_wait = is_short() && !telling_;
  if (size > kSmallBytes && used > 0 && (others_wait || used + size > bytes_max_)) return {};
  used_ += size;
  const auto give_back = [self = shared_from_this(), size](const std::byte* bytes) {
    delete[] bytes;  // NOLINT(cppcoreguidelines-owning-memory): this is the owner
    self->give_back(size);
  };
  // Not a vector: the bytes are about to come, and need not be zero before.
  return {{new std::byte[size], give_back}, size};  // NOLINT(cppcoreguidelines-owning-memory)
}

void RequestMemory::when_freed(std::function<void()> freed) {
  waiting_.push_back(std::move(freed));
  wanted_ = true;
  // While anything is used, somebody gives it back later and sees `wanted_`.
  if (used_ == 0 && wanted_.exchange(false)) tell_waiting();
}

void RequestMemory::give_back(std::size_t size) {
  used_ -= size;
  if (wanted_.exchange(false)) tell_waiting();
}

void RequestMemory::tell_waiting() {
  loop_.post([self = shared_from_this()] {
    std::deque<std::function<void()>> waiting = std::exchange(self->waiting_, {});
    self->telling_ = true;
    while (!waiting.empty() && self->waiting_.empty()) {  // else the first one waits again
      const std::function<void()> freed = std::move(waiting.front());
      waiting.pop_front();
      freed();
    }
    self->telling_ = false;
    std::move(waiting.begin(), waiting.end(), std::back_inserter(self->waiting_));
  });
}

}  // namespace oncelog::tools::broker
