// Checks an offset or time index file against the segment during a scan.
//
// A missing entry only slows lookups, but a wrong one hides records. An index is therefore valid if
// each of its entries is correct, even if another broker wrote it with a different interval.
// THREADS  values; one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "index/offset_index.h"
#include "index/time_index.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// Why an index file is invalid, and at which position.
struct IndexFault {
  std::int64_t position = 0;  ///< byte position in the index file
  std::string what;
};

/// The layout of a file of fixed-size entries. Kafka preallocates the active segment's indexes with
/// zeros, and a crash leaves them untrimmed, so trailing zeros are not entries in any index.
struct IndexSlots {
  std::size_t count = 0;            ///< entries before the zeros
  bool zero_tail = false;           ///< zeros follow the entries
  std::optional<IndexFault> fault;  ///< the size is not a multiple of the entry size
};
IndexSlots slots_of(std::span<const std::byte> bytes, std::size_t entry_bytes);

class OffsetIndexCheck {
 public:
  OffsetIndexCheck(std::span<const std::byte> bytes, Offset base_offset);
  /// A check that has already failed, for a file that cannot be read as an index.
  explicit OffsetIndexCheck(IndexFault fault) : fault_(std::move(fault)) {}
  /// Also accepts the entries of older brokers, which have the last offset of a whole append rather
  /// than of the batch at the position.
  void accept_older_form() { accepts_older_form_ = true; }
  /// REQUIRES: batches in file order.
  void add(const ScannedBatch& batch);
  /// Call after the last batch.
  void finish();

  const std::optional<IndexFault>& fault() const { return fault_; }
  bool zero_tail() const { return zero_tail_; }
  const std::vector<OffsetIndexEntry>& entries() const { return entries_; }

 private:
  void fail(std::size_t entry, std::string what);

  std::vector<OffsetIndexEntry> entries_;
  bool zero_tail_ = false;
  std::size_t next_ = 0;             // the next entry whose position the scan must reach
  std::optional<std::size_t> open_;  // the entry whose position matched, but not yet its offset
  bool accepts_older_form_ = false;
  std::optional<IndexFault> fault_;
};

class TimeIndexCheck {
 public:
  TimeIndexCheck(std::span<const std::byte> bytes, Offset base_offset);
  explicit TimeIndexCheck(IndexFault fault) : fault_(std::move(fault)) {}
  /// Also accepts the entries of older brokers, which have the offset of the first record with the
  /// timestamp rather than the last offset of its batch.
  void accept_older_form() { accepts_older_form_ = true; }
  void add(const ScannedBatch& batch);
  /// Call after the last batch. The last entry of a `sealed` segment must have its largest
  /// timestamp.
  void finish(bool sealed);

  const std::optional<IndexFault>& fault() const { return fault_; }
  bool zero_tail() const { return zero_tail_; }
  const std::vector<TimeIndexEntry>& entries() const { return entries_; }

 private:
  void fail(std::size_t entry, std::string what);

  std::vector<TimeIndexEntry> entries_;
  bool zero_tail_ = false;
  std::size_t next_ = 0;
  TimestampMs largest_ = kNoTimestamp;  // of the batches so far
  bool accepts_older_form_ = false;
  std::optional<IndexFault> fault_;
};

}  // namespace oncelog
