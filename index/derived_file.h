// Writing and reading the small files that the log can do without: whole or not at all.
//
// INVARIANTS  I8: a file appears complete or stays as it was: temp name, fsync, rename, fsync of
// the directory.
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

namespace oncelog {

inline constexpr std::string_view kTempPrefix = "oncelog.tmp.";

/// "oncelog.tmp.<name>", followed by ".part" if Kafka would otherwise try to load the file.
/// Temporary files are recognised by the prefix alone.
std::string temp_file_name(std::string_view name);

/// Replaces `directory`/`name`. With `sync_directory` false the caller syncs the directory itself
/// before it relies on the new name (one sync for several files).
Status replace_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes, bool sync_directory = true);

/// `replace_file` in two halves, for a caller that syncs many files at once: the new content under
/// a temporary name, and, when that is durable, its place. Neither is synced.
Status prepare_file(FileSystem& files, const std::string& directory, const std::string& name,
                    std::span<const std::byte> bytes);
Status place_file(FileSystem& files, const std::string& directory, const std::string& name);

/// Writes a file of exactly these bytes, new or over an old one; synced unless the caller does it.
Status write_file(FileSystem& files, const std::string& path, std::span<const std::byte> bytes,
                  bool sync = true);

/// The whole content; kNotFound when missing, kDamaged when larger than `bytes_max`.
Result<std::vector<std::byte>> read_whole_file(FileSystem& files, const std::string& path,
                                               std::int64_t bytes_max);

/// Unlinks; a missing file is fine.
Status remove_if_exists(FileSystem& files, const std::string& path);

}  // namespace oncelog
