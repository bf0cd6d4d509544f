// The entries of a table, and what an abort needs to undo its transaction.
//
// A restore of millions of keys is bound by cache misses. So this is a hash table with linear
// probing, whose slots can be prefetched, and an entry with a short value is one allocation.
//
// A scan follows a list of the entries, not the slots. Programs erase the first entries of a scan,
// as a queue or a cache does. In the order of the slots, each scan would pass those that are
// already empty, and the remaining keys would crowd into the last ones. Other programs resume a
// scan by skipping the entries that they have kept, so an erasure must not reorder those.
//
// THREADS  one at a time.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "oncelog/consumer.h"

#include "storage/io/huge_pages.h"

namespace oncelog {

/// A key, with a value or without one. The key's bytes never move, even if its value changes.
class TableEntry {
 public:
  using Value = std::optional<std::string_view>;

  TableEntry() = default;
  /// Copies both. REQUIRES: each has less than 2 GiB.
  TableEntry(std::string_view key, Value value);

  /// About the size of such a record in a batch.
  static std::int64_t record_bytes(std::string_view key, Value value);

  explicit operator bool() const { return header_ != nullptr; }
  std::string_view key() const { return header_->key(); }
  Value value() const { return header_->stored_value(); }
  /// Copies `value`. REQUIRES: it has less than 2 GiB, and does not point into this entry.
  void set_value(Value value);
  /// Exchanges the values, and whether they are uncommitted.
  void swap_value(TableEntry& other);
  /// Whether the open transaction has written it.
  bool is_uncommitted() const { return header_->is_uncommitted != 0; }
  void set_uncommitted(bool is_uncommitted) { header_->is_uncommitted = is_uncommitted ? 1 : 0; }
  void prefetch() const { __builtin_prefetch(header_.get()); }

 private:
  friend class TableEntryList;

  static constexpr std::int32_t kInlineBytesMax = 16;
  union ValueBytes {
    std::array<char, kInlineBytesMax> inside;
    char* outside;  // owned, if the value is longer
  };
  struct Header {  // followed by the key
    std::uint32_t key_bytes : 31;
    std::uint32_t is_uncommitted : 1;
    std::int32_t value_bytes;  // -1 without a value
    ValueBytes value;
    Header* previous;  // in a TableEntryList
    Header* next;

    std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_bytes}; }
    Value stored_value() const;
  };
  struct Release {
    void operator()(Header* header) const;
  };

  std::unique_ptr<Header, Release> header_;
};

/// Links entries that have a value, in the order in which they were added. Does not own them.
class TableEntryList {
 public:
  /// REQUIRES: `entry` is in no list.
  void add(const TableEntry& entry);
  /// REQUIRES: `entry` is in this list.
  void remove(const TableEntry& entry);
  template <class Visit>
  void for_each(const Visit& visit) const {
    const TableEntry::Header* at = first_;
    while (at != nullptr && visit(at->key(), at->stored_value().value_or("")))
      at = at->next;
  }

 private:
  TableEntry::Header* first_ = nullptr;
  TableEntry::Header* last_ = nullptr;
};

class TableEntries {
 public:
  TableEntries();

  /// Its high bits choose the key's slot.
  static std::uint64_t hash_of(std::string_view key);

  std::int64_t keys() const { return keys_; }
  /// The sum of `TableEntry::record_bytes`.
  std::int64_t bytes() const { return bytes_; }
  TableEntry::Value find(std::string_view key) const;
  /// Calls `visit` until it returns false. It must do so once it has changed the entries.
  template <class Visit>
  void for_each(const Visit& visit) const {
    with_values_.for_each(visit);
  }

  /// Applies committed records. REQUIRES: each has a key, and no transaction has changes.
  void restore(std::span<const ConsumedRecord> records);
  /// Sets or erases a key until `end_transaction`. Returns the size of the value that it replaces.
  std::int64_t change(TableEntry entry);
  bool has_changes() const { return !undo_.empty(); }
  /// Keeps or undoes the changes. A commit frees no entry, so that a `for_each` can continue.
  void end_transaction(bool commit);
  /// Frees the slots of erased keys, and those of a table that has shrunk. REQUIRES: no changes.
  void free_slots();

 private:
  struct Slot {
    std::uint64_t hash = 0;
    TableEntry entry;  // without a value from its erasure until `free_slots`
  };
  using Slots = std::vector<Slot, HugePageAllocator<Slot>>;

  std::size_t home_of(std::uint64_t hash) const { return hash >> shift_; }
  std::size_t next_of(std::size_t index) const { return (index + 1) & (slots_.size() - 1); }
  std::size_t index_of(std::string_view key, std::uint64_t hash) const;
  void count(const TableEntry& entry, std::int64_t sign);
  void insert(std::size_t index, std::uint64_t hash, TableEntry entry);
  void swap_value(std::size_t index, TableEntry& other);
  void remove(std::size_t index);
  void restore_one(const RecordView& record, std::uint64_t hash);
  void resize(std::size_t count);

  Slots slots_;  // a power of two; at most three quarters are used
  int shift_ = 0;
  std::size_t used_ = 0;
  std::vector<TableEntry> undo_;    // the committed entry of each changed key
  std::vector<TableEntry> erased_;  // the keys that `free_slots` is to check
  TableEntryList with_values_;
  std::int64_t keys_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace oncelog
