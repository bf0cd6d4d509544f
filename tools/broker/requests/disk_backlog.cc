// A disk that is merely slow makes progress, and passes its backpressure to the clients.
#include "tools/broker/requests/disk_backlog.h"

#include <algorithm>
#include <string_view>

namespace oncelog::tools::broker {

void DiskBacklog::Disk::add(std::int64_t bytes, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  if (bytes_ == 0) progress_ms_ = now_ms;
  bytes_ += bytes;
}

void DiskBacklog::Disk::remove(std::int64_t bytes, std::int64_t now_ms) {
  const std::lock_guard lock(mutex_);
  bytes_ -= bytes;
  progress_ms_ = now_ms;
}

std::int64_t DiskBacklog::Disk::waiting_ms(std::int64_t now_ms) const {
  const std::lock_guard lock(mutex_);
  return bytes_ > 0 ? std::max<std::int64_t>(now_ms - progress_ms_, 0) : 0;
}

std::int64_t DiskBacklog::Disk::stalled_bytes(std::int64_t now_ms) const {
  const std::lock_guard lock(mutex_);
  return bytes_ >= kStalledBytesMin && now_ms - progress_ms_ >= patience_ms_ ? bytes_ : 0;
}

DiskBacklog::DiskBacklog(const std::vector<std::string>& data_dirs) {
  // With one disk there is no other to protect, so wait as long as clients do.
  const std::int64_t patience_ms = data_dirs.size() > 1 ? 2'000 : 30'000;
  for (const std::string& path : data_dirs)
    disks_.emplace_back(path, patience_ms);
}

DiskBacklog::Disk& DiskBacklog::of(const std::string& directory) {
  const std::string_view parent = std::string_view(directory).substr(0, directory.rfind('/'));
  for (Disk& disk : disks_) {
    if (disk.path() == parent) return disk;
  }
  return disks_.front();
}

std::int64_t DiskBacklog::stalled_bytes(std::int64_t now_ms) const {
  std::int64_t bytes = 0;
  for (const Disk& disk : disks_)
    bytes += disk.stalled_bytes(now_ms);
  return bytes;
}

}  // namespace oncelog::tools::broker
