// What a disk was asked for, in order: writes with their data, flushes, and marks between them.
//
// INVARIANTS
//   A write is here before its completion is seen, and a flush after all writes that were completed
//   before it was asked for. So of the entries before a moment, the writes before the last flush
//   are on the disk whatever happens, and each later one may be there, wholly or in part.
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
    std::vector<std::byte> bytes;  ///< what was written, or what the mark says
  };

  void add_write(std::uint64_t offset, std::span<const std::byte> bytes);
  void add_flush();
  void add_mark(std::span<const std::byte> bytes);
  void clear();

  std::size_t size() const { return entries_.size(); }
  const Entry& operator[](std::size_t at) const { return entries_[at]; }
  /// Positions of the flushes, rising.
  const std::vector<std::size_t>& flushes() const { return flushes_; }
  /// Entries before this one are durable for a disk that stops after `at` entries, and that did
  /// nothing on the last `ignored` flushes.
  std::size_t durable_before(std::size_t at, std::size_t ignored = 0) const;

 private:
  std::vector<Entry> entries_;
  std::vector<std::size_t> flushes_;
};

}  // namespace oncelog::torture::disk
