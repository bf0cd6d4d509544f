// Measures the heap of a program that links heap_meter.cc, with the allocator's overhead.
#pragma once

#include <cstdint>

namespace oncelog::testing {

/// Counts from its construction. Only one may exist at a time.
class HeapMeter {
 public:
  HeapMeter();

  std::int64_t held_bytes() const;
  std::int64_t peak_bytes() const;

 private:
  const std::int64_t base_bytes_;
};

}  // namespace oncelog::testing
