// Mounts a FUSE file system that another process serves.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::tools {

/// Returns the connection to the kernel, which the caller passes to the server.
Result<UniqueFd> mount_fuse(const std::string& directory);

}  // namespace oncelog::tools
