// Keeps a segment's newest bytes in blocks, and reads across the file and the blocks.
#include "storage/writer/tail_file.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

TailFile::TailFile(std::string path, std::shared_ptr<File> file)
    : path_(std::move(path)), file_(std::move(file)), begin_(file_ ? kAllStored : 0) {}

void TailFile::set_file(std::shared_ptr<File> file) {
  const std::lock_guard lock(mutex_);
  ONCELOG_ASSERT(file_ == nullptr);
  file_ = std::move(file);
  if (blocks_.empty()) begin_.store(kAllStored, std::memory_order_release);
}

std::shared_ptr<File> TailFile::file() const {
  const std::lock_guard lock(mutex_);
  return file_;
}

std::span<std::byte> TailFile::block_from(std::int64_t position) const {
  const std::int64_t first = begin_.load(std::memory_order_relaxed) / kBlockBytes;
  Block& block = *blocks_[static_cast<std::size_t>(position / kBlockBytes - first)];
  return std::span(block.bytes).subspan(static_cast<std::size_t>(position % kBlockBytes));
}

void TailFile::append(std::int64_t position, std::span<const std::byte> bytes) {
  ONCELOG_ASSERT(blocks_.empty() || position == end_.load(std::memory_order_relaxed));
  while (!bytes.empty()) {
    if (blocks_.empty() || position % kBlockBytes == 0) {
      auto block = std::make_unique<Block>();
      const std::lock_guard lock(mutex_);
      if (blocks_.empty()) {
        end_.store(position, std::memory_order_relaxed);
        begin_.store(position, std::memory_order_release);
      }
      blocks_.push_back(std::move(block));
    }
    const std::span<std::byte> room = block_from(position);
    const std::size_t count = std::min(room.size(), bytes.size());
    std::copy_n(bytes.begin(), count, room.begin());
    bytes = bytes.subspan(count);
    position += static_cast<std::int64_t>(count);
  }
  end_.store(position, std::memory_order_release);
}

std::vector<std::span<const std::byte>> TailFile::front(std::int64_t bytes) const {
  std::vector<std::span<const std::byte>> parts;
  parts.reserve(blocks_.size());
  const std::int64_t end = stored_end() + bytes;
  ONCELOG_ASSERT(end <= end_.load(std::memory_order_relaxed));
  for (std::int64_t at = stored_end(); at < end; at += std::ssize(parts.back())) {
    const std::span<const std::byte> rest = block_from(at);
    parts.push_back(rest.first(std::min(rest.size(), static_cast<std::size_t>(end - at))));
  }
  return parts;
}

void TailFile::drop_front(std::int64_t bytes) {
  const std::int64_t begin = stored_end() + bytes;
  const bool is_all = begin == end_.load(std::memory_order_relaxed);
  const std::int64_t count =
      is_all ? std::ssize(blocks_) : begin / kBlockBytes - stored_end() / kBlockBytes;
  const std::lock_guard lock(mutex_);
  ONCELOG_ASSERT(file_ != nullptr);
  blocks_.erase(blocks_.begin(), blocks_.begin() + count);
  begin_.store(is_all ? kAllStored : begin, std::memory_order_release);
}

/// Returns 0 if `position` is not in memory.
std::size_t TailFile::read_block(std::int64_t position, std::span<std::byte> into) const {
  const std::lock_guard lock(mutex_);
  const std::int64_t end = end_.load(std::memory_order_acquire);
  if (position < stored_end() || position >= end) return 0;
  const std::span<const std::byte> rest = block_from(position);
  const std::size_t count =
      std::min({rest.size(), into.size(), static_cast<std::size_t>(end - position)});
  std::copy_n(rest.begin(), count, into.begin());
  return count;
}

Result<std::size_t> TailFile::read_at(std::int64_t position, std::span<std::byte> into) {
  std::size_t done = 0;
  while (done < into.size()) {
    const std::int64_t at = position + static_cast<std::int64_t>(done);
    const std::span<std::byte> rest = into.subspan(done);
    const std::int64_t stored = stored_end();
    if (at < stored) {
      const auto wanted = static_cast<std::size_t>(std::min(std::ssize(rest), stored - at));
      ONCELOG_TRY_ASSIGN(const std::size_t got, file_->read_at(at, rest.first(wanted)));
      done += got;
      if (got < wanted) break;
      continue;
    }
    const std::size_t copied = read_block(at, rest);
    // The bytes may have moved to the file in the meantime.
    if (copied == 0 && at >= end_.load(std::memory_order_acquire)) break;
    done += copied;
  }
  return done;
}

Result<FileStat> TailFile::stat() {
  const std::int64_t end = end_.load(std::memory_order_acquire);
  FileStat stat;
  if (const std::shared_ptr<File> stored = file()) {
    ONCELOG_TRY_ASSIGN(stat, stored->stat());
  }
  stat.size = std::max(stat.size, end);
  return stat;
}

Error TailFile::refusal() const {
  return make_error(ErrorCode::kUnsupported, "the segment is open only for reading").at(path_);
}

}  // namespace oncelog
