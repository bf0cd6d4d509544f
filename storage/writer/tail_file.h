// A segment as its readers see it: the segment file, followed by the batches that are still only in
// memory (docs/internals/recovery.md#the-tail-in-memory).
//
// THREADS  the `File` functions and `stored_end` from any thread; the others from the shard's
// driver. A reader holds the lock while it copies up to 16 KiB, and keeps no reference to the
// arena. The driver takes it only to move or remove extents.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/base/cache_line.h"
#include "storage/io/read_only_file.h"
#include "storage/journal/frame_arena.h"

namespace oncelog {

/// Read-only, and has no descriptor.
class alignas(kCacheLineBytes) TailFile final : public ReadOnlyFile {
 public:
  static constexpr std::int64_t kBlockBytes = 4096;
  static constexpr std::int64_t kAllStored = std::numeric_limits<std::int64_t>::max();

  /// `file` is null for a segment that is not created yet.
  TailFile(std::string path, std::shared_ptr<File> file);

  /// REQUIRES: the constructor got no file.
  void set_file(std::shared_ptr<File> file);
  /// Adds a reference to `bytes` in `chunk`. They follow all earlier bytes, at `position`.
  void append(std::int64_t position, std::span<const std::byte> bytes, const FrameChunk& chunk);
  [[gnu::always_inline]] void prefetch_end() const { prefetch_lines<1>(extents_.data() + count()); }
  /// Copies the bytes out of the arena, for a tail that will not be written.
  /// REQUIRES: no result of `front` is in use.
  void detach();
  /// The first `bytes` in memory, which belong at `stored_end`. Valid until `drop_front`.
  std::vector<std::span<const std::byte>> front(std::int64_t bytes) const;
  /// Frees the first `bytes` in memory. REQUIRES: they are in the file.
  void drop_front(std::int64_t bytes);
  /// The size of the file blocks that the bytes in memory will take.
  std::int64_t memory_bytes() const {
    if (count() == 0) return 0;
    const std::int64_t end = end_.load(std::memory_order_relaxed);
    return ((end + kBlockBytes - 1) & -kBlockBytes) - (stored_end() & -kBlockBytes);
  }

  /// The position of the first batch in memory, or kAllStored.
  std::int64_t stored_end() const { return begin_.load(std::memory_order_acquire); }
  /// Null until the segment is created.
  std::shared_ptr<File> file() const;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Result<FileStat> stat() override;

  const std::string& path() const noexcept override { return path_; }

 private:
  /// Starts where the previous one ends, or at `begin_`.
  struct Extent {
    std::int64_t end = 0;
    const std::byte* memory_end = nullptr;
    FrameChunk chunk;  // null if that of the previous extent; readers do not use it

    std::span<const std::byte> from(std::int64_t position) const {
      return {memory_end - (end - position), memory_end};
    }
  };

  std::size_t count() const { return count_.load(std::memory_order_acquire); }
  std::size_t read_memory(std::int64_t position, std::span<std::byte> into) const;

  // The members up to `extents_` share one cache line, and suffice for most appends.
  std::atomic<std::int64_t> begin_{kAllStored};  // changes under the lock
  std::atomic<std::int64_t> end_{0};
  std::atomic<std::size_t> count_{0};  // of the extents in use
  const ReadMemory* last_chunk_ = nullptr;
  std::vector<Extent> extents_;  // resized under the lock
  std::vector<std::byte> detached_;
  const std::string path_;
  mutable std::mutex mutex_;
  std::shared_ptr<File> file_;  // set before `begin_` says that the file has any bytes
};

}  // namespace oncelog
