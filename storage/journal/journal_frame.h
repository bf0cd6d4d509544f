// Builds one journal frame in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/buffer.h"

#include "storage/io/huge_pages.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

class JournalFrame {
 public:
  bool empty() const { return entries_ == 0; }
  /// The total size of the entries added so far.
  std::int64_t content_bytes() const { return static_cast<std::int64_t>(content_); }

  /// Adds an entry with its batches, which are copied.
  void add(const JournalEntry& entry, const std::vector<Buffer>& batches);
  /// Returns the sealed frame. Its memory is reused if the buffer is destroyed before `reset`.
  Buffer finish(std::uint64_t generation, std::uint64_t sequence);
  void reset();

 private:
  void reserve(std::size_t bytes);

  std::shared_ptr<ReadMemory> memory_;  // aligned for O_DIRECT
  std::size_t content_ = 0;
  std::uint32_t entries_ = 0;
};

}  // namespace oncelog
