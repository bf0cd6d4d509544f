// Runs the callback of an asynchronous C function exactly once.
#pragma once

#include <cstddef>
#include <memory>
#include <type_traits>
#include <utility>

#include "oncelog/c.h"
#include "oncelog/completion_queue.h"
#include "oncelog/result.h"

#include "txn/c/arguments.h"
#include "txn/c/error.h"

namespace oncelog::c {

inline constexpr const char* kStoreWasFreed = "the store was freed; the outcome is unknown";

/// A pending callback. An unclean shutdown destroys C++ callbacks without running them. C callers
/// free their context in the callback, so the destructor reports that case as an error.
///
/// THREADS  completed by one thread.
template <class... Value>
class Completion {
 public:
  using Callback = void (*)(void*, const oncelog_error*, Value...);

  /// `if_dropped` is the message of that error, and `code` its code.
  Completion(Callback callback, void* context, const char* if_dropped = kStoreWasFreed,
             ErrorCode code = ErrorCode::kNotOpen)
      : callback_(callback), context_(context), if_dropped_(if_dropped), code_(code) {}
  Completion(const Completion&) = delete;
  Completion& operator=(const Completion&) = delete;
  ~Completion() {
    if (callback_ == nullptr) return;
    report(guarded([this] { return make_error(code_, if_dropped_); }));
  }

  void succeed(Value... value) noexcept { run(nullptr, value...); }
  void fail(const Error& error) noexcept { report(export_error(error)); }
  void cancel() noexcept { callback_ = nullptr; }

 private:
  template <class T>
  static T absent() {
    if constexpr (std::is_pointer_v<T>) {
      return nullptr;
    } else {
      return -1;
    }
  }
  void report(oncelog_error* error) noexcept {
    run(error, absent<Value>()...);
    oncelog_error_free(error);
  }
  void run(const oncelog_error* error, Value... value) noexcept {
    if (callback_ != nullptr) std::exchange(callback_, nullptr)(context_, error, value...);
  }

  Callback callback_;
  void* context_;
  const char* if_dropped_;
  ErrorCode code_;
};

/// Converts to the callback of any C++ call. That runs on `queue`, unless it is null.
template <class Function>
struct RoutedCallback {
  std::shared_ptr<CompletionQueue> queue;
  Function function;

  template <class Outcome>
  operator std::function<void(Outcome)>() const {  // NOLINT(google-explicit-constructor)
    if (!queue) return function;
    return on_queue<Outcome>(*queue, [*this](Outcome&& outcome) { function(std::move(outcome)); });
  }
};

template <class Handle, class Function>
auto route_callback([[maybe_unused]] const Handle& handle, Function function) {
  if constexpr (requires { handle.queue; }) {
    return RoutedCallback<Function>{handle.queue, std::move(function)};
  } else {
    return function;
  }
}

/// Calls `start` with a C++ callback that completes `done`. For a callback that takes a struct or
/// an array, `convert` makes it from the result's value. If `start` throws, `done` never runs.
/// `handle` is copied for the duration of `start`, because `done` may free it on another thread
/// meanwhile.
template <ErrorCode kIfDropped = ErrorCode::kNotOpen, class Handle, class... Value, class Start,
          class Convert = std::nullptr_t>
Status start_async(const Handle& handle, void (*done)(void*, const oncelog_error*, Value...),
                   void* context, const Start& start,
                   [[maybe_unused]] const Convert& convert = nullptr) {
  ONCELOG_REQUIRE(done);
  // NOLINTNEXTLINE(performance-unnecessary-copy-initialization): the copy keeps the store alive.
  [[maybe_unused]] const Handle held = handle;
  const auto completion =
      std::make_shared<Completion<Value...>>(done, context, kStoreWasFreed, kIfDropped);
  try {
    start(route_callback(held, [=](const auto& result) {
      if (!result.ok()) {
        completion->fail(result.error());
      } else if constexpr (sizeof...(Value) == 0) {
        completion->succeed();
      } else if constexpr (std::is_null_pointer_v<Convert>) {
        completion->succeed(static_cast<Value>(*result)...);
      } else if constexpr (requires { convert(*result).data(); }) {
        completion->succeed(convert(*result).data());
      } else {
        const auto value = convert(*result);
        completion->succeed(&value);
      }
    }));
  } catch (...) {
    completion->cancel();
    throw;
  }
  return {};
}

}  // namespace oncelog::c
