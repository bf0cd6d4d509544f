// Answers a log's queries from the batches in its model, as a log that deletes nothing would.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "oncelog/log.h"

#include "tools/torture/store/store_model.h"

namespace oncelog::torture::store_level {

using Batches = std::vector<BatchPtr>;

/// Describes `bytes` as they are stored at `offset` in `epoch`.
BatchPtr make_batch(std::span<const std::byte> bytes, Offset offset, LeaderEpoch epoch,
                    bool commits);

/// A view of the records that have a `Batch`. In the replicated log these are all, from offset 0.
class History {
 public:
  explicit History(const Incarnation& log) : records_(log.records) {}

  Offset end() const { return records_.empty() ? 0 : records_.back().offset + 1; }
  /// The batch that contains `offset`, and all later ones.
  Batches from(Offset offset) const;
  /// The base offset of the batch that contains `offset`, or else `offset`.
  Offset batch_start(Offset offset) const;
  Offset common_end(const History& other) const;
  /// The producer's last batch or marker; null if it has none.
  const Batch* last_of(ProducerId producer) const;
  /// The last stable offset of a log that has only seen the batches from `start`.
  Offset last_stable(Offset start, Offset high_watermark) const;
  TimestampOffset find_timestamp(TimestampMs timestamp, Offset start) const;
  /// Of the batches that contain `start` or later offsets.
  TimestampMs largest_timestamp(Offset start) const;
  /// The highest valid log start offset; kUnlimited if every record may be deleted.
  Offset deletable_end() const;

 private:
  const std::vector<ModelRecord>& records_;
};

}  // namespace oncelog::torture::store_level
