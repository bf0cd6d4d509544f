// A hash table with linear probing. Keys that do not fit are left to the next pass.
#include "txn/log/compaction/offset_map.h"

#include <algorithm>

namespace oncelog {
namespace {

/// With a load factor of 0.8, a search for a missing key touches only a few cache lines.
constexpr std::size_t slots_for(std::size_t keys) {
  return keys + (keys + 3) / 4 + 1;
}
constexpr std::size_t keys_in(std::size_t slots) {
  return std::max<std::size_t>((slots - 1) * 4 / 5, 1);
}
static_assert(keys_in(slots_for(1)) == 1 && keys_in(slots_for(2)) == 2);
static_assert(keys_in(slots_for(7)) == 7 && keys_in(slots_for(1000)) == 1000);

}  // namespace

OffsetMap::OffsetMap(std::int64_t bytes_max, std::int64_t keys) {
  const std::size_t affordable =
      static_cast<std::size_t>(std::max<std::int64_t>(bytes_max, 0)) / kSlotBytes;
  const auto wanted = static_cast<std::size_t>(std::clamp<std::int64_t>(keys, 1, 1LL << 40));
  slots_.resize(std::max<std::size_t>(std::min(affordable, slots_for(wanted)), 2));
  capacity_ = keys_in(slots_.size());
}

/// Returns the key's slot, or the free slot for it. One slot is always free, so the search ends.
std::size_t OffsetMap::slot_of(const Hash128& key) const {
  std::size_t index = key.low % slots_.size();
  while (slots_[index].end != 0 && !(slots_[index].key == key))
    index = index + 1 == slots_.size() ? 0 : index + 1;
  return index;
}

bool OffsetMap::put(const Hash128& key, Offset offset) {
  Slot& slot = slots_[slot_of(key)];
  if (slot.end == 0) {
    if (size_ == capacity_) return false;
    ++size_;
    slot.key = key;
  }
  slot.end = offset + 1;
  return true;
}

Offset OffsetMap::find(const Hash128& key) const {
  return slots_[slot_of(key)].end - 1;
}

}  // namespace oncelog
