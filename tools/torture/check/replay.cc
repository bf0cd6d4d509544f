// The model's replay of batches.
#include "tools/torture/check/replay.h"

#include <algorithm>

namespace oncelog::torture {
namespace {

constexpr std::int64_t kSequences = std::int64_t{1} << 31;

Sequence last_sequence_of(const Event& batch) {
  if (batch.base_sequence == kNoSequence) return kNoSequence;
  return static_cast<Sequence>((std::int64_t{batch.base_sequence} + batch.records - 1) %
                               kSequences);
}

}  // namespace

void Replay::clear() {
  producers_.clear();
  open_.clear();
  aborted_.clear();
  ended_.clear();
  fates_.clear();
  end_ = 0;
}

const ReplayedProducer* Replay::find(ProducerId id) const {
  const auto found = std::find_if(producers_.begin(), producers_.end(),
                                  [id](const ReplayedProducer& p) { return p.id == id; });
  return found == producers_.end() ? nullptr : &*found;
}

ReplayedProducer& Replay::producer(ProducerId id) {
  const auto found = std::find_if(producers_.begin(), producers_.end(),
                                  [id](const ReplayedProducer& p) { return p.id == id; });
  if (found != producers_.end()) return *found;
  producers_.emplace_back();
  producers_.back().id = id;
  return producers_.back();
}

void Replay::apply(const Event& batch, Offset first_offset, bool remembered) {
  const Offset last_offset = first_offset + batch.records - 1;
  end_ = last_offset + 1;
  fates_.emplace_back();
  if (batch.batch_kind != BatchKind::kData) fates_.back().fate = Fate::kMarker;
  if (batch.producer_id < 0 || !remembered) return;
  ReplayedProducer& known = producer(batch.producer_id);
  if (known.epoch != batch.epoch) {
    known.epoch = batch.epoch;
    known.batch_count = 0;
  }
  known.last_timestamp = batch.timestamp;
  if (batch.batch_kind != BatchKind::kData) {
    known.coordinator_epoch = batch.coordinator_epoch;
    known.marker_offset = last_offset;
    end_txn(known, batch.batch_kind == BatchKind::kCommit ? Fate::kCommitted : Fate::kAborted,
            first_offset);
    return;
  }
  known.data_offset = last_offset;
  if (known.batch_count == known.batches.size()) {
    std::copy(known.batches.begin() + 1, known.batches.end(), known.batches.begin());
    --known.batch_count;
  }
  known.batches[known.batch_count] = {batch.base_sequence, last_sequence_of(batch), first_offset,
                                      last_offset};
  ++known.batch_count;
  if (!batch.transactional) return;
  if (known.txn_first_offset == kNoOffset) {
    known.txn_first_offset = first_offset;
    open_.push_back({batch.producer_id, first_offset, kNoOffset, kNoOffset});
  }
  fates_.back() = {Fate::kOpen, known.txn_last_batch};
  known.txn_last_batch = static_cast<std::int32_t>(fates_.size()) - 1;
}

void Replay::end_txn(ReplayedProducer& producer, Fate fate, Offset marker_offset) {
  if (producer.txn_first_offset == kNoOffset) return;
  for (std::int32_t at = producer.txn_last_batch; at >= 0;) {
    BatchFate& batch = fates_[static_cast<std::size_t>(at)];
    batch.fate = fate;
    at = batch.before;
  }
  ReplayedTxn txn{producer.id, producer.txn_first_offset, marker_offset, marker_offset + 1};
  open_.erase(std::find_if(open_.begin(), open_.end(), [&](const ReplayedTxn& open) {
    return open.first_offset == txn.first_offset;
  }));
  if (!open_.empty()) txn.last_stable = open_.front().first_offset;
  if (fate == Fate::kAborted) aborted_.push_back(txn);
  ended_.push_back(txn);
  producer.txn_first_offset = kNoOffset;
  producer.txn_last_batch = -1;
}

Offset Replay::last_stable(Offset high_watermark) const {
  Offset stable = std::min(high_watermark, last_stable());
  for (auto txn = ended_.rbegin(); txn != ended_.rend() && txn->last_offset >= high_watermark;
       ++txn) {
    stable = std::min(stable, txn->first_offset);
  }
  return stable;
}

std::optional<ReplayedBatch> Replay::original_of(const Event& batch) const {
  if (batch.batch_kind != BatchKind::kData || batch.base_sequence < 0) return std::nullopt;
  const ReplayedProducer* const known = find(batch.producer_id);
  if (known == nullptr || known->epoch != batch.epoch) return std::nullopt;
  for (const ReplayedBatch& original : known->cached()) {
    if (original.first_sequence == batch.base_sequence &&
        original.last_sequence == last_sequence_of(batch)) {
      return original;
    }
  }
  return std::nullopt;
}

BrokenRule Replay::rule_broken_by(const Event& batch, Offset known_from) const {
  const ReplayedProducer* const known = find(batch.producer_id);
  if (known == nullptr) return BrokenRule::kNone;
  if (batch.batch_kind != BatchKind::kData) {
    const bool known_by_marker = known->marker_offset >= known_from;
    if (known_by_marker && batch.coordinator_epoch < known->coordinator_epoch) {
      return BrokenRule::kFenced;
    }
  }
  if (std::max(known->data_offset, known->marker_offset) < known_from) return BrokenRule::kNone;
  if (batch.epoch < known->epoch) return BrokenRule::kFenced;
  if (batch.batch_kind != BatchKind::kData) return BrokenRule::kNone;
  if (batch.epoch > known->epoch) {
    return batch.base_sequence == 0 ? BrokenRule::kNone : BrokenRule::kSequence;
  }
  if (known->batch_count == 0 || known->data_offset < known_from) return BrokenRule::kNone;
  const Sequence last = known->cached().back().last_sequence;
  const auto next = static_cast<Sequence>((std::int64_t{last} + 1) % kSequences);
  return batch.base_sequence == next ? BrokenRule::kNone : BrokenRule::kSequence;
}

}  // namespace oncelog::torture
