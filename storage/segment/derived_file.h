// Reads and atomically replaces derived files: small files that can be rebuilt from the segments.
//
// INVARIANTS  I8: a file is either fully replaced or unchanged. The steps are: write a temporary
// file, fsync it, rename it, fsync the directory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/internal/own_files.h"

namespace oncelog {

/// "oncelog.tmp.<name>", followed by ".part" if Kafka would otherwise try to load the file.
/// Temporary files are recognised by the prefix alone.
std::string temp_file_name(std::string_view name);
/// The name of a file's new contents until they are durable. It is the temporary name, except for
/// the sidecar. A truncation renames the old sidecar to that name, where it can be the only record
/// of deleted segments' producers, so its successor has the prefix twice.
std::string staged_file_name(std::string_view name);

/// Replaces `directory`/`name`. If `sync_directory` is false, the caller must sync the directory
/// before relying on the new name, which lets several files share one sync.
Status replace_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes, bool sync_directory = true);

/// `replace_file` in two steps, for a caller that syncs many files at once. `prepare_file` writes
/// the content under the staged name. Once that is durable, `place_file` renames it. Neither
/// syncs.
Status prepare_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes);
Status place_file(FileSystem& files, const std::string& directory, const std::string& name);

/// Removes the staged file of a failed replacement, and ignores errors.
void discard_temp_file(FileSystem& files, const std::string& directory, const std::string& name);

/// Creates or overwrites a file with exactly `bytes`, and syncs it if `sync` is true.
Status write_file(FileSystem& files, const std::string& path, std::span<const std::byte> bytes,
                  bool sync = true);

/// Returns kNotFound if the file is missing, and kDamaged if it is larger than `bytes_max`.
Result<std::vector<std::byte>> read_whole_file(FileSystem& files, const std::string& path,
                                               std::int64_t bytes_max);
Result<std::vector<std::byte>> read_whole_file(File& file, std::int64_t bytes_max);

/// Unlinks `path`. A missing file is not an error.
Status remove_if_exists(FileSystem& files, const std::string& path);

}  // namespace oncelog
