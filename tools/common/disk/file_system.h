// The file systems under test: making, mounting and unmounting them.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools {

enum class FileSystemKind : std::uint8_t { kExt4, kXfs, kBtrfs };
inline constexpr std::array<FileSystemKind, 3> kFileSystems{
    FileSystemKind::kExt4, FileSystemKind::kXfs, FileSystemKind::kBtrfs};

/// As the kernel and the command line say it.
std::string_view to_string(FileSystemKind kind) noexcept;
std::optional<FileSystemKind> file_system_of(std::string_view name) noexcept;
/// Of the sparse disk it is made on.
std::uint64_t disk_bytes(FileSystemKind kind) noexcept;

/// Why it cannot be tested here, or nothing: no kernel support, no mkfs.
std::optional<std::string> why_unavailable(FileSystemKind kind);
/// Why no file system can be tested here, or nothing: not root, no /dev/fuse, no loop devices, no
/// libfuse3 in this program, no namespaces.
std::optional<std::string> why_no_disks();

/// Runs mkfs on a file.
Status make_file_system(FileSystemKind kind, const std::string& file);

/// Unmounts when it goes.
class Mount {
 public:
  static Result<Mount> mount(FileSystemKind kind, const std::string& device,
                             const std::string& directory);
  Mount(const Mount&) = delete;
  Mount& operator=(const Mount&) = delete;
  Mount(Mount&& other) noexcept : directory_(std::move(other.directory_)) {
    other.directory_.clear();
  }
  Mount& operator=(Mount&&) = delete;
  ~Mount();
  /// Waits while it is busy: what an ended process had in flight goes on for some ms.
  Status unmount();
  const std::string& directory() const { return directory_; }

 private:
  explicit Mount(std::string directory) : directory_(std::move(directory)) {}
  std::string directory_;
};

}  // namespace oncelog::tools
