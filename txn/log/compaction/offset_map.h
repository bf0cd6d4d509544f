// Maps each key to its newest offset, within a memory budget.
//
// Only the XXH3-128 hash of a key is stored. Two keys with the same hash count as one, so the older
// record is removed. An accidental collision takes about 2^64 keys. A deliberate one gains nothing,
// because a client that may append can overwrite the other key anyway.
// THREADS  a value; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/xxh3.h"
#include "storage/io/huge_pages.h"

namespace oncelog {

class OffsetMap {
 public:
  static constexpr std::size_t kSlotBytes = 24;

  /// Allocates at most `bytes_max`, and no more than `keys` keys need, but always room for one key.
  OffsetMap(std::int64_t bytes_max, std::int64_t keys);

  /// Sets the key's offset. Returns false and changes nothing if the key is new and the map is
  /// full.
  bool put(const Hash128& key, Offset offset);
  /// Returns kNoOffset if the key is not in the map.
  Offset find(const Hash128& key) const;
  /// Prefetches the key's slot, because the table is usually larger than the CPU cache.
  void prefetch(const Hash128& key) const { __builtin_prefetch(&slots_[key.low % slots_.size()]); }

  std::size_t size() const { return size_; }
  std::size_t capacity() const { return capacity_; }  ///< keys
  std::int64_t memory_bytes() const {
    return static_cast<std::int64_t>(slots_.size() * kSlotBytes);
  }

 private:
  struct Slot {
    Hash128 key;
    Offset end = 0;  // offset + 1, so that zeroed memory is a free slot
  };
  static_assert(sizeof(Slot) == kSlotBytes);
  std::size_t slot_of(const Hash128& key) const;

  std::vector<Slot, HugePageAllocator<Slot>> slots_;
  std::size_t capacity_ = 0;
  std::size_t size_ = 0;
};

}  // namespace oncelog
