// Derives producers, transactions and the last stable offset from a log's batches.
//
// This is an independent implementation of Kafka's rules. It knows batches only as events, and
// shares no code with the engine.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "tools/torture/check/event.h"

namespace oncelog::torture {

struct ReplayedBatch {
  Sequence first_sequence = kNoSequence;
  Sequence last_sequence = kNoSequence;
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
};

struct ReplayedProducer {
  ProducerId id = kNoProducerId;
  ProducerEpoch epoch = kNoProducerEpoch;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  TimestampMs last_timestamp = kNoTimestamp;
  Offset txn_first_offset = kNoOffset;  ///< of the open transaction
  Offset data_offset = kNoOffset;       ///< of the last data batch's last record
  Offset marker_offset = kNoOffset;     ///< of the last marker
  std::int32_t txn_last_batch = -1;     ///< of the open transaction, see BatchFate
  std::uint8_t batch_count = 0;
  std::array<ReplayedBatch, 5> batches{};  ///< the last ones of the epoch, oldest first

  std::span<const ReplayedBatch> cached() const { return std::span(batches).first(batch_count); }
};

struct ReplayedTxn {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  Offset last_offset = kNoOffset;  ///< of the marker; none: open
  Offset last_stable = kNoOffset;  ///< when the marker was appended, as in the transaction index
};

enum class Fate : std::uint8_t { kPlain, kOpen, kCommitted, kAborted, kMarker };

/// One per replayed batch; batches of an open transaction are chained from the last to the first.
struct BatchFate {
  Fate fate = Fate::kPlain;
  std::int32_t before = -1;  ///< the index of the transaction's previous batch
};

/// Which rule a batch would break where it is appended.
enum class BrokenRule : std::uint8_t { kNone, kFenced, kSequence };

class Replay {
 public:
  /// Forgets everything and keeps the memory.
  void clear();
  /// Applies the log's next batch. It changes its producer's state only if it is `remembered`.
  void apply(const Event& batch, Offset first_offset, bool remembered = true);

  const std::vector<ReplayedProducer>& producers() const { return producers_; }
  const std::vector<ReplayedTxn>& open() const { return open_; }        ///< by first offset
  const std::vector<ReplayedTxn>& aborted() const { return aborted_; }  ///< by marker
  const std::vector<BatchFate>& fates() const { return fates_; }        ///< as batches were applied
  const ReplayedProducer* find(ProducerId id) const;
  Offset end() const { return end_; }
  /// The highest possible one: first offset of the oldest open transaction, or the end.
  Offset last_stable() const { return open_.empty() ? end_ : open_.front().first_offset; }
  /// The same with a high watermark, above which markers do not count yet.
  Offset last_stable(Offset high_watermark) const;

  /// The batch that `batch` is a retry of, among the last five of its producer.
  std::optional<ReplayedBatch> original_of(const Event& batch) const;
  /// Considers only batches from `known_from` on, because earlier ones may be forgotten.
  BrokenRule rule_broken_by(const Event& batch, Offset known_from) const;

 private:
  ReplayedProducer& producer(ProducerId id);
  void end_txn(ReplayedProducer& producer, Fate fate, Offset marker_offset);

  std::vector<ReplayedProducer> producers_;
  std::vector<ReplayedTxn> open_;
  std::vector<ReplayedTxn> aborted_;
  std::vector<ReplayedTxn> ended_;  ///< all that ended, by marker
  std::vector<BatchFate> fates_;
  Offset end_ = 0;
};

}  // namespace oncelog::torture
