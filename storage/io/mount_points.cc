// Compares the two tables, with symbolic links resolved.
#include "storage/io/mount_points.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string_view>
#include <vector>

#include <mntent.h>

namespace oncelog {
namespace {

/// Ends with a slash, so that a prefix is an ancestor.
std::string resolved_directory(const std::string& path) {
  std::error_code error;
  const std::filesystem::path resolved = std::filesystem::weakly_canonical(path, error);
  return ((error ? std::filesystem::path(path) : resolved) / "").string();
}

std::optional<std::vector<std::string>> read_mount_points(const char* table) {
  std::FILE* const file = ::setmntent(table, "re");
  if (file == nullptr) return std::nullopt;
  std::vector<std::string> points;
  std::vector<char> line(64 << 10);
  for (mntent entry{};
       ::getmntent_r(file, &entry, line.data(), static_cast<int>(line.size())) != nullptr;) {
    if (entry.mnt_dir[0] == '/' && std::string_view(entry.mnt_type) != MNTTYPE_SWAP)
      points.push_back((std::filesystem::path(entry.mnt_dir) / "").lexically_normal().string());
  }
  ::endmntent(file);
  return points;
}

}  // namespace

Status check_mounted(const std::string& path, const MountTables& tables) {
  const auto wanted = read_mount_points(tables.wanted);
  const auto mounted = read_mount_points(tables.mounted);
  if (!wanted || !mounted) return {};
  std::error_code ignored;
  const std::string directory = resolved_directory(std::filesystem::absolute(path, ignored));
  for (const std::string& point : *wanted) {
    // Resolving a mount point could wait for its server, so skip those that are mounted first.
    if (point == "/" || std::ranges::count(*mounted, point) > 0) continue;
    const std::string resolved = resolved_directory(point);
    if (!directory.starts_with(resolved) || std::ranges::count(*mounted, resolved) > 0) continue;
    return make_error(ErrorCode::kNotFound,
                      "cannot create a store here: " + std::string(tables.wanted) + " lists " +
                          point.substr(0, point.size() - 1) +
                          ", which is not mounted; mount it, or remove its line")
        .at(path);
  }
  return {};
}

Status check_mounted(Io& io, const std::string& path) {
  return io.has_threads() ? check_mounted(path) : Status();
}

}  // namespace oncelog
