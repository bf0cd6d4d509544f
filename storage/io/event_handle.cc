// epoll and timerfd.
#include "storage/io/event_handle.h"

#include <sys/epoll.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <cerrno>

#include "storage/base/assert.h"
#include "storage/io/monotonic_time.h"
#include "storage/io/os_error.h"

namespace oncelog {

Result<UniqueFd> watch_any(std::initializer_list<int> descriptors) {
  UniqueFd any(::epoll_create1(EPOLL_CLOEXEC));
  if (!any.valid()) return os_error(errno, "cannot create an epoll descriptor", {});
  for (const int descriptor : descriptors) {
    epoll_event event{};
    event.events = EPOLLIN;
    if (::epoll_ctl(any.get(), EPOLL_CTL_ADD, descriptor, &event) != 0)
      return os_error(errno, "cannot add a descriptor to epoll", {});
  }
  return any;
}

Result<std::unique_ptr<TimedHandle>> TimedHandle::create(int watched) {
  UniqueFd timer(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK));
  if (!timer.valid()) return os_error(errno, "cannot create a timerfd", {});
  ONCELOG_TRY_ASSIGN(UniqueFd either, watch_any({watched, timer.get()}));
  return std::make_unique<TimedHandle>(std::move(timer), std::move(either));
}

void TimedHandle::set_timer(std::int64_t delay_ns) const {
  const std::int64_t value_ns = delay_ns < 0 ? 0 : std::max<std::int64_t>(delay_ns, 1);
  itimerspec timer{};
  timer.it_value = {value_ns / kNanosPerSecond, value_ns % kNanosPerSecond};
  ONCELOG_ASSERT(::timerfd_settime(timer_.get(), 0, &timer, nullptr) == 0);
}

}  // namespace oncelog
