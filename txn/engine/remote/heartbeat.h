// The object `oncelog.heartbeat`. Its reader is in oncelog/remote.h.
//
// FORMAT  A state file with the line "SERIAL INTERVAL_MS WRITER".
#pragma once

#include <stop_token>

#include "txn/engine/remote/bucket.h"

namespace oncelog {

/// Returns whether the last renewal was another writer's. Blocks.
/// Errors: kInvalidArgument, and those of `request_failure`.
Result<bool> write_heartbeat(ObjectStore& store, RemoteCounters& counters,
                             const RemoteHeartbeat& heartbeat, const std::stop_token& stop);

}  // namespace oncelog
