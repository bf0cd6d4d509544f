// Reads an uncached file, which is the lower bound for a recovery.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "bench/baseline/baseline.h"

namespace oncelog::baseline {
namespace {

constexpr std::int64_t kReadBytes = 1 << 20;

/// One pass of plain reads over part of a file that the page cache does not hold.
void read_cold(const Arguments& arguments) {
  const std::string path = arguments.text("file");
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) fail(path);
  const std::int64_t begin = arguments.number("from", 0);
  const std::int64_t size = ::lseek(file, 0, SEEK_END);
  const std::int64_t end = std::min(size, begin + arguments.number("bytes", size));
  // Dirty pages cannot be dropped.
  if (::fdatasync(file) != 0 || ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED) != 0) fail(path);
  const auto chunk = std::make_unique<char[]>(kReadBytes);
  const std::int64_t before = now_ns();
  std::int64_t position = begin;
  while (position < end) {
    const ::ssize_t count = ::pread(file, chunk.get(), kReadBytes, position);
    if (count <= 0) fail(path);
    position += count;
  }
  const double ms = static_cast<double>(std::max<std::int64_t>(now_ns() - before, 1)) / 1e6;
  std::printf("{\"ms\": %.3f, \"mb_per_second\": %.1f}\n", ms,
              static_cast<double>(position - begin) / 1e3 / ms);
}

}  // namespace

std::vector<Mode> open_modes() {
  return {{"read-cold", "--file F [--from 0] [--bytes ALL]: ms, mb_per_second", read_cold}};
}

}  // namespace oncelog::baseline
