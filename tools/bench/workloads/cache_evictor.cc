// Finds the oldest bytes of growing files, and evicts them with posix_fadvise.
#include "tools/bench/workloads/cache_evictor.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <ctime>
#include <stop_token>
#include <system_error>

#include "storage/io/unique_fd.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::chrono::milliseconds kEvictionInterval{20};

/// Dirty pages are kept, so each call covers the earlier prefixes again.
void evict_prefix(const FileAges::Prefix& prefix) {
  // The next append would have to read a partial last page from the device.
  const std::int64_t bytes = prefix.bytes - prefix.bytes % ::sysconf(_SC_PAGESIZE);
  if (bytes == 0) return;  // that length would select the whole file
  const UniqueFd file(::open(prefix.path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.valid()) ::posix_fadvise(file.get(), 0, bytes, POSIX_FADV_DONTNEED);
}

double evictor_cpu_ms() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<double>(time.tv_sec) * 1e3 + static_cast<double>(time.tv_nsec) / 1e6;
}

}  // namespace

void FileAges::scan() {
  const std::filesystem::recursive_directory_iterator end;
  std::error_code error;  // the engine can delete a file at any time
  if (next_ == end) next_ = std::filesystem::recursive_directory_iterator(directory_, error);
  for (int examined = 0; examined < kStepFilesMax && next_ != end; next_.increment(error)) {
    if (next_->path().filename().native().starts_with("oncelog.")) continue;
    ++examined;
    if (!next_->is_regular_file(error)) continue;
    const auto size = static_cast<std::int64_t>(next_->file_size(error));
    if (error) continue;
    const std::string& path = next_->path().native();
    const std::int64_t known = std::exchange(sizes_[path], size);
    if (size <= known) continue;
    extents_.push_back({path, known, size});
    extent_bytes_ += size - known;
  }
}

std::vector<FileAges::Prefix> FileAges::step() {
  scan();
  std::vector<Prefix> old;
  while (extent_bytes_ > kept_bytes_ && std::ssize(old) < kStepFilesMax) {
    Extent& oldest = extents_.front();
    const std::int64_t bytes = std::min(oldest.end - oldest.begin, extent_bytes_ - kept_bytes_);
    oldest.begin += bytes;
    extent_bytes_ -= bytes;
    old.push_back({oldest.path, oldest.begin});
    if (oldest.begin == oldest.end) extents_.pop_front();
  }
  return old;
}

CacheEvictor::CacheEvictor(const std::string& directory, std::int64_t kept_bytes) {
  if (kept_bytes == 0) return;
  thread_ = std::jthread([this, directory, kept_bytes](const std::stop_token& stop) {
    FileAges ages(directory, kept_bytes);
    while (!stop.stop_requested()) {
      std::ranges::for_each(ages.step(), evict_prefix);
      cpu_ms_ = evictor_cpu_ms();
      std::this_thread::sleep_for(kEvictionInterval);
    }
  });
}

}  // namespace oncelog::tools::bench
