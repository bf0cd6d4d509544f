// Allocates, reuses and frees the chunks of frames.
#include "storage/journal/frame_arena.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

namespace {

constexpr std::size_t kChunkBytesMin = std::size_t{64} << 10;
constexpr std::size_t kSpareChunksMax = 2;
/// Smaller frames mean a light load, where latency matters more than the CPU time of page faults.
constexpr std::size_t kHugePageFrameBytesMin = std::size_t{16} << 10;

}  // namespace

void FrameArena::set_limit(std::int64_t memory_bytes_max) {
  chunk_bytes_max_ = std::clamp(std::bit_floor(static_cast<std::size_t>(memory_bytes_max) / 16),
                                kChunkBytesMin, kHugePageBytes);
}

std::span<std::byte> FrameArena::room(std::size_t bytes_min) {
  if (room_.size() < bytes_min) replace_chunk(bytes_min);
  return room_;
}

void FrameArena::take(std::size_t bytes) {
  ONCELOG_ASSERT(bytes <= room_.size());
  last_frame_bytes_ = bytes;
  // A frame that outgrows its chunk is copied, so skip a rest that a similar frame would not fit.
  room_ = room_.subspan(room_.size() < 2 * bytes ? room_.size() : bytes);
}

void FrameArena::replace_chunk(std::size_t bytes_min) {
  const std::size_t grown = chunk_ ? 2 * chunk_->bytes().size() : kChunkBytesMin;
  const std::size_t size = std::max(std::min(grown, chunk_bytes_max_), std::bit_ceil(bytes_min));
  if (chunk_) held_.push_back(std::move(chunk_));
  std::erase_if(spare_, [size](const FrameChunk& spare) { return spare->bytes().size() < size; });
  if (spare_.empty()) {
    spare_.push_back(std::make_shared<ReadMemory>(size));
    if (!allows_huge_pages_ || std::max(last_frame_bytes_, bytes_min) < kHugePageFrameBytesMin)
      use_small_pages(spare_.back()->bytes());
  }
  chunk_ = std::move(spare_.back());
  spare_.pop_back();
  room_ = chunk_->bytes();
}

std::int64_t FrameArena::collect() {
  std::int64_t held_bytes = 0;
  std::erase_if(held_, [&](const FrameChunk& earlier) {
    const bool is_free = earlier.use_count() == 1;
    if (is_free && spare_.size() < kSpareChunksMax) spare_.push_back(earlier);
    if (!is_free) held_bytes += std::ssize(earlier->bytes());
    return is_free;
  });
  return held_bytes;
}

void FrameArena::release() {
  if (chunk_) held_.push_back(std::exchange(chunk_, nullptr));
  room_ = {};
  collect();
  spare_.clear();
}

}  // namespace oncelog
