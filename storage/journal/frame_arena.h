// The memory of a journal's frames. Tails refer to their batches in it, so a batch is copied once.
//
// Frames follow each other in chunks. A chunk is reused once no frame or tail holds it. Chunks grow
// with the load up to a huge page, and an idle journal releases them.
//
// THREADS  the shard's driver only, which must also be the one to drop references to chunks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "storage/io/huge_pages.h"

namespace oncelog {

using FrameChunk = std::shared_ptr<const ReadMemory>;

class FrameArena {
 public:
  explicit FrameArena(std::int64_t memory_bytes_max) { set_limit(memory_bytes_max); }
  /// Chunks have at most a sixteenth of `memory_bytes_max`, unless a frame needs more.
  void set_limit(std::int64_t memory_bytes_max);
  /// A huge page saves CPU time and shortens each write, but its first touch can take milliseconds.
  enum class HugePages : std::uint8_t {
    kNone,
    kNewChunks,
    kAllChunks,  ///< a chunk of ordinary pages is replaced instead of being reused
  };
  /// Applies to large frames only.
  void use_huge_pages(HugePages use) { huge_pages_ = use; }

  /// The free end of `chunk`, which is replaced first unless that has `bytes_min`. Aligned for
  /// O_DIRECT.
  std::span<std::byte> room(std::size_t bytes_min);
  const FrameChunk& chunk() const { return chunk_.memory; }
  /// A finished frame takes the first `bytes` of the room.
  void take(std::size_t bytes);

  /// Frees the earlier chunks that nothing holds, and returns the size of the others. This visits
  /// every chunk. It also happens when `chunk` is replaced.
  std::int64_t collect();
  /// The result of the last `collect`. Fewer bytes may be held by now, but not more.
  std::int64_t held_bytes() const { return held_bytes_; }
  /// Also frees the current chunk and the spare ones. REQUIRES: no frame is being built.
  void release();

 private:
  struct Chunk {
    FrameChunk memory;
    bool refuses_huge_pages = false;
  };

  void replace_chunk(std::size_t bytes_min);

  std::size_t chunk_bytes_max_ = 0;
  std::size_t last_frame_bytes_ = 0;
  HugePages huge_pages_ = HugePages::kNewChunks;
  Chunk chunk_;
  std::span<std::byte> room_;
  std::vector<Chunk> held_;
  std::int64_t held_bytes_ = 0;
  std::vector<Chunk> spare_;
};

}  // namespace oncelog
