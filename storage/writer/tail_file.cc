// Tracks a segment's newest bytes in the frames, and reads across the file and those.
#include "storage/writer/tail_file.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

TailFile::TailFile(std::string path, std::shared_ptr<File> file)
    : begin_(file ? kAllStored : 0), path_(std::move(path)), file_(std::move(file)) {}

void TailFile::set_file(std::shared_ptr<File> file) {
  const std::lock_guard lock(mutex_);
  ONCELOG_ASSERT(file_ == nullptr);
  file_ = std::move(file);
  if (count() == 0) begin_.store(kAllStored, std::memory_order_release);
}

std::shared_ptr<File> TailFile::file() const {
  const std::lock_guard lock(mutex_);
  return file_;
}

void TailFile::append(std::int64_t position, std::span<const std::byte> bytes,
                      const FrameChunk& chunk) {
  const std::size_t used = count();
  ONCELOG_ASSERT(used == 0 || position == end_.load(std::memory_order_relaxed));
  if (used == 0 || used == extents_.size()) {
    const std::lock_guard lock(mutex_);
    extents_.resize(std::max<std::size_t>(2 * used, 16));
    if (used == 0) {
      end_.store(position, std::memory_order_relaxed);
      begin_.store(position, std::memory_order_release);
    }
  }
  const std::int64_t end = position + std::ssize(bytes);
  Extent& extent = extents_[used];
  extent.end = end;
  extent.memory_end = bytes.data() + bytes.size();
  if (std::exchange(last_chunk_, chunk.get()) != chunk.get()) extent.chunk = chunk;
  count_.store(used + 1, std::memory_order_release);
  end_.store(end, std::memory_order_release);
}

void TailFile::detach() {
  if (last_chunk_ == nullptr) return;
  const std::int64_t end = end_.load(std::memory_order_relaxed);
  std::vector<std::byte> copy;
  copy.reserve(static_cast<std::size_t>(end - stored_end()));
  for (const std::span<const std::byte> part : front(end - stored_end()))
    copy.insert(copy.end(), part.begin(), part.end());
  const std::lock_guard lock(mutex_);
  detached_ = std::move(copy);
  extents_.assign(1, {end, detached_.data() + detached_.size(), nullptr});
  count_.store(1, std::memory_order_release);
  last_chunk_ = nullptr;
}

std::vector<std::span<const std::byte>> TailFile::front(std::int64_t bytes) const {
  std::vector<std::span<const std::byte>> parts;
  parts.reserve(count());
  const std::int64_t end = stored_end() + bytes;
  ONCELOG_ASSERT(end <= end_.load(std::memory_order_relaxed));
  for (std::int64_t at = stored_end(); at < end; at += std::ssize(parts.back())) {
    const Extent& extent = extents_[parts.size()];
    parts.push_back(
        extent.from(at).first(static_cast<std::size_t>(std::min(extent.end, end) - at)));
  }
  return parts;
}

void TailFile::drop_front(std::int64_t bytes) {
  constexpr std::size_t kIdleExtentsMax = 64;
  const std::int64_t begin = stored_end() + bytes;
  const std::span<Extent> used(extents_.data(), count());
  const auto kept = std::ranges::upper_bound(used, begin, {}, &Extent::end);
  const bool is_all = kept == used.end();
  const std::lock_guard lock(mutex_);
  ONCELOG_ASSERT(file_ != nullptr);
  FrameChunk last;  // the first extent that is kept may depend on it
  for (Extent& dropped : std::span(used.begin(), kept)) {
    if (dropped.chunk) last = std::move(dropped.chunk);
  }
  if (!is_all && !kept->chunk) kept->chunk = std::move(last);
  std::shift_left(used.begin(), used.end(), kept - used.begin());
  count_.store(static_cast<std::size_t>(used.end() - kept), std::memory_order_release);
  begin_.store(is_all ? kAllStored : begin, std::memory_order_release);
  if (is_all) {
    last_chunk_ = nullptr;
    if (extents_.capacity() > kIdleExtentsMax) extents_ = std::vector<Extent>();
  }
}

/// Returns 0 if `position` is not in memory.
std::size_t TailFile::read_memory(std::int64_t position, std::span<std::byte> into) const {
  constexpr std::size_t kLockedBytesMax = 16 << 10;
  const std::size_t wanted = std::min(into.size(), kLockedBytesMax);
  const std::lock_guard lock(mutex_);
  if (position < stored_end()) return 0;
  const std::span<const Extent> used(extents_.data(), count());
  std::size_t copied = 0;
  for (auto extent = std::ranges::upper_bound(used, position, {}, &Extent::end);
       extent != used.end() && copied < wanted; ++extent) {
    const auto rest = extent->from(position + static_cast<std::int64_t>(copied));
    const std::size_t size = std::min(rest.size(), wanted - copied);
    std::copy_n(rest.data(), size, into.data() + copied);
    copied += size;
  }
  return copied;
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
    const std::size_t copied = read_memory(at, rest);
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

}  // namespace oncelog
