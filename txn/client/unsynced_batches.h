// The batches of a transaction that a partition has written but may lose in a power loss or a
// failed sync. The producer keeps them so that it can send them again.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/types.h"

namespace oncelog {

class UnsyncedBatches {
 public:
  struct Batch {
    Sequence base_sequence = 0;
    Buffer bytes;
  };

  void add(Batch batch);
  bool empty() const { return batches_.empty(); }
  std::size_t size_bytes() const { return size_bytes_; }
  /// The batches that a log lacks if it expects `next_sequence`; none if no batch starts there.
  std::span<const Batch> from(Sequence next_sequence) const;

 private:
  std::vector<Batch> batches_;
  std::size_t size_bytes_ = 0;
};

}  // namespace oncelog
