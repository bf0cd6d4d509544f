// A segment as its readers see it: the segment file, followed by the batches that are still only in
// memory (docs/journal.md#the-tail-in-memory).
//
// THREADS  the `File` functions and `stored_end` from any thread; the others from the shard's
// driver. A reader holds the lock while it copies one block, and the driver only to add or remove
// blocks.
#pragma once

#include <array>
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

namespace oncelog {

/// Read-only, and has no descriptor.
class TailFile final : public File {
 public:
  static constexpr std::int64_t kBlockBytes = 4096;
  static constexpr std::int64_t kAllStored = std::numeric_limits<std::int64_t>::max();

  /// `file` is null for a segment that is not created yet.
  TailFile(std::string path, std::shared_ptr<File> file);

  /// REQUIRES: the constructor got no file.
  void set_file(std::shared_ptr<File> file);
  /// Copies `bytes`, which follow all earlier bytes of the segment at `position`.
  void append(std::int64_t position, std::span<const std::byte> bytes);
  /// The first `bytes` in memory, which belong at `stored_end`. Valid until `drop_front`.
  std::vector<std::span<const std::byte>> front(std::int64_t bytes) const;
  /// Frees the first `bytes` in memory. REQUIRES: they are in the file.
  void drop_front(std::int64_t bytes);
  std::int64_t memory_bytes() const { return std::ssize(blocks_) * kBlockBytes; }

  /// The position of the first batch in memory, or kAllStored.
  std::int64_t stored_end() const { return begin_.load(std::memory_order_acquire); }
  /// Null until the segment is created.
  std::shared_ptr<File> file() const;

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override;
  Result<FileStat> stat() override;
  int native_handle() const noexcept override { return -1; }
  const std::string& path() const noexcept override { return path_; }

  Status write_at(std::int64_t /*position*/, std::span<const std::byte> /*bytes*/) override {
    return refusal();
  }
  Status truncate(std::int64_t /*size*/) override { return refusal(); }
  Status allocate(std::int64_t /*position*/, std::int64_t /*bytes*/) override { return refusal(); }
  Status start_writeback(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return refusal();
  }
  Status sync() override { return refusal(); }
  Status set_modified_ms(std::int64_t /*modified_ms*/) override { return refusal(); }
  Result<bool> is_cached(std::int64_t /*position*/, std::int64_t /*bytes*/) override {
    return refusal();
  }
  Status lock() override { return refusal(); }
  Result<bool> is_locked() override { return refusal(); }
  Status close() override { return refusal(); }

 private:
  struct Block {
    Block() {}  // NOLINT(*-member-init, *-equals-default): zeroing would double the cost of a copy
    std::array<std::byte, kBlockBytes> bytes;
  };

  Error refusal() const;
  /// The rest of the block that contains `position`.
  std::span<std::byte> block_from(std::int64_t position) const;
  std::size_t read_block(std::int64_t position, std::span<std::byte> into) const;

  const std::string path_;
  mutable std::mutex mutex_;
  std::shared_ptr<File> file_;  // set before `begin_` says that the file has any bytes
  // Aligned like the file's pages; the first one contains `begin_`. Both change under the lock.
  std::vector<std::unique_ptr<Block>> blocks_;
  std::atomic<std::int64_t> begin_{kAllStored};
  std::atomic<std::int64_t> end_{0};
};

}  // namespace oncelog
