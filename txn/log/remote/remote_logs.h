// Operations on whole logs in a bucket. Those that need no Store are in oncelog/remote.h.
#pragma once

#include <optional>

#include "oncelog/remote.h"

#include "txn/log/remote/remote_services.h"

namespace oncelog {

/// As `Store::delete_remote`. Blocks.
Status delete_remote_objects(RemoteServices& services, const RemoteLogId& log,
                             const std::optional<RemoteOwner>& owner);

}  // namespace oncelog
