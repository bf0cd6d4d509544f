// Lists /proc/self/fd.
#include "storage/io/open_descriptors.h"

#include <filesystem>

namespace oncelog {

std::size_t count_other_descriptors() {
  constexpr std::size_t kOffsetDigits = 20;  // with which the files of a segment begin
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error)) {
    std::error_code closed;
    const std::filesystem::path target = std::filesystem::read_symlink(entry->path(), closed);
    if (!closed && target.filename().string().find_first_not_of("0123456789") != kOffsetDigits)
      ++count;
  }
  return count == 0 ? 0 : count - 1;  // without that of the listing
}

}  // namespace oncelog
