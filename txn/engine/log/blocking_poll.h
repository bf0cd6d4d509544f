// The blocking form of a long poll.
#pragma once

#include <memory>

#include "txn/engine/log/log_core.h"

namespace oncelog {

/// Adds `poll`, whose `done` it sets, and returns its outcome.
///
/// Unlike other blocking calls, it leaves the driving to the shard's thread. It can wait for long,
/// and all logs of the shard would be served at the caller's priority meanwhile.
Result<WaitOutcome> wait_for_poll(const std::shared_ptr<LogCore>& log, LongPoll poll);

}  // namespace oncelog
