// Lists /proc/self/fd.
#include "storage/io/open_descriptors.h"

#include <filesystem>
#include <set>

namespace oncelog {

std::size_t count_other_descriptors(const std::vector<std::string>& partition_directories) {
  constexpr std::size_t kOffsetDigits = 20;  // with which the files of a segment begin
  std::error_code error;
  std::set<std::filesystem::path> own;
  for (const std::string& directory : partition_directories)
    own.insert(std::filesystem::canonical(directory, error));
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code closed;
    const std::filesystem::path target = std::filesystem::read_symlink(entry->path(), closed);
    const bool is_segment =
        target.filename().string().find_first_not_of("0123456789") == kOffsetDigits;
    if (!closed && !(is_segment && own.contains(target.parent_path()))) ++count;
  }
  return count == 0 ? 0 : count - 1;  // without that of the listing
}

}  // namespace oncelog
