// Compacts one batch. A pure function of the batch, the offset map and the transaction state.
//
// INVARIANTS  Removing records never changes a batch's offsets, sequences, producer id or epochs.
// An unchanged batch keeps its exact bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/compaction/offset_map.h"

namespace oncelog {

/// The unexpired producers whose last batch may be in the cleaned range. That batch is retained,
/// even if it becomes empty, so that the producer's sequence can be recovered from the log.
class LiveProducers {
 public:
  void add_last_batch(Offset last_offset) { last_offsets_.push_back(last_offset); }
  /// Adds a producer that is known only from a transaction marker.
  void add_without_data(const ProducerIdentity& producer) { without_data_.push_back(producer); }
  /// Call after the last `add_*` and before the first query.
  void sort();

  /// Whether this is the last data batch of a live producer, or a marker in the current epoch of
  /// one that has no data batch.
  bool is_last_batch(const BatchHeader& header) const;

 private:
  std::vector<Offset> last_offsets_;  // each identifies one batch
  std::vector<ProducerIdentity> without_data_;
};

struct BatchFate {
  bool discard = false;     ///< remove all records, regardless of their keys
  bool keep_empty = false;  ///< keep the header if no record is retained
  bool dead = false;        ///< a marker whose data was removed; it gets a delete horizon
  /// Retain even expired tombstones, because some older records could not be read.
  bool keep_expired_tombstones = false;
};

struct FilterRules {
  const OffsetMap* newest = nullptr;
  Offset mapped_end = 0;  ///< records from here on are not in the map, and are retained
  TimestampMs now_ms = 0;
  std::int64_t delete_retention_ms = 0;
  DecompressLimits limits = {};
  /// If set, removes exactly the data records for which it is true, and sets no delete horizon.
  std::function<bool(const RecordView&)> is_unwanted = nullptr;
};

struct FilteredBatch {
  enum class Kind : std::uint8_t { kRemoved, kSame, kChanged };
  Kind kind = Kind::kRemoved;
  Buffer bytes;  ///< kChanged: the new batch
  std::int64_t records_read = 0;
  std::int64_t records_kept = 0;
  std::int64_t without_key = 0;  ///< records removed because they have no key
};

/// Returns kCorruptBatch or kInvalidRecord if the records cannot be read. The caller must then keep
/// the whole batch.
Result<FilteredBatch> filter_batch(const RecordBatchView& batch, const BatchFate& fate,
                                   const FilterRules& rules);

}  // namespace oncelog
