// Reads the marker files that recorded a move in progress before there was a catalog. They are no
// longer written, and exist only if such a move crashed. All functions block.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"

namespace oncelog {

Result<bool> is_legacy_move_destination(FileSystem& files, const std::string& directory);

/// A marked source is the log only if its destination is online and so known not to have the log.
/// Removes the marker in that case, and fails with kIo otherwise.
Status resolve_legacy_move_source(FileSystem& files, const std::string& directory,
                                  const std::function<bool(const std::string&)>& is_online);

}  // namespace oncelog
