// Operations on whole logs in a bucket, which need no Store. The others are in oncelog/remote.h.
#pragma once

#include <stop_token>

#include "oncelog/remote.h"

#include "txn/engine/remote/bucket.h"

namespace oncelog {

/// As `delete_remote_log`, and counts its requests.
Status delete_remote_objects(ObjectStore& store, RemoteCounters& counters, const RemoteLogId& log,
                             const RemoteProgress& progress, const std::stop_token& stop);

}  // namespace oncelog
