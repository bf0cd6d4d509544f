// Helpers that return the result of a call on a shard to any thread, by blocking or by callback.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <typeinfo>
#include <utility>

#include "oncelog/completion_queue.h"
#include "oncelog/result.h"

#include "storage/base/assert.h"
#include "txn/shard/shard.h"

namespace oncelog {

/// Lets a blocking call fail inside a callback before it has changed any state.
inline Status check_not_in_callback() {
  if (!Shard::in_callback()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "blocking calls are not allowed inside a completion callback");
}

/// Runs `start(done)` on the shard and waits until `done` was called. `Target` is a Shard or a
/// ShardRoute.
template <class T, class Target, class Start>
Result<T> wait_for(Target& shard, Start start) {
  std::optional<Result<T>> outcome;
  ONCELOG_TRY(shard.run_blocking([&](Shard::Waiter& waiter) {
    start([&outcome, &waiter](Result<T> result) {
      outcome = std::move(result);
      waiter.finish();
    });
  }));
  ONCELOG_ASSERT(outcome.has_value());
  return std::move(*outcome);
}

template <class Target, class Start>
Status wait_for_status(Target& shard, Start start) {
  Status outcome;
  ONCELOG_TRY(shard.run_blocking([&](Shard::Waiter& waiter) {
    start([&outcome, &waiter](Status status) {
      outcome = std::move(status);
      waiter.finish();
    });
  }));
  return outcome;
}

/// Runs `read` on the shard, and blocks until it can return the result.
template <class T, class Target, class Read>
Result<T> run_and_wait(Target& shard, Read read) {
  return wait_for<T>(shard, [&](const std::function<void(Result<T>)>& done) { done(read()); });
}

/// Whether `callback` comes from `on_queue`.
template <class Outcome>
bool has_own_queue(const std::function<void(Outcome)>& callback) {
  // Types are compared by name, and that of a lambda already differs in its first character.
  const std::type_info& queued = typeid(QueuedCallback<Outcome>);
  const std::type_info& type = callback.target_type();
  return *type.name() == *queued.name() && type == queued;
}

/// Posts `callback(outcome)` to the callback's queue, and leaves `callback` without a reference to
/// the user's function. If the queue is destroyed, that function is destroyed by the thread that
/// runs the store's callbacks. REQUIRES: `has_own_queue(callback)`.
template <class Outcome>
void post_to_own_queue(Shard& shard, std::function<void(Outcome)>& callback, Outcome outcome) {
  std::function<void()> refused =
      callback.template target<QueuedCallback<Outcome>>()->hand_over(std::move(outcome));
  if (refused) shard.call_back([dropped = std::move(refused)] {});
}

/// Returns a function, to be called once, that queues `callback(outcome)`. It moves the callback
/// into the queue, because the callback may own the last reference to the store, which must not be
/// destroyed inside a round.
template <class Outcome>
std::function<void(Outcome)> make_reply(Shard& shard, std::function<void(Outcome)> callback) {
  const auto held = std::make_shared<std::function<void(Outcome)>>(std::move(callback));
  if (has_own_queue(*held)) {
    return [&shard, held](Outcome outcome) {
      if (*held == nullptr) return;
      Shard::forward([&shard, callback = std::exchange(*held, nullptr),
                      outcome = std::move(outcome)]() mutable {
        post_to_own_queue(shard, callback, std::move(outcome));
      });
    };
  }
  return [&shard, held](Outcome outcome) {
    shard.call_back(
        [callback = std::exchange(*held, nullptr), outcome = std::move(outcome)]() mutable {
          if (callback) callback(std::move(outcome));  // the caller may pass an empty callback
        });
  };
}

}  // namespace oncelog
