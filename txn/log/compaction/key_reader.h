// The first phase of a compaction pass: maps each key in the dirty range to its newest offset.
//
// THREADS  one at a time; I/O blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "txn/log/compaction/offset_map.h"
#include "txn/log/compaction/segment_walk.h"

namespace oncelog {

class KeyReader {
 public:
  /// Reads [first_dirty, end); `end` is a segment's base offset.
  KeyReader(std::shared_ptr<const SegmentList> list, Offset first_dirty, Offset end,
            std::int64_t memory_bytes_max, const DecompressLimits& limits);

  /// Reads about `bytes_max` bytes. Returns true when the whole range is mapped or the map is full,
  /// and the segments of all mapped keys are verified. After an error, the map must not be used.
  Result<bool> step(std::int64_t bytes_max);

  std::int64_t bytes_read() const { return bytes_read_; }
  const SegmentWalk& walk() const { return walk_; }
  const OffsetMap& map() const { return map_; }
  /// All keys from `first_dirty` to this offset are mapped. It is below `end` if the map is full.
  Offset mapped_end() const { return mapped_end_; }

 private:
  bool take(const WalkedBatch& walked);

  const std::shared_ptr<const SegmentList> list_;
  const Offset first_dirty_;
  const Offset end_;
  const DecompressLimits limits_;
  OffsetMap map_;
  SegmentWalk walk_;
  std::vector<std::pair<Hash128, Offset>> keys_;  // of one batch; a member to reuse its memory
  Offset mapped_end_;
  std::int64_t bytes_read_ = 0;
  bool is_map_full_ = false;
};

}  // namespace oncelog
