// Writes that are laid over a file without modifying it: the common part of copy-on-write
// implementations of `File`, such as journal views and dry runs.
//
// THREADS  one thread while it is written; any thread once it is constant.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// Append-only storage for the written bytes of one or more overlays.
class OverlayStorage {
 public:
  using OpenSpillFile = std::function<Result<std::shared_ptr<File>>()>;

  /// Keeps everything in memory.
  OverlayStorage() = default;
  /// Keeps up to `memory_bytes_max` in memory, and the rest in the empty file that `open` returns.
  OverlayStorage(std::int64_t memory_bytes_max, OpenSpillFile open)
      : memory_bytes_max_(memory_bytes_max), open_spill_file_(std::move(open)) {}

  /// Returns the address of the first byte. Errors: those of opening and writing the spill file.
  Result<std::int64_t> append(std::vector<std::byte> bytes);
  /// REQUIRES: `append` has stored the range. Errors: kIo.
  Status read(std::int64_t address, std::span<std::byte> into) const;

 private:
  std::int64_t memory_bytes_max_ = INT64_MAX;
  OpenSpillFile open_spill_file_;
  std::map<std::int64_t, std::vector<std::byte>> memory_;  // by address
  std::int64_t memory_end_ = 0;                            // later addresses are in the spill file
  std::shared_ptr<File> spill_file_;
  std::int64_t end_ = 0;
};

/// The written ranges of one file.
class FileOverlay {
 public:
  struct Extent {
    std::int64_t end = 0;
    std::int64_t address = 0;  ///< in the storage
  };

  explicit FileOverlay(std::shared_ptr<OverlayStorage> storage) : storage_(std::move(storage)) {}

  /// By first position. They do not overlap.
  const std::map<std::int64_t, Extent>& extents() const { return extents_; }
  /// The end of the last extent, or 0.
  std::int64_t end() const { return extents_.empty() ? 0 : extents_.rbegin()->second.end; }

  /// Errors: those of `OverlayStorage::append`, after which the overlay is unchanged.
  Status write(std::int64_t position, std::vector<std::byte> bytes);
  /// Drops the writes from `size` on.
  void truncate(std::int64_t size) { erase(size, INT64_MAX); }
  /// Completes a read at `position`, for which the file itself supplied the first `from_file` bytes
  /// of `into`: zeroes the rest, and copies the written ranges over both. Errors: kIo.
  Status apply(std::int64_t position, std::size_t from_file, std::span<std::byte> into) const;

 private:
  void split(std::int64_t position);
  void erase(std::int64_t begin, std::int64_t end);

  std::shared_ptr<OverlayStorage> storage_;
  std::map<std::int64_t, Extent> extents_;
};

}  // namespace oncelog
