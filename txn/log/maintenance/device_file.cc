// Turns reads of any range into aligned, direct reads.
#include "txn/log/maintenance/device_file.h"

#include <algorithm>
#include <utility>

namespace oncelog {
namespace {

/// There is no read-ahead but this.
constexpr std::size_t kDirectReadBytes = std::size_t{1} << 20;

}  // namespace

DeviceFile::DeviceFile(FileSystem& files, std::string path, std::shared_ptr<TailFile> tail)
    : files_(files),
      path_(std::move(path)),
      tail_(std::move(tail)),
      stored_end_(tail_ == nullptr ? TailFile::kAllStored : tail_->stored_end()) {}

Status DeviceFile::open() {
  if (file_ != nullptr || stored_end_ == 0) return {};
  ONCELOG_TRY_ASSIGN(file_, files_.open(path_, OpenMode::kReadDirect));
  return {};
}

Result<FileStat> DeviceFile::stat() {
  if (tail_ != nullptr) return tail_->stat();
  ONCELOG_TRY(open());
  return file_->stat();
}

Result<std::size_t> DeviceFile::read_at(std::int64_t position, std::span<std::byte> into) {
  std::size_t done = 0;
  while (done < into.size()) {
    const std::int64_t at = position + static_cast<std::int64_t>(done);
    const std::span<std::byte> rest = into.subspan(done);
    ONCELOG_TRY_ASSIGN(const std::size_t got,
                       at < stored_end_ ? read_blocks(at, rest) : tail_->read_at(at, rest));
    if (got == 0) break;
    done += got;
  }
  return done;
}

/// Reads some of the stored bytes at `position`; none at the end of the file.
Result<std::size_t> DeviceFile::read_blocks(std::int64_t position, std::span<std::byte> into) {
  if (position < blocks_position_ || position >= blocks_position_ + std::ssize(blocks_)) {
    ONCELOG_TRY(open());
    if (memory_.bytes().empty()) memory_ = ReadMemory(kDirectReadBytes);
    blocks_ = {};
    blocks_position_ = position - position % std::int64_t{kDirectReadAlignment};
    ONCELOG_TRY_ASSIGN(const FileStat stored, file_->stat());
    if (position >= stored.size) return std::size_t{0};
    const auto rest = static_cast<std::size_t>(stored.size - blocks_position_);
    const std::size_t blocks = (rest + kDirectReadAlignment - 1) / kDirectReadAlignment;
    const auto wanted =
        memory_.bytes().first(std::min(kDirectReadBytes, blocks * kDirectReadAlignment));
    ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(blocks_position_, wanted));
    blocks_ = memory_.bytes().first(got);
  }
  const auto lead = std::min(static_cast<std::size_t>(position - blocks_position_), blocks_.size());
  const std::size_t count = std::min(
      {into.size(), static_cast<std::size_t>(stored_end_ - position), blocks_.size() - lead});
  std::ranges::copy(blocks_.subspan(lead, count), into.begin());
  return count;
}

}  // namespace oncelog
