// The writes and syncs of a log that is linked to another file system. They run on threads of their
// own, so that a stall of that disk blocks neither the shard nor the workers of its queue.
//
// For the same reason, such a log cannot queue further appends while half of its shard's
// `queue_memory_bytes` is in use.
//
// THREADS  the shard's driver.
#pragma once

#include <memory>

#include "oncelog/io.h"

#include "txn/shard/shard.h"

namespace oncelog {

/// As `Shard::submit`, with blocking calls on `executor`. REQUIRES: the request is not a read.
void submit_linked(Shard& shard, Executor& executor, IoRequest request, std::shared_ptr<void> owner,
                   Shard::IoDone done);

}  // namespace oncelog
