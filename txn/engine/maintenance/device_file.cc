// Turns reads of any range into aligned, direct reads.
#include "txn/engine/maintenance/device_file.h"

#include <algorithm>
#include <utility>

namespace oncelog {
namespace {

/// The largest read. A commit may have to wait for it.
constexpr std::size_t kDirectReadBytesMax = std::size_t{256} << 10;

}  // namespace

DeviceFile::DeviceFile(FileSystem& files, std::string path, std::shared_ptr<TailFile> tail)
    : files_(files),
      path_(std::move(path)),
      tail_(std::move(tail)),
      stored_end_(tail_ == nullptr ? TailFile::kAllStored : tail_->stored_end()) {}

Status DeviceFile::open() {
  if (file_ != nullptr) return {};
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
  constexpr std::size_t kBlock = kDirectReadAlignment;
  ONCELOG_TRY(open());
  const std::size_t lead = static_cast<std::size_t>(position) % kBlock;
  const std::size_t wanted = std::min(
      {into.size(), static_cast<std::size_t>(stored_end_ - position), kDirectReadBytesMax - lead});
  const std::size_t size = (lead + wanted + kBlock - 1) / kBlock * kBlock;
  if (blocks_.bytes().size() < size) blocks_ = ReadMemory(size);
  ONCELOG_TRY_ASSIGN(
      const std::size_t got,
      file_->read_at(position - static_cast<std::int64_t>(lead), blocks_.bytes().first(size)));
  const std::size_t count = std::min(wanted, got - std::min(got, lead));
  std::ranges::copy(blocks_.bytes().subspan(lead, count), into.begin());
  return count;
}

}  // namespace oncelog
