// The hashes by which a log recognizes a retry that has left its producer's last five batches.
//
// While a client waits for a failed leader, it can send any number of batches to the next one. The
// unanswered batches are then old, but they are its last ones in the failed leader's epoch. So the
// log keeps each producer's last batches of each leader epoch, as well as its own newest batches.
// THREADS  a value; one thread.
#pragma once

#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/batch_header.h"
#include "oncelog/types.h"

#include "storage/format/content_hash.h"

namespace oncelog {

class ProducerTable;

struct RecentBatch {
  ProducerId producer_id = kNoProducerId;
  Offset last_offset = kNoOffset;
  TimestampMs timestamp = kNoTimestamp;
  ContentHash hash = kNoContentHash;  ///< or a placeholder
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  friend bool operator==(const RecentBatch&, const RecentBatch&) = default;
};

class RecentBatches {
 public:
  static constexpr std::size_t kNewestKept = 512;
  /// Of the leader epochs in which a producer has written.
  static constexpr std::size_t kEpochsKept = 8;
  /// Beyond this, the oldest are dropped. A quarter more can accumulate until then.
  static constexpr std::size_t kKeptMax = 65'536;

  RecentBatches() = default;
  /// REQUIRES: the offsets increase.
  explicit RecentBatches(std::vector<RecentBatch> batches) : batches_(std::move(batches)) {}

  /// REQUIRES: `hash` is set, and the batch's last offset is at least `end`.
  void add(const BatchHeader& header, ContentHash hash);
  std::optional<RecentBatch> find(ProducerId producer_id, ContentHash hash) const;
  /// The batches whose last offsets are in [`first`, `end`), and that may have a placeholder.
  std::vector<RecentBatch> unhashed(Offset first, Offset end) const;
  /// Does nothing if `batch` is no longer kept.
  void replace_placeholder(const RecentBatch& batch, ContentHash hash);
  /// Removes the batches that reach `end`.
  void truncate(Offset end);
  void remove_unknown(const ProducerTable& producers);

  const std::vector<RecentBatch>& all() const { return batches_; }
  Offset end() const { return batches_.empty() ? 0 : batches_.back().last_offset + 1; }
  bool operator==(const RecentBatches& other) const { return batches_ == other.batches_; }

 private:
  void prune();

  std::vector<RecentBatch> batches_;  // in offset order
  std::size_t prune_at_ = kNewestKept;
};

}  // namespace oncelog
