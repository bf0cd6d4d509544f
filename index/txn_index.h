// The index of the transactions that were aborted in one segment.
//
// FORMAT  34-byte entries in marker order (docs/internals/file-formats.md#kafkas-files). An entry
// belongs to the segment of its marker; its first offset may be in an earlier segment. THREADS  One
// writer, any number of readers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/append_only_array.h"

namespace oncelog {

inline constexpr std::size_t kTxnIndexEntryBytes = 34;

struct AbortedTxn {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;        ///< first data offset of the transaction in this partition
  Offset last_offset = 0;         ///< offset of the ABORT marker
  Offset last_stable_offset = 0;  ///< see `OngoingTxns::stable_offset_at`
  friend bool operator==(const AbortedTxn&, const AbortedTxn&) = default;
};

class TxnIndex {
 public:
  explicit TxnIndex(Offset base_offset) : base_offset_(base_offset) {}

  Offset base_offset() const { return base_offset_; }
  std::size_t size() const { return entries_.size(); }
  std::size_t memory_bytes() const { return sizeof(*this) + entries_.memory_bytes(); }
  bool empty() const { return size() == 0; }
  AbortedTxn entry(std::size_t i) const { return entries_[i]; }

  /// REQUIRES: last_offset is at least the base offset and above that of the last entry.
  void append(const AbortedTxn& txn);

  /// Calls `visit`, in file order, for the entries that overlap [from, to): last_offset >= from and
  /// first_offset < to. Skips groups of entries that all start after the range, so that one long
  /// transaction does not force a scan of all those that ended while it was open. Returns the
  /// number of entries and groups examined.
  template <class Visit>
  std::size_t for_each_overlap(Offset from, Offset to, Visit visit) const {
    const std::size_t count = size();
    std::size_t steps = 0;
    for (std::size_t i = count_ended_before(from); i < count; ++steps) {
      if (entries_[i].first_offset < to) {
        visit(entries_[i++]);
      } else {
        i = skip_from(i, to);
      }
    }
    return steps;
  }

  /// The entry whose abort marker has this offset.
  std::optional<AbortedTxn> find(Offset last_offset) const;

  /// A copy with only the entries whose marker is below `end`, for truncating the log to `end`.
  std::unique_ptr<TxnIndex> copy_below(Offset end) const;

  std::vector<std::byte> encode() const;
  /// Returns kDamaged with the byte position if the size is not a multiple of 34, a version is not
  /// 0, last offsets do not increase or are below the base, or first_offset > last_offset.
  static Result<std::unique_ptr<TxnIndex>> decode(std::span<const std::byte> bytes,
                                                  Offset base_offset);

 private:
  static constexpr std::size_t kGroupEntries = 64;
  static constexpr std::size_t kGroupLevels = 3;

  void push_back(const AbortedTxn& txn);
  std::size_t count_ended_before(Offset offset) const;
  /// The end of the largest group containing entry `i` in which no transaction starts below `to`,
  /// or `i + 1` if there is no such group.
  std::size_t skip_from(std::size_t i, Offset to) const;

  Offset base_offset_;
  AppendOnlyArray<AbortedTxn> entries_;
  // Level k holds the smallest first offset of each full group of 64^(k+1) entries.
  std::array<AppendOnlyArray<Offset>, kGroupLevels> group_firsts_;
};

}  // namespace oncelog
