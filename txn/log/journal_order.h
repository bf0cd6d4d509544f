// Orders a coordinator record and the batches of other logs through their shared journal, in place
// of a flush between them (docs/reference/transactions.md#flushes).
//
// THREADS  the driver of `log`'s shard. Call `share_journal` and `append_in_order` in one message.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/buffer.h"

#include "txn/log/log_core.h"
#include "txn/log/shard_append.h"

namespace oncelog {

using LogCores = std::vector<std::shared_ptr<LogCore>>;

/// Whether all the logs use one journal, and all that they have accepted is durable or in a frame.
bool share_journal(LogCore& log, const LogCores& others);

/// Appends `record` to `log`, so that it becomes durable after everything that `others` have
/// accepted, and before everything that they accept from now on. `done` learns whether it is
/// durable. With kDeferred, the frame waits for another append that needs it.
///
/// Returns false if the second half does not hold, for example because `log` has to roll. Appends
/// that depend on the record must then wait for `done`.
/// REQUIRES: share_journal(log, others).
bool append_in_order(LogCore& log, Buffer record, const LogCores& others, AppendSync sync,
                     ShardAppend::Then done);

}  // namespace oncelog
