// The model of one replica: all its batches from offset 0, as a log without tiering and without
// deletion would have them. Replicas share the batches that they have in common.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "oncelog/log.h"

namespace oncelog::torture::tiered {

struct Batch {
  BatchHeader header;
  std::vector<std::byte> bytes = {};
  std::vector<TimestampMs> timestamps = {};  ///< of its records
  /// The outcome of its transaction, which is drawn in advance so that all leaders agree on it.
  bool commits = true;
  TimestampMs appended_ms = 0;
  Offset deletable_end = 0;  ///< a request or a limit allows deleting its records below this
};
using BatchPtr = std::shared_ptr<Batch>;

/// Describes `bytes` as they are stored at `offset` in `epoch`.
BatchPtr make_batch(std::span<const std::byte> bytes, Offset offset, LeaderEpoch epoch);

class History {
 public:
  /// REQUIRES: the batch begins at `end()`.
  void push(BatchPtr batch);
  /// A log can restart inside a deleted batch, which then leaves a placeholder without records.
  void truncate(Offset offset);

  Offset end() const { return batches_.empty() ? 0 : batches_.back()->header.next_offset(); }
  /// The batch that contains `offset`, and all later ones.
  std::span<const BatchPtr> from(Offset offset) const;
  /// The base offset of the batch that contains `offset`, or the end.
  Offset batch_start(Offset offset) const;
  Offset common_end(const History& other) const;
  /// The producer's last batch or marker; null if it has none.
  const Batch* last_of(ProducerId producer) const;

  /// The last stable offset of a log that has only seen the batches from `start`.
  Offset last_stable(Offset start, Offset high_watermark) const;
  TimestampOffset find_timestamp(TimestampMs timestamp, Offset start) const;
  /// Of the batches that contain `start` or later offsets.
  TimestampMs largest_timestamp(Offset start) const;

  void allow_deletion(Offset offset);
  /// Allows deleting the batches that are beyond retention.ms or retention.bytes.
  void allow_retention(const LogOptions& options, TimestampMs now_ms);
  /// The highest valid log start offset.
  Offset deletable_end() const;

 private:
  std::vector<BatchPtr> batches_;
};

}  // namespace oncelog::torture::tiered
