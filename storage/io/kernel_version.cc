// Parses the kernel release.
#include "storage/io/kernel_version.h"

#include <sys/utsname.h>

#include <charconv>
#include <utility>

namespace oncelog {

bool syncfs_reports_errors(std::string_view release) noexcept {
  const char* const end = release.data() + release.size();
  std::pair version{0, 0};  // from_chars leaves a number unchanged on failure
  const char* const dot = std::from_chars(release.data(), end, version.first).ptr;
  if (dot == end || *dot != '.') return false;
  std::from_chars(dot + 1, end, version.second);
  return version >= std::pair{5, 17};
}

bool syncfs_reports_errors() noexcept {
  utsname kernel{};
  return ::uname(&kernel) == 0 && syncfs_reports_errors(kernel.release);
}

}  // namespace oncelog
