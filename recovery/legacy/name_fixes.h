// Finds and renames oncelog's own files that have a Kafka suffix. Earlier releases wrote such
// names. Kafka tries to parse an offset from them and fails to start.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/classify.h"

namespace oncelog {

/// One rename for each such file. No new name is already taken.
std::vector<FileRename> plan_name_fixes(std::span<const DirEntry> entries);
/// Renames the files durably.
Status apply_name_fixes(FileSystem& files, const std::string& directory,
                        std::span<const FileRename> fixes);

}  // namespace oncelog
