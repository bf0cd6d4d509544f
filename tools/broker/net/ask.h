// Runs blocking calls on a worker, and passes their results to the loop.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// Runs `read`, which may wait, on the loop's pool, and then `done` with what it returned, on the
/// loop.
template <class Read, class Done>
void ask(Loop& loop, Read read, Done done) {
  const auto found = std::make_shared<std::optional<decltype(read())>>();
  loop.block([found, read = std::move(read)] { found->emplace(read()); },
             [found, done = std::move(done)] { done(*std::move(*found)); });
}

/// The pools for work that is not of one data directory; see `Loop::block_on`.
inline constexpr const char* kCodecPool = "<codec>";
inline constexpr const char* kReportPool = "<report>";  ///< reads the state of all directories
inline constexpr const char* kMovePool = "<move>";
inline constexpr const char* kScrubPool = "<scrub>";
inline constexpr const char* kPatternPool =
    "<pattern>";  ///< for subscriptions that a group has accepted
inline constexpr const char* kNewPatternPool = "<new pattern>";

/// As `ask`, on the named pool.
template <class Read, class Done>
void ask_on(Loop& loop, const std::string& pool, Read read, Done done) {
  const auto found = std::make_shared<std::optional<decltype(read())>>();
  loop.block_on(
      pool, [found, read = std::move(read)] { found->emplace(read()); },
      [found, done = std::move(done)] { done(*std::move(*found)); });
}

/// Runs `start`, which may wait, on the loop's pool, and passes it a callback for any thread. That
/// callback runs `done` on the loop.
template <class Answer, class Start>
void ask_async(Loop& loop, Start start, std::function<void(Answer)> done) {
  loop.block([start = std::move(start), answer = on_loop(loop, std::move(done))] { start(answer); },
             [] {});
}

}  // namespace oncelog::tools::broker
