// Prewrites zeros, so that a later write changes no metadata.
#include "bench/baseline/written_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <vector>

#include "bench/baseline/baseline.h"

namespace oncelog::baseline {

constexpr std::int64_t kHugePageBytes = 2 << 20;

AlignedBytes::AlignedBytes(std::int64_t bytes)
    : data_(std::aligned_alloc(bytes % kHugePageBytes == 0 ? kHugePageBytes : kBlockBytes,
                               static_cast<std::size_t>(bytes))) {
  if (data_ == nullptr) fail("memory");
  ::madvise(data_, static_cast<std::size_t>(bytes), MADV_HUGEPAGE);  // as the engine's frames
  RecordValues::fill({static_cast<std::byte*>(data_), static_cast<std::size_t>(bytes)});
}

AlignedBytes::~AlignedBytes() {
  std::free(data_);
}

void write_zeros(const std::string& path, std::int64_t bytes) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0) fail(path);
  const std::vector<char> zeros(1 << 20);
  for (std::int64_t position = 0; position < bytes;) {
    const auto size = std::min(static_cast<std::int64_t>(zeros.size()), bytes - position);
    const ::ssize_t count = ::pwrite(file, zeros.data(), static_cast<std::size_t>(size), position);
    if (count <= 0) fail(path);
    position += count;
  }
  if (::fsync(file) != 0) fail(path);
  ::posix_fadvise(file, 0, 0, POSIX_FADV_DONTNEED);
  ::close(file);
}

int open_written(const std::string& path, std::int64_t bytes) {
  struct stat stat {};
  if (::stat(path.c_str(), &stat) != 0 || stat.st_size < bytes) write_zeros(path, bytes);
  const int file = ::open(path.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC);
  if (file < 0) fail(path);
  return file;
}

}  // namespace oncelog::baseline
