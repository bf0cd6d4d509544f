// Saves the bytes that recovery removes from a log.
//
// INVARIANTS  The bytes are durable under their new name before they are removed from the old one.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// Copies `log` from `position` on to "oncelog-damaged-<base>-<position>.bin" and returns that
/// name. An identical existing copy is reused; if it differs, the new name gets a number. Returns
/// an empty name if there are no bytes to copy.
Result<std::string> save_tail(FileSystem& files, const std::string& directory,
                              const std::string& log, Offset base_offset, std::int64_t position);

/// Renames `log` to "oncelog-damaged-<base>-0.bin"; the caller syncs the directory.
Result<std::string> set_aside_segment(FileSystem& files, const std::string& directory,
                                      const std::string& log, Offset base_offset);

/// Renames the synced file `temp` to such a name and returns it. An identical existing file is
/// replaced.
Result<std::string> set_aside_file(FileSystem& files, const std::string& directory,
                                   const std::string& temp, Offset base_offset,
                                   std::int64_t position);

/// Truncates a file to its present size, so that the next sync writes that size. After a failed
/// sync an earlier truncation may be visible although no later sync would make it durable.
/// REQUIRES: `file` is from `open_writable_segment`.
Status repeat_truncation(File& file);

}  // namespace oncelog
