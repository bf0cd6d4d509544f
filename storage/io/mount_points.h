// Keeps a new store from being created where a disk is to be mounted, which would hide it.
//
// THREADS  any thread; blocks.
#pragma once

#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

struct MountTables {
  const char* wanted = "/etc/fstab";
  const char* mounted = "/proc/self/mounts";
};

/// kNotFound if `path` is at or below a mount point that is wanted and not mounted. It ignores `/`,
/// swap and a table that cannot be read.
Status check_mounted(const std::string& path, const MountTables& tables = {});
/// The same for a path of `io`. The simulator's paths are not the machine's.
Status check_mounted(Io& io, const std::string& path);

}  // namespace oncelog
