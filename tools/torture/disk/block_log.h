// The requests to a disk in order: writes with their data, flushes, and marks between them.
//
// INVARIANTS  A write is logged before it completes, and a flush after all writes that had
// completed when it was requested. So after a power loss at any entry, the writes before the last
// flush are on the disk, and each later one may be there wholly or in part.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

namespace oncelog::torture::disk {

class BlockLog {
 public:
  struct Entry {
    enum class Kind : std::uint8_t { kWrite, kFlush, kMark };
    Kind kind = Kind::kFlush;
    std::uint64_t offset = 0;      ///< of a write
    std::vector<std::byte> bytes;  ///< the written data, or the content of the mark
  };

  void add_write(std::uint64_t offset, std::span<const std::byte> bytes);
  void add_flush();
  void add_mark(std::span<const std::byte> bytes);
  void clear();

  std::size_t size() const { return entries_.size(); }
  const Entry& operator[](std::size_t at) const { return entries_[at]; }
  /// Positions of the flushes, rising.
  const std::vector<std::size_t>& flushes() const { return flushes_; }
  /// The number of durable entries if power is lost after `at` entries and the disk has ignored its
  /// last `ignored` flushes.
  std::size_t durable_before(std::size_t at, std::size_t ignored = 0) const;

 private:
  std::vector<Entry> entries_;
  std::vector<std::size_t> flushes_;
};

}  // namespace oncelog::torture::disk
