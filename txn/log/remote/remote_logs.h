// Operations on whole logs in a bucket. Those that need no Store are in oncelog/remote.h.
//
// A broker records a topic's deletion in an `oncelog.remote-deletion` file until the objects are
// gone, so it survives an outage, and is never inferred from a missing log. The file has each log's
// leader epoch, and a manifest of a later epoch is left alone. A replaced node therefore cannot
// delete its successor's history, and in a cluster the last leader deletes the objects.
#pragma once

#include <optional>

#include "oncelog/remote.h"

#include "txn/log/remote/remote_services.h"

namespace oncelog {

/// As `Store::delete_remote`. Blocks.
Status delete_remote_objects(RemoteServices& services, const RemoteLogId& log,
                             const std::optional<RemoteOwner>& owner);

}  // namespace oncelog
