// Batches that are encoded before a measurement, so that an append only has to copy one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "oncelog/record_batch.h"

namespace oncelog::tools::bench {

struct BatchShape {
  std::int64_t records = 1;
  std::int64_t record_bytes = 1024;
  Codec codec = Codec::kNone;

  bool operator==(const BatchShape&) const = default;
};

/// Batches without a producer id, which together hold one cycle of `RecordValues`.
///
/// THREADS  any.
class BatchCycle {
 public:
  explicit BatchCycle(const BatchShape& shape);
  /// The callers of a load get the same cycle, so its memory does not grow with their number.
  static std::shared_ptr<const BatchCycle> shared(const BatchShape& shape);

  /// The index at which `caller` starts, far from those of its neighbours.
  std::size_t start_of(std::size_t caller) const;
  /// Any `index` is valid, because the batches repeat.
  std::span<const std::byte> batch(std::size_t index) const;

 private:
  BatchShape shape_;
  std::vector<std::byte> bytes_;
  std::vector<std::size_t> starts_{0};  // the last is the end of `bytes_`
};

}  // namespace oncelog::tools::bench
