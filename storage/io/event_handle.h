// Descriptors for a caller's event loop.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <utility>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog {

/// A descriptor that is readable while one of `descriptors` is. They must outlive it.
Result<UniqueFd> watch_any(std::initializer_list<int> descriptors);

/// A descriptor that is readable while another one is, or a timer has expired.
///
/// THREADS  any thread.
class TimedHandle {
 public:
  static Result<std::unique_ptr<TimedHandle>> create(int watched);
  TimedHandle(UniqueFd timer, UniqueFd either)
      : timer_(std::move(timer)), either_(std::move(either)) {}

  int get() const { return either_.get(); }
  /// Replaces the timer, even if it has expired. A negative delay turns it off.
  void set_timer(std::int64_t delay_ns) const;

 private:
  const UniqueFd timer_;
  const UniqueFd either_;
};

}  // namespace oncelog
