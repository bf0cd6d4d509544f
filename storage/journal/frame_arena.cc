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
  const std::size_t grown = chunk() ? 2 * chunk()->bytes().size() : kChunkBytesMin;
  const std::size_t size = std::max(std::min(grown, chunk_bytes_max_), std::bit_ceil(bytes_min));
  const bool is_large = std::max(last_frame_bytes_, bytes_min) >= kHugePageFrameBytesMin;
  const HugePages use = is_large ? huge_pages_ : HugePages::kNone;
  if (chunk()) held_.push_back(std::move(chunk_));
  collect();
  std::erase_if(spare_, [&](const Chunk& spare) {
    return spare.memory->bytes().size() < size ||
           (use == HugePages::kAllChunks && spare.refuses_huge_pages);
  });
  if (spare_.empty()) {
    spare_.push_back({std::make_shared<ReadMemory>(size), use == HugePages::kNone});
    if (use == HugePages::kNone) use_small_pages(spare_.back().memory->bytes());
  }
  chunk_ = std::move(spare_.back());
  spare_.pop_back();
  room_ = chunk()->bytes();
}

std::int64_t FrameArena::collect() {
  held_bytes_ = 0;
  std::erase_if(held_, [&](const Chunk& earlier) {
    const bool is_free = earlier.memory.use_count() == 1;
    if (is_free && spare_.size() < kSpareChunksMax) spare_.push_back(earlier);
    if (!is_free) held_bytes_ += std::ssize(earlier.memory->bytes());
    return is_free;
  });
  return held_bytes_;
}

void FrameArena::release() {
  if (chunk()) held_.push_back(std::exchange(chunk_, {}));
  room_ = {};
  collect();
  spare_.clear();
}

}  // namespace oncelog
