// Lists /proc/self/fd.
#include "storage/io/open_descriptors.h"

#include <filesystem>

namespace oncelog {

std::size_t count_open_descriptors() {
  std::error_code error;
  std::size_t count = 0;
  for (std::filesystem::directory_iterator entry("/proc/self/fd", error), end;
       !error && entry != end; entry.increment(error))
    ++count;
  return count == 0 ? 0 : count - 1;  // without that of the listing
}

}  // namespace oncelog
