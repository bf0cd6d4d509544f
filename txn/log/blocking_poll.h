// The blocking form of a long poll.
#pragma once

#include <functional>

#include "txn/log/log_core.h"

namespace oncelog {

/// Runs `start(done)` on the log's shard, where `done` must be called too, and returns the outcome.
///
/// Unlike other blocking calls, it leaves the driving to the shard's thread. It can wait for long,
/// and all logs of the shard would be served at the caller's priority meanwhile.
/// REQUIRES: the caller is not a callback.
Result<WaitOutcome> wait_for_poll(LogCore& log, const std::function<void(PollDone)>& start);

}  // namespace oncelog
