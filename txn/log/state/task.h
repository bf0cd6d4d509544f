// Coroutines for the operations of a log, so that each reads in the order in which it runs.
//
// A `Task` starts when it is awaited, or passed to `start_task`. It suspends only in `completion`,
// and continues inside the callback that it waits for, so waiting adds no message and no thread.
//
// The callbacks that can resume an operation own it. If they are destroyed without a call, so are
// its coroutines.
//
// THREADS  one at a time. A callback may run on another thread once `completion` has suspended.
#pragma once

#include <coroutine>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "oncelog/result.h"

#include "storage/base/assert.h"

/// As ONCELOG_TRY, in a coroutine.
#define ONCELOG_CO_TRY(expr)                                           \
  do {                                                                 \
    auto oncelog_try = (expr);                                         \
    if (!oncelog_try.ok()) co_return std::move(oncelog_try).failure(); \
  } while (false)

namespace oncelog {

/// An outermost task, together with those that it awaits.
class RunningTask : public std::enable_shared_from_this<RunningTask> {
 public:
  virtual ~RunningTask() = default;
  /// Runs until the next suspension, or reports the result if the outermost task ends.
  virtual void resume(std::coroutine_handle<> waiting) = 0;

  std::function<void()> after_wait;
};

/// Awaiting this makes the outermost task run `check` whenever it continues. It does not suspend.
class AfterEachWait : public std::suspend_always {
 public:
  explicit AfterEachWait(std::function<void()> check) : check_(std::move(check)) {}

  template <class Caller>
  bool await_suspend(std::coroutine_handle<Caller> caller) {
    caller.promise().running->after_wait = std::move(check_);
    return false;
  }

 private:
  std::function<void()> check_;
};

template <class T>
class [[nodiscard]] Task {
 public:
  struct Promise;
  using promise_type = Promise;  // NOLINT(readability-identifier-naming): the language's name

  struct ToCaller : std::suspend_always {
    std::coroutine_handle<> await_suspend(std::coroutine_handle<Promise> ended) noexcept {
      return ended.promise().caller;
    }
  };
  struct Promise {
    Task get_return_object() { return Task(std::coroutine_handle<Promise>::from_promise(*this)); }
    std::suspend_always initial_suspend() noexcept { return {}; }
    ToCaller final_suspend() noexcept { return {}; }
    void return_value(T value) { result.emplace(std::move(value)); }
    [[noreturn]] void unhandled_exception() { throw; }

    // Not an aggregate, which the compiler would initialize from the coroutine's arguments.
    Promise() = default;

    std::optional<T> result;
    std::coroutine_handle<> caller = std::noop_coroutine();
    RunningTask* running = nullptr;
  };

  Task(Task&& other) noexcept : handle_(std::exchange(other.handle_, nullptr)) {}
  Task(const Task&) = delete;
  Task& operator=(const Task&) = delete;
  Task& operator=(Task&&) = delete;
  ~Task() {
    if (handle_) handle_.destroy();
  }

  bool await_ready() const { return handle_.done(); }
  template <class Caller>
  std::coroutine_handle<> await_suspend(std::coroutine_handle<Caller> caller) {
    handle_.promise().caller = caller;
    return join(*caller.promise().running);
  }
  T await_resume() { return std::move(*handle_.promise().result); }
  /// Makes the task a part of `running`, and returns the handle that starts it.
  std::coroutine_handle<> join(RunningTask& running) {
    handle_.promise().running = &running;
    return handle_;
  }

 private:
  explicit Task(std::coroutine_handle<Promise> handle) : handle_(handle) {}

  std::coroutine_handle<Promise> handle_;
};

template <class T>
class OutermostTask final : public RunningTask {
 public:
  OutermostTask(std::shared_ptr<void> owner, Task<T> task, std::function<void(T)> done)
      : owner_(std::move(owner)), done_(std::move(done)), task_(std::move(task)) {}

  void start() { resume(task_->join(*this)); }
  void resume(std::coroutine_handle<> waiting) override {
    const std::shared_ptr<RunningTask> self = shared_from_this();  // the callback may be destroyed
    if (after_wait) after_wait();
    waiting.resume();
    if (!task_->await_ready()) return;
    T result = task_->await_resume();
    task_.reset();
    if (done_) std::exchange(done_, nullptr)(std::move(result));
  }

 private:
  const std::shared_ptr<void> owner_;
  std::function<void(T)> done_;
  std::optional<Task<T>> task_;
};

/// Runs `task` up to its first wait. `done` gets the result and may be empty. `owner` is kept until
/// the last callback of the task is destroyed. REQUIRES: the task borrows only from `owner`.
template <class T>
void start_task(std::shared_ptr<void> owner, Task<T> task,
                std::function<void(std::type_identity_t<T>)> done) {
  std::make_shared<OutermostTask<T>>(std::move(owner), std::move(task), std::move(done))->start();
}

/// The result of a callback without arguments.
using Signal = std::monostate;

/// The part of `completion` that does not depend on the call.
template <class T>
class AwaitedResult {
 public:
  bool await_ready() const { return false; }
  T await_resume() { return std::move(*result_); }

 protected:
  auto make_callback(RunningTask& running) {
    return [this, kept = running.shared_from_this()](auto&&... value) {
      ONCELOG_ASSERT(!result_.has_value());
      result_.emplace(std::forward<decltype(value)>(value)...);
      if (waiting_) kept->resume(waiting_);
    };
  }
  /// Returns false if the callback has already run.
  bool suspend(std::coroutine_handle<> waiting) {
    waiting_ = waiting;
    return !result_.has_value();
  }

 private:
  std::optional<T> result_;
  std::coroutine_handle<> waiting_;
};

template <class T, class Start>
class [[nodiscard]] AwaitedCall : public AwaitedResult<T> {
 public:
  explicit AwaitedCall(Start start) : start_(std::move(start)) {}

  template <class Caller>
  bool await_suspend(std::coroutine_handle<Caller> caller) {
    start_(this->make_callback(*caller.promise().running));
    return this->suspend(caller);
  }

 private:
  Start start_;
};

/// Awaiting this calls `start(callback)`, and yields the argument of the callback's only call. If
/// that call comes at once, the task continues after `start` has returned.
template <class T = Status, class Start>
AwaitedCall<T, Start> completion(Start start) {
  static_assert(std::is_trivially_copyable_v<Start>, "capture by reference");
  return AwaitedCall<T, Start>(start);
}

}  // namespace oncelog
