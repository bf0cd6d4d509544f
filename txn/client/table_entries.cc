// The hash table of a table.
#include "txn/client/table_entries.h"

#include <algorithm>
#include <array>
#include <bit>
#include <limits>
#include <new>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/xxh3.h"

namespace oncelog {
namespace {

constexpr std::size_t kTableSlotsMin = 16;
constexpr std::uint64_t kTableHashFactor = 0x9e3779b97f4a7c15;  // 2^64 divided by the golden ratio

}  // namespace

TableEntry::TableEntry(std::string_view key, Value value) {
  constexpr std::size_t kBytesMax = std::numeric_limits<std::int32_t>::max();
  ONCELOG_ASSERT(key.size() <= kBytesMax && value.value_or("").size() <= kBytesMax);
  header_.reset(new (::operator new(sizeof(Header) + key.size())) Header());
  header_->key_bytes = key.size() & kBytesMax;
  std::ranges::copy(key, reinterpret_cast<char*>(header_.get() + 1));
  set_value(value);
}

void TableEntry::Release::operator()(Header* header) const {
  if (header->value_bytes > kInlineBytesMax) delete[] header->value.outside;
  ::operator delete(header);
}

std::int64_t TableEntry::record_bytes(std::string_view key, Value value) {
  constexpr std::int64_t kFramingBytes = 8;
  return kFramingBytes + std::ssize(key) + (value ? std::ssize(*value) : 0);
}

TableEntry::Value TableEntry::Header::stored_value() const {
  if (value_bytes < 0) return std::nullopt;
  return std::string_view(value_bytes > kInlineBytesMax ? value.outside : value.inside.data(),
                          static_cast<std::size_t>(value_bytes));
}

void TableEntry::set_value(Value value) {
  const std::int32_t size = value ? static_cast<std::int32_t>(value->size()) : -1;
  ValueBytes next{};
  if (size > kInlineBytesMax) next.outside = new char[value.value_or("").size()];
  std::ranges::copy(value.value_or(""), size > kInlineBytesMax ? next.outside : next.inside.data());
  if (header_->value_bytes > kInlineBytesMax) delete[] header_->value.outside;
  header_->value = next;
  header_->value_bytes = size;
}

void TableEntry::swap_value(TableEntry& other) {
  std::swap(header_->value, other.header_->value);
  std::swap(header_->value_bytes, other.header_->value_bytes);
  const bool was_uncommitted = is_uncommitted();
  set_uncommitted(other.is_uncommitted());
  other.set_uncommitted(was_uncommitted);
}

void TableEntryList::add(const TableEntry& entry) {
  TableEntry::Header* const added = entry.header_.get();
  added->previous = last_;
  added->next = nullptr;
  (last_ == nullptr ? first_ : last_->next) = added;
  last_ = added;
}

void TableEntryList::remove(const TableEntry& entry) {
  const TableEntry::Header& removed = *entry.header_;
  (removed.previous == nullptr ? first_ : removed.previous->next) = removed.next;
  (removed.next == nullptr ? last_ : removed.next->previous) = removed.previous;
}

TableEntries::TableEntries() {
  resize(kTableSlotsMin);
}

/// A program may shard its keys by ranges of XXH3, so that all keys of a table share the high bits.
/// The high bits of this product depend on all bits of the XXH3.
std::uint64_t TableEntries::hash_of(std::string_view key) {
  return xxh3_64(std::as_bytes(std::span(key))) * kTableHashFactor;
}

/// Returns the key's slot, or the free slot for it.
std::size_t TableEntries::index_of(std::string_view key, std::uint64_t hash) const {
  std::size_t index = home_of(hash);
  while (slots_[index].entry && (slots_[index].hash != hash || slots_[index].entry.key() != key))
    index = next_of(index);
  return index;
}

TableEntry::Value TableEntries::find(std::string_view key) const {
  const TableEntry& entry = slots_[index_of(key, hash_of(key))].entry;
  return entry ? entry.value() : std::nullopt;
}

void TableEntries::count(const TableEntry& entry, std::int64_t sign) {
  if (!entry || !entry.value()) return;
  keys_ += sign;
  bytes_ += sign * TableEntry::record_bytes(entry.key(), entry.value());
}

/// Fills a free slot. Invalidates all indexes.
void TableEntries::insert(std::size_t index, std::uint64_t hash, TableEntry entry) {
  count(entry, 1);
  if (entry.value()) with_values_.add(entry);
  slots_[index] = {hash, std::move(entry)};
  if (++used_ > slots_.size() / 4 * 3) resize(2 * slots_.size());
}

/// The slot keeps its key, because a caller may still have a view of it from `for_each`.
void TableEntries::swap_value(std::size_t index, TableEntry& other) {
  TableEntry& entry = slots_[index].entry;
  if (entry.value() && !other.value()) with_values_.remove(entry);
  if (!entry.value() && other.value()) with_values_.add(entry);
  count(entry, -1);
  entry.swap_value(other);
  count(entry, 1);
}

/// Moves later entries into the gap, so that a search can end at the first free slot.
void TableEntries::remove(std::size_t index) {
  if (slots_[index].entry.value()) with_values_.remove(slots_[index].entry);
  count(std::exchange(slots_[index].entry, {}), -1);
  --used_;
  const std::size_t mask = slots_.size() - 1;
  for (std::size_t later = next_of(index); slots_[later].entry; later = next_of(later)) {
    if (((later - home_of(slots_[later].hash)) & mask) < ((later - index) & mask)) continue;
    slots_[index] = std::move(slots_[later]);
    index = later;
  }
}

/// The high bits of a hash choose its slot, so growth reads and writes both arrays in order.
void TableEntries::resize(std::size_t count) {
  Slots previous = std::exchange(slots_, Slots(count));
  shift_ = std::countl_zero(std::uint64_t{count}) + 1;
  for (Slot& slot : previous) {
    if (!slot.entry) continue;
    std::size_t index = home_of(slot.hash);
    while (slots_[index].entry)
      index = next_of(index);
    slots_[index] = std::move(slot);
  }
}

void TableEntries::restore_one(const RecordView& record, std::uint64_t hash) {
  const std::size_t index = index_of(record.key_string(), hash);
  TableEntry& entry = slots_[index].entry;
  if (!record.value) {
    if (entry) remove(index);
  } else if (!entry) {
    insert(index, hash, TableEntry(record.key_string(), record.value_string()));
  } else {
    if (!entry.value()) with_values_.add(entry);
    count(entry, -1);
    entry.set_value(record.value_string());
    count(entry, 1);
  }
}

/// Loads the slots of a group of records together, and then their entries, so that the cache misses
/// overlap.
void TableEntries::restore(std::span<const ConsumedRecord> records) {
  ONCELOG_ASSERT(undo_.empty());
  std::array<std::uint64_t, 64> hashes{};
  while (!records.empty()) {
    const std::size_t size = std::min(records.size(), hashes.size());
    for (std::size_t i = 0; i < size; ++i) {
      hashes.at(i) = hash_of(records[i].record.key_string());
      __builtin_prefetch(&slots_[home_of(hashes.at(i))]);
    }
    for (const std::uint64_t hash : std::span(hashes).first(size)) {
      std::size_t index = home_of(hash);
      while (slots_[index].entry && slots_[index].hash != hash)
        index = next_of(index);
      if (slots_[index].entry) slots_[index].entry.prefetch();
    }
    for (std::size_t i = 0; i < size; ++i)
      restore_one(records[i].record, hashes.at(i));
    records = records.subspan(size);
  }
}

std::int64_t TableEntries::change(TableEntry entry) {
  const std::string_view key = entry.key();
  const std::uint64_t hash = hash_of(key);
  entry.set_uncommitted(true);
  const std::size_t index = index_of(key, hash);
  if (!slots_[index].entry) {
    undo_.emplace_back(key, std::nullopt);
    insert(index, hash, std::move(entry));
    return 0;
  }
  swap_value(index, entry);
  const std::int64_t replaced_bytes = std::ssize(entry.value().value_or(""));
  if (!entry.is_uncommitted()) undo_.push_back(std::move(entry));
  return replaced_bytes;
}

void TableEntries::end_transaction(bool commit) {
  for (TableEntry& committed : std::exchange(undo_, {})) {
    const std::size_t index = index_of(committed.key(), hash_of(committed.key()));
    ONCELOG_ASSERT(slots_[index].entry && slots_[index].entry.is_uncommitted());
    if (!commit) swap_value(index, committed);
    slots_[index].entry.set_uncommitted(false);
    if (slots_[index].entry.value()) continue;
    committed.set_value(std::nullopt);
    erased_.push_back(std::move(committed));
  }
}

void TableEntries::free_slots() {
  ONCELOG_ASSERT(undo_.empty());
  for (const TableEntry& erased : std::exchange(erased_, {})) {
    const std::size_t index = index_of(erased.key(), hash_of(erased.key()));
    if (slots_[index].entry && !slots_[index].entry.value()) remove(index);
  }
  const std::size_t enough = std::max(kTableSlotsMin, std::bit_ceil(2 * used_));
  if (8 * enough <= slots_.size()) resize(enough);
}

}  // namespace oncelog
