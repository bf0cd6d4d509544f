// The permission bits of real files, which the I/O interface does not have.
#pragma once

#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// As in chmod: 0777 at most.
using Permissions = unsigned;

/// Follows symbolic links. Empty if the operating system cannot find the path.
std::optional<Permissions> permissions_of(const std::string& path);
/// Whether `path` names the same file in `files` as in the operating system.
bool is_system_path(FileSystem& files, const std::string& path);
/// True for a file without a descriptor.
bool is_writable_by_owner(const File& file);

/// These leave the group and others at most `allowed`, and give the owner full access. They do
/// nothing on a file system that has no modes. REQUIRES: the file has a descriptor.
Status restrict_file(const File& file, Permissions allowed);
Status restrict_directory(const std::string& path, Permissions allowed);

}  // namespace oncelog
