// Reads a file from its device, because the page cache can hide a bad sector.
#pragma once

#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Opens `path` for reading with O_DIRECT where that is supported. Reads need no alignment.
/// THREADS  one read at a time.
Result<std::shared_ptr<File>> open_on_device(FileSystem& files, const std::string& path);

}  // namespace oncelog
