// The files of one partition and of its data directory as values in memory.
//
// What a crash left on a simulated disk and what lies in a golden directory take the same form, so
// that the same checks work on both.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog::torture::kafka {

using FileMap = std::map<std::string, std::vector<std::byte>>;

struct DirectoryImage {
  FileMap root_files;  ///< regular files of the data directory, by name
  FileMap files;       ///< regular files of the partition directory, by name
  /// Names the partition in the checkpoint files: "<topic>-<partition>".
  std::string partition_directory;
};

/// The image of `root`/`partition_directory` through a FileSystem, so that a simulated disk's
/// surviving state can be looked at.
Result<DirectoryImage> image_of(FileSystem& files, const std::string& root,
                                const std::string& partition_directory);

/// The partition's entry in a checkpoint file of the data directory, if there is a valid one.
std::optional<Offset> checkpoint_entry(const DirectoryImage& image, const std::string& file);

std::vector<std::byte> bytes_of(const std::string& text);
std::string text_of(const std::vector<std::byte>& bytes);

}  // namespace oncelog::torture::kafka
