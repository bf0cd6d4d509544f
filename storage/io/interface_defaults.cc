// Default implementations of the optional methods of File, FileSystem and Clock.
#include <chrono>
#include <limits>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/io.h"

namespace oncelog {
namespace {

class SyncByPath final : public FileSystemSync {
 public:
  SyncByPath(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  Status sync() override { return files_.sync_file_system(path_); }

 private:
  FileSystem& files_;
  const std::string path_;
};

}  // namespace

bool File::use_direct_io() {
  return false;
}

Status File::write_parts_at(std::int64_t position,
                            std::span<const std::span<const std::byte>> parts) {
  std::vector<std::byte> bytes;
  for (const std::span<const std::byte> part : parts)
    bytes.insert(bytes.end(), part.begin(), part.end());
  return write_at(position, bytes);
}

bool FileSystem::sync_file_system_reports_errors() {
  return false;
}

Result<std::unique_ptr<FileSystemSync>> FileSystem::prepare_file_system_sync(
    const std::string& path) {
  if (!sync_file_system_reports_errors()) return std::unique_ptr<FileSystemSync>();
  return std::unique_ptr<FileSystemSync>(std::make_unique<SyncByPath>(*this, path));
}

std::size_t FileSystem::descriptor_limit() {
  return std::numeric_limits<std::size_t>::max();
}

Result<std::string> FileSystem::absolute_path(const std::string& path) {
  return path;
}

void Clock::sleep_ns(std::int64_t duration_ns) {
  std::this_thread::sleep_for(std::chrono::nanoseconds(duration_ns));
}

bool File::is_resident(std::int64_t /*position*/, std::int64_t /*bytes*/) {
  return false;
}

}  // namespace oncelog
