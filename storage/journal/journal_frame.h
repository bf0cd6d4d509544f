// Builds one journal frame in memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "oncelog/buffer.h"

#include "storage/io/huge_pages.h"
#include "storage/journal/frame_arena.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

class JournalFrame {
 public:
  /// Allocates memory of its own.
  JournalFrame() = default;
  /// Only one frame of an arena may be unfinished at a time.
  explicit JournalFrame(FrameArena& arena) : arena_(&arena) {}

  bool empty() const { return entries_ == 0; }
  /// The total size of the entries added so far.
  std::int64_t content_bytes() const { return static_cast<std::int64_t>(content_); }

  /// Adds an entry with its batches, which are copied.
  void add(const JournalEntry& entry, const std::vector<Buffer>& batches);
  /// Adds an entry, and returns the room for its batches. The room stays valid and unchanged for as
  /// long as the caller holds the present `chunk`. Fill it before the next call.
  std::span<std::byte> add_room(const JournalEntry& entry, std::size_t batches_bytes);
  const FrameChunk& chunk() const { return chunk_; }
  /// Returns the sealed frame.
  Buffer finish(std::uint64_t generation, std::uint64_t sequence);
  void reset();

 private:
  void grow(std::size_t bytes);

  FrameArena* arena_ = nullptr;
  FrameChunk chunk_;
  std::span<std::byte> memory_;  // whole blocks, aligned for O_DIRECT
  std::size_t content_ = 0;
  std::uint32_t entries_ = 0;
};

}  // namespace oncelog
