// Reads /proc/self/status, and lists /proc/self/fd.
#include "storage/io/open_descriptors.h"

#include <charconv>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>

namespace oncelog {

std::optional<std::size_t> descriptor_table_size() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    constexpr std::string_view kKey = "FDSize:\t";
    if (!line.starts_with(kKey)) continue;
    std::size_t size = 0;
    const auto parsed = std::from_chars(line.data() + kKey.size(), line.data() + line.size(), size);
    if (parsed.ec == std::errc() && size > 0) return size;
  }
  return std::nullopt;
}

std::optional<std::size_t> count_descriptors() {
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error))
    ++count;
  if (error || count == 0) return std::nullopt;
  return count - 1;  // without that of the listing
}

std::size_t count_other_descriptors(const std::vector<std::string>& partition_directories,
                                    const std::string& data_dir, std::size_t limit) {
  constexpr std::size_t kOffsetDigits = 20;  // with which the files of a segment begin
  std::error_code error;
  std::set<std::filesystem::path> own;
  for (const std::string& directory : partition_directories)
    own.insert(std::filesystem::canonical(directory, error));
  const std::filesystem::path synced = std::filesystem::canonical(data_dir, error);
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    const std::string name = entry->path().filename();
    std::size_t number = 0;
    std::from_chars(name.data(), name.data() + name.size(), number);
    if (number >= limit) continue;  // inherited, or opened before the limit was lowered
    std::error_code closed;
    const std::filesystem::path target = std::filesystem::read_symlink(entry->path(), closed);
    const bool is_segment =
        target.filename().string().find_first_not_of("0123456789") == kOffsetDigits;
    if (!closed && target != synced && !(is_segment && own.contains(target.parent_path()))) ++count;
  }
  return count == 0 ? 0 : count - 1;  // without that of the listing
}

}  // namespace oncelog
