// Keeps a run as root from locking a service's user out of its own directories.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"

namespace oncelog {

/// As `make_system_io`. If the process is root, it applies `inherit_ownership` within those data
/// directories or buckets whose existing files belong to another user. Files elsewhere, such as
/// backups, stay root's.
Result<std::shared_ptr<Io>> make_system_io_for(const std::vector<std::string>& directories,
                                               const SystemIoOptions& options = {});

}  // namespace oncelog
