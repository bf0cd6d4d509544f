// A log removes its deleted files after a delay, and slowly. A fast job can fill its disk
// meanwhile.
#pragma once

#include <string>

#include "oncelog/file_system.h"

namespace oncelog {

/// Blocks. The log tolerates missing files when its own removal reaches them.
Status remove_deleted_files_now(FileSystem& files, const std::string& directory);

}  // namespace oncelog
