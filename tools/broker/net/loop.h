// One thread of events, on which everything in the broker runs that has state.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace oncelog::tools::broker {

/// Tasks run one after another on the loop's thread, so what they share needs no lock. They must
/// not wait: what blocks goes through `block`.
///
/// THREADS  `post` from any thread, everything else from the loop's.
class Loop {
 public:
  using Task = std::function<void()>;
  using Timer = std::uint64_t;  ///< > 0

  Loop() = default;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  virtual ~Loop() = default;

  /// The wall clock, in ms since the Unix epoch; may jump.
  virtual std::int64_t now_ms() = 0;
  /// Runs `task` on the loop's thread, in the order of the calls; never inside this one.
  virtual void post(Task task) = 0;
  /// Runs `task` once, `ms` from now (not by the wall clock).
  virtual Timer after(std::int64_t ms, Task task) = 0;
  /// Does nothing when the timer's task has run or it was cancelled before.
  virtual void cancel(Timer timer) = 0;
  /// Runs `work`, which may wait, on a thread of a small pool, and then `done` here.
  virtual void block(Task work, Task done) = 0;
};

/// `then`, for a library call that answers once, on a thread of its own: it runs on the loop, and
/// is destroyed there, with what it holds.
template <class Answer>
std::function<void(Answer)> on_loop(Loop& loop, std::function<void(Answer)> then) {
  const auto held = std::make_shared<std::function<void(Answer)>>(std::move(then));
  return [&loop, held](Answer answer) {
    loop.post([then = std::exchange(*held, nullptr), answer = std::move(answer)]() mutable {
      then(std::move(answer));
    });
  };
}

}  // namespace oncelog::tools::broker
