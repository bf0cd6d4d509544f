// Kafka's loader and the checks of stored files, and helpers that read and patch raw batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "tests/support/directory_image.h"
#include "tools/torture/kafka/loader.h"
#include "tools/torture/kafka/stored_segments.h"

namespace oncelog::test {

namespace kafka = torture::kafka;

/// The header of the batch that `bytes` start with.
inline BatchHeader parse_batch(const std::vector<std::byte>& bytes) {
  return RecordBatchView::parse(bytes)->header();
}

/// Puts the low `count` bytes of `value` at `at`, big-endian.
inline void overwrite(std::vector<std::byte>& bytes, std::size_t at, std::int64_t value,
                      std::size_t count) {
  for (std::size_t i = 0; i < count; ++i)
    bytes.at(at + i) =
        static_cast<std::byte>(static_cast<std::uint64_t>(value) >> (8 * (count - 1 - i)));
}

}  // namespace oncelog::test
