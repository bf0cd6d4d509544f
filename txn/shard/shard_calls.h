// How calls of any thread get their answers from a shard: by waiting, or by a callback.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "oncelog/result.h"

#include "txn/shard/shard.h"

namespace oncelog {

/// For a call that will wait, and must change nothing if it may not.
inline Status check_not_in_callback() {
  if (!Shard::in_callback()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "blocking calls are not allowed inside a completion callback");
}

/// Runs `start(done)` on the shard and waits until `done` was called. `Target` is a Shard or a
/// ShardRoute.
template <class T, class Target, class Start>
Result<T> wait_for(Target& shard, Start start) {
  std::optional<Result<T>> answer;
  ONCELOG_TRY(shard.run_blocking([&](Shard::Waiter& waiter) {
    start([&answer, &waiter](Result<T> result) {
      answer = std::move(result);
      waiter.finish();
    });
  }));
  return std::move(*answer);
}

template <class Target, class Start>
Status wait_for_status(Target& shard, Start start) {
  Status answer;
  ONCELOG_TRY(shard.run_blocking([&](Shard::Waiter& waiter) {
    start([&answer, &waiter](Status status) {
      answer = std::move(status);
      waiter.finish();
    });
  }));
  return answer;
}

/// Runs `read` on the shard and gives what it returned.
template <class T, class Target, class Read>
Result<T> ask(Target& shard, Read read) {
  return wait_for<T>(shard, [&](const std::function<void(Result<T>)>& done) { done(read()); });
}

/// A function that queues `callback(answer)`. The callback moves there, so that it is destroyed
/// where it runs: it may own the last reference to the store, which a driver must not end.
template <class Answer>
std::function<void(Answer)> answer_once(Shard& shard, std::function<void(Answer)> callback) {
  const auto held = std::make_shared<std::function<void(Answer)>>(std::move(callback));
  return [&shard, held](Answer answer) {
    shard.call_back([callback = std::exchange(*held, nullptr), answer = std::move(answer)] {
      if (callback) callback(answer);  // an empty one: nobody wants the answer
    });
  };
}

}  // namespace oncelog
