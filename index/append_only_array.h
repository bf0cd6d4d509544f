// A growable array with one writer and any number of wait-free readers.
//
// THREADS  One writer calls `push_back`. Any thread may call `size` and read the elements below it.
// Published elements never move or change.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <memory>
#include <span>

#include "storage/base/assert.h"
#include "storage/base/cache_line.h"

namespace oncelog {

template <class T>
class AppendOnlyArray {
 public:
  AppendOnlyArray() = default;
  AppendOnlyArray(const AppendOnlyArray&) = delete;
  AppendOnlyArray& operator=(const AppendOnlyArray&) = delete;
  AppendOnlyArray(AppendOnlyArray&&) = delete;
  AppendOnlyArray& operator=(AppendOnlyArray&&) = delete;
  ~AppendOnlyArray() {
    for (std::atomic<T*>& chunk : chunks_)
      delete[] chunk.load(std::memory_order_relaxed);
  }

  std::size_t size() const noexcept { return size_.load(std::memory_order_acquire); }
  bool empty() const noexcept { return size() == 0; }
  /// The size of the allocated chunks.
  std::size_t memory_bytes() const {
    return empty() ? 0 : elements_before(locate(size() - 1).chunk + 1) * sizeof(T);
  }

  /// REQUIRES: i < size()
  const T& operator[](std::size_t i) const {
    ONCELOG_ASSERT(i < size());
    const Location location = locate(i);
    return chunks_[location.chunk].load(std::memory_order_acquire)[location.index];
  }

  /// The number of leading elements that satisfy `predicate`, found by binary search.
  /// REQUIRES: the array is partitioned by `predicate`, with the satisfying elements first.
  template <class Predicate>
  std::size_t count_leading(Predicate predicate) const {
    const std::size_t count = size();
    if (count == 0) return 0;
    // The last chunk holds half of all elements, so this usually takes one or two steps.
    const Location last = locate(count - 1);
    std::size_t chunk = last.chunk;
    std::size_t length = last.index + 1;
    while (chunk > 0 && !predicate(*chunks_[chunk].load(std::memory_order_acquire)))
      length = kFirstChunk << --chunk;
    const T* const begin = chunks_[chunk].load(std::memory_order_acquire);
    const T* const end = std::partition_point(begin, begin + length, predicate);
    return elements_before(chunk) + static_cast<std::size_t>(end - begin);
  }

  /// For the writer. Unlike `[]`, it reads no chunk. REQUIRES: !empty()
  const T& back() const { return back_; }

  void prefetch_end() const { prefetch_lines<1>(free_.data()); }

  void push_back(const T& value) {
    const std::size_t i = size_.load(std::memory_order_relaxed);
    if (free_.empty()) {
      const std::size_t chunk = locate(i).chunk;
      free_ = {std::make_unique<T[]>(kFirstChunk << chunk).release(), kFirstChunk << chunk};
      chunks_[chunk].store(free_.data(), std::memory_order_release);
    }
    free_.front() = back_ = value;
    free_ = free_.subspan(1);
    size_.store(i + 1, std::memory_order_release);
  }

 private:
  // Chunk k holds kFirstChunk << k elements, so 32 chunks hold more than any index can.
  static constexpr std::size_t kFirstChunk = 64;
  static constexpr std::size_t kChunks = 32;
  struct Location {
    std::size_t chunk, index;
  };
  static std::size_t elements_before(std::size_t chunk) {
    return kFirstChunk * ((std::size_t{1} << chunk) - 1);
  }
  static Location locate(std::size_t i) {
    const std::size_t shifted = i / kFirstChunk + 1;
    const auto chunk = static_cast<std::size_t>(std::bit_width(shifted)) - 1;
    ONCELOG_ASSERT(chunk < kChunks);
    return {chunk, i - elements_before(chunk)};
  }

  // `push_back` usually needs only the first three, which are adjacent for that reason.
  std::atomic<std::size_t> size_{0};
  std::span<T> free_;  // of the last chunk
  T back_{};
  std::array<std::atomic<T*>, kChunks> chunks_{};
};

}  // namespace oncelog
