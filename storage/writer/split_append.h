// Divides an append that is larger than `unsynced_bytes_max` into pieces.
//
// Recovery measures that limit from the start of the first invalid batch. So a piece holds either
// whole batches or part of a single one, and the writer syncs each piece before the next write.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "oncelog/buffer.h"

namespace oncelog {

class SplitAppend {
 public:
  /// REQUIRES: `batches` holds whole batches.
  explicit SplitAppend(Buffer batches);

  /// The next piece, which keeps its memory alive. REQUIRES: !is_done(), bytes_max > 0.
  Buffer next_piece(std::int64_t bytes_max);
  bool is_done() const { return position_ == batches_->size(); }
  /// All pieces as one buffer.
  Buffer whole() const { return slice(0, batches_->size()); }

 private:
  std::size_t end_of_batch_at(std::size_t position) const;
  Buffer slice(std::size_t begin, std::size_t end) const;

  std::shared_ptr<Buffer> batches_;
  std::size_t position_ = 0;   // of the next piece
  std::size_t batch_end_ = 0;  // above position_ while a batch is partly written
};

}  // namespace oncelog
