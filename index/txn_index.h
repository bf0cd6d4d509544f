// The aborted-transaction index of one segment: which transactions ended here by an abort.
//
// FORMAT  FORMAT.md 13: 34-byte entries in marker order. An entry lies in the segment of its
// marker; its first offset may be in an earlier one. THREADS  one writer, any readers.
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
  Offset last_offset = 0;         ///< of the ABORT marker
  Offset last_stable_offset = 0;  ///< when the marker was applied (PRODUCER_STATE.md 7)
  friend bool operator==(const AbortedTxn&, const AbortedTxn&) = default;
};

class TxnIndex {
 public:
  explicit TxnIndex(Offset base_offset) : base_offset_(base_offset) {}

  Offset base_offset() const { return base_offset_; }
  std::size_t size() const { return entries_.size(); }
  bool empty() const { return size() == 0; }
  AbortedTxn entry(std::size_t i) const { return entries_[i]; }

  /// REQUIRES: last_offset above that of the last entry and >= base.
  void append(const AbortedTxn& txn);

  /// Calls `visit` with the entries that overlap [from, to), in file order: last_offset >= from and
  /// first_offset < to. Steps over groups of entries that all begin behind the range, so that one
  /// transaction which was open for long does not make it look at all that ended meanwhile.
  /// Returns the number of entries and groups examined.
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

  /// kNoOffset when there are no entries.
  Offset smallest_first_offset() const;

  /// A new index of the entries with a marker below `end`: what truncating the log to it leaves.
  std::unique_ptr<TxnIndex> copy_below(Offset end) const;

  std::vector<std::byte> encode() const;
  /// kDamaged with the byte position when the size is no multiple of 34, a version is not 0, last
  /// offsets do not rise or lie below the base, or first_offset > last_offset.
  static Result<std::unique_ptr<TxnIndex>> decode(std::span<const std::byte> bytes,
                                                  Offset base_offset);

 private:
  static constexpr std::size_t kGroupEntries = 64;
  static constexpr std::size_t kGroupLevels = 3;

  void push_back(const AbortedTxn& txn);
  std::size_t count_ended_before(Offset offset) const;
  /// The end of the largest group around entry `i` in which nothing starts below `to`, or `i + 1`.
  std::size_t skip_from(std::size_t i, Offset to) const;

  Offset base_offset_;
  AppendOnlyArray<AbortedTxn> entries_;
  // Level k holds the smallest first offset of each full group of 64^(k+1) entries.
  std::array<AppendOnlyArray<Offset>, kGroupLevels> group_firsts_;
};

}  // namespace oncelog
