// The file `oncelog.format`, which holds the format version of a data directory.
//
// FORMAT  docs/internals/file-formats.md#format-version
// THREADS  any thread. All functions block.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// False for a directory of an earlier release, or of Kafka. Errors: kUnsupportedFormat for a later
/// version, kDamaged for a corrupt one, and kIo.
Result<bool> load_format_version(FileSystem& files, const std::string& data_dir);
Status save_format_version(FileSystem& files, const std::string& data_dir);
/// For a reader that changes nothing: kUnsupportedFormat if the directory has a later version. A
/// corrupt or unreadable version does not keep it from the records.
Status refuse_later_format(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog
