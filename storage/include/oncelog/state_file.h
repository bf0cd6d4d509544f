// Small text files that have a version and a checksum, and are replaced atomically.
//
// FORMAT  docs/internals/file-formats.md#state-files
// THREADS  any thread. Calls that take a `FileSystem` block. A file has one writer at a time.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// The contents of a state file.
struct StateText {
  std::string lines = {};     ///< without the version and the checksum
  std::int64_t position = 0;  ///< of `lines` in the file
  bool is_checked = true;     ///< false only with `StateFile::reads_unchecked`
};

/// The outcome of `StateFile::save_copies`.
struct SavedCopies {
  /// Success if at least one directory has the new copy. It is kDiskFull only if all are full.
  Status status = {};
  std::map<std::string, Error> failures = {};  ///< by directory
};

/// A kind of state file, usually a constant. It does not own its strings.
struct StateFile {
  enum class Hash : std::uint8_t { kCrc32c, kXxh3 };

  std::string_view name = {};                   ///< without the directory
  std::string_view remedy = {};                 ///< for the operator; ends errors about corruption
  std::string_view version_line = "version=1";  ///< the first line
  std::string_view checksum_label = "crc32c=";  ///< starts the last line
  Hash hash = Hash::kCrc32c;
  std::int64_t bytes_max = std::int64_t{256} << 20;
  /// Also reads a file that has neither the version line nor the checksum line. No single changed
  /// byte removes both. The caller must validate such lines, which can be empty.
  bool reads_unchecked = false;
  /// Also reads a file in the older layout, whose first line is `crc32c <8 hex digits>`.
  bool reads_leading_checksum = false;

  /// Adds the version, the checksum and, if the last of `lines` lacks it, a newline.
  std::string encode(std::string_view lines) const;
  /// Errors, with a position:
  /// - kDamaged: the checksum is wrong or missing, or the version is another. Only the latter has
  ///   the cause kUnknownVersion.
  Result<StateText> decode(std::string_view encoded) const;

  /// Reads and decodes the file. Errors, with its path:
  /// - kNotFound: it does not exist.
  /// - kDamaged: as for `decode`, or it exceeds `bytes_max`.
  /// - kIo: it cannot be read.
  Result<StateText> load(FileSystem& files, const std::string& directory) const;
  /// Replaces the file atomically and durably. After an error it has the old or the new lines.
  /// Errors:
  /// - kPolicyViolation: it would exceed `bytes_max`.
  /// - those of the file system.
  Status save(FileSystem& files, const std::string& directory, std::string_view lines) const;
  /// Like `save`, for bytes that already have their version and checksum.
  Status save_encoded(FileSystem& files, const std::string& directory,
                      std::string_view encoded) const;
  /// Saves a file that describes a whole store in each of its online data directories, and
  /// continues after a failure. The lines must let a reader order or merge copies that differ.
  SavedCopies save_copies(FileSystem& files, const std::vector<std::string>& directories,
                          std::string_view lines) const;

  std::string path_in(const std::string& directory) const;
  /// The file that `save` writes and then renames. If it exists, its mode and owner are kept.
  std::string temporary_path_in(const std::string& directory) const;
  /// A kDamaged error with the remedy, for lines that the caller cannot parse.
  Error invalid(std::string_view cause) const;
};

}  // namespace oncelog
