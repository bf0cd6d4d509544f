// Continues when several concurrent operations have ended.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

namespace oncelog::tools::broker {

/// THREADS  one loop's.
class Countdown {
 public:
  explicit Countdown(std::function<void()> done)
      : state_(std::make_shared<State>(State{std::move(done)})) {}

  /// Adds an operation, and returns the function to call once at its end.
  std::function<void()> add() const {
    ++state_->left;
    return [state = state_] { state->end_one(); };
  }
  /// Call once, after the last `add`. Runs `done` at once if all operations have ended.
  void start() const { state_->end_one(); }

 private:
  struct State {
    std::function<void()> done;
    std::size_t left = 1;

    void end_one() {
      if (--left == 0) done();
    }
  };

  std::shared_ptr<State> state_;
};

}  // namespace oncelog::tools::broker
