// Saves the bytes that recovery removes from a log.
//
// INVARIANTS  They are durable under their new name before they leave the old one.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// Copies `log` from `position` on to "oncelog-damaged-<base>-<position>.bin" and gives that name;
/// an equal copy that is there is enough, one that differs gets another number behind. Nothing is
/// written, and the name is empty, when there are no bytes.
Result<std::string> keep_tail(FileSystem& files, const std::string& directory,
                              const std::string& log, Offset base_offset, std::int64_t position);

/// Renames `log` to "oncelog-damaged-<base>-0.bin"; the caller syncs the directory.
Result<std::string> keep_whole(FileSystem& files, const std::string& directory,
                               const std::string& log, Offset base_offset);

/// Gives the synced file `temp` such a name; an equal one that is there is enough.
Result<std::string> keep_file(FileSystem& files, const std::string& directory,
                              const std::string& temp, Offset base_offset, std::int64_t position);

/// Truncates a file to its present size, so that the next sync writes that size. After a failed
/// sync an earlier truncation may be visible although no later sync would make it durable.
/// REQUIRES: `file` is from `open_writable_segment`.
Status repeat_truncation(File& file);

}  // namespace oncelog
