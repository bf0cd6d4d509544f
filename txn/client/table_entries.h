// The entries of a table, and what an abort needs to undo its transaction.
//
// A restore of millions of keys is bound by cache misses. So this is a hash table with linear
// probing, whose slots can be prefetched, and each entry is one allocation.
//
// THREADS  one at a time.
#pragma once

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

/// A key, with a value or without one. Its bytes never move.
class TableEntry {
 public:
  using Value = std::optional<std::string_view>;

  TableEntry() = default;
  /// Copies both. REQUIRES: each has less than 2 GiB.
  TableEntry(std::string_view key, Value value);

  /// About the size of such a record in a batch.
  static std::int64_t record_bytes(std::string_view key, Value value);

  explicit operator bool() const { return header_ != nullptr; }
  std::string_view key() const { return {bytes(), header_->key_bytes}; }
  Value value() const;
  /// Replaces the value in place. Returns false unless the present one has the same size.
  bool overwrite(std::string_view value);
  /// Whether the open transaction has written it.
  bool is_uncommitted() const { return header_->is_uncommitted != 0; }
  void set_uncommitted(bool is_uncommitted) { header_->is_uncommitted = is_uncommitted ? 1 : 0; }
  void prefetch() const { __builtin_prefetch(header_.get()); }

 private:
  struct Header {  // followed by the key and the value
    std::uint32_t key_bytes : 31;
    std::uint32_t is_uncommitted : 1;
    std::int32_t value_bytes;  // -1 without a value
  };
  struct Release {
    void operator()(Header* header) const { ::operator delete(header); }
  };
  char* bytes() const { return reinterpret_cast<char*>(header_.get() + 1); }

  std::unique_ptr<Header, Release> header_;
};

class TableEntries {
 public:
  /// Keys that arrive in the order of their slots in a larger table, as after a `for_each`, would
  /// take quadratic time. So tables that may see each other's order need different seeds.
  explicit TableEntries(std::uint64_t seed = 0);

  std::int64_t keys() const { return keys_; }
  /// The sum of `TableEntry::record_bytes`.
  std::int64_t bytes() const { return bytes_; }
  TableEntry::Value find(std::string_view key) const;
  /// Calls `visit` until it returns false. It must do so once it has changed the entries.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const Slot& slot : slots_) {
      const TableEntry::Value value = slot.entry ? slot.entry.value() : std::nullopt;
      if (value && !visit(slot.entry.key(), *value)) return;
    }
  }

  /// Applies committed records. REQUIRES: each has a key, and no transaction has changes.
  void restore(std::span<const ConsumedRecord> records);
  /// Sets or erases a key until `end_transaction`. Returns the size of the value that it replaces.
  std::int64_t change(TableEntry entry);
  /// Keeps or undoes the changes, and frees the slots of a table that has shrunk.
  void end_transaction(bool commit);

 private:
  struct Slot {
    std::uint64_t hash = 0;
    TableEntry entry;  // without a value only if the open transaction has erased the key
  };
  using Slots = std::vector<Slot, HugePageAllocator<Slot>>;

  std::uint64_t hash_of(std::string_view key) const;
  std::size_t home_of(std::uint64_t hash) const { return hash >> shift_; }
  std::size_t next_of(std::size_t index) const { return (index + 1) & (slots_.size() - 1); }
  std::size_t index_of(std::string_view key, std::uint64_t hash) const;
  void count(const TableEntry& entry, std::int64_t sign);
  TableEntry replace(std::size_t index, std::uint64_t hash, TableEntry entry);
  void remove(std::size_t index);
  void restore_one(const RecordView& record, std::uint64_t hash);
  void resize(std::size_t count);

  std::uint64_t seed_;
  Slots slots_;  // a power of two; at most three quarters are used
  int shift_ = 0;
  std::size_t used_ = 0;
  std::vector<TableEntry> undo_;  // the committed entry of each changed key
  std::int64_t keys_ = 0;
  std::int64_t bytes_ = 0;
};

}  // namespace oncelog
