// Checks an append against producer state: duplicates, epochs, sequences, transactions and markers.
//
// The rules are in docs/reference/kafka-compatibility.md#producers. A data batch is checked for
// being a duplicate, then for its epoch, verification guard, sequence and transaction. A marker is
// checked for its producer epoch, then its coordinator epoch. The checks modify only working
// copies.
//
// Sequences wrap from 2^31-1 to 0. A batch without a producer id is not checked, whatever its epoch
// and sequence.

#include <utility>

#include "index/producer_state.h"
#include "storage/base/assert.h"
#include "storage/format/sequence.h"

namespace oncelog {

/// Checks one append.
class AppendCheck {
 public:
  /// `run` fills the caller's `update` in place.
  AppendCheck(const ProducerState& state, const CheckContext& context, ProducerUpdate& update)
      : state_(state), context_(context), update_(update) {}

  Status run(std::span<const ProducerInput> batches);
  /// After `run`: the original batch, if the append is a retry.
  const std::optional<DuplicateBatch>& duplicate() const { return duplicate_; }

 private:
  using Working = ProducerUpdate::Working;

  bool find_duplicate(const BatchHeader& header, ContentHash hash);
  Status check_verified(const BatchHeader& header) const;
  Status check_epoch(const BatchHeader& header, const Working& current);
  Status check_sequence(const BatchHeader& header, const Working& working) const;
  Status check_marker_epoch(const BatchHeader& header, const Working& current);
  Status check_data(const BatchHeader& header);
  Status check_marker(const BatchHeader& header, const EndTxnMarker& marker);
  Working& working_copy(ProducerId producer_id);
  void set_epoch(Working& working, ProducerEpoch epoch);
  /// Reports a broken rule: as an error, or for a replica append as a note in the update.
  Status violation(ErrorCode code, const BatchHeader& header, const std::string& what);

  // An append with more producers than this finds their working copies through a map.
  static constexpr std::size_t kLinearSearchMax = 8;

  const ProducerState& state_;
  const CheckContext& context_;
  const KnownProducer* stored_ = nullptr;  // the producer of the current batch
  ProducerUpdate& update_;
  std::optional<DuplicateBatch> duplicate_;
  std::optional<std::unordered_map<ProducerId, std::size_t>> index_by_producer_;
};

namespace {

Error producer_error(ErrorCode code, const BatchHeader& header, const std::string& what) {
  return make_error(code, "producer " + std::to_string(header.producer_id) + ": " + what)
      .with_offset(header.base_offset);
}

}  // namespace

Status AppendCheck::run(std::span<const ProducerInput> batches) {
  const bool is_client = context_.origin == AppendOrigin::kClient;
  for (const ProducerInput& batch : batches) {
    const BatchHeader& header = batch.header;
    if (!header.has_producer()) continue;
    stored_ = state_.producers_.find(header.producer_id);
    if (header.is_control()) {
      // Compaction can leave empty control batches. Other control types do not affect producers.
      if (!batch.marker.has_value() || header.record_count == 0) continue;
      ONCELOG_TRY(check_marker(header, *batch.marker));
      continue;
    }
    if (is_client && find_duplicate(header, batch.content_hash)) return {};
    ONCELOG_TRY(check_verified(header));
    ONCELOG_TRY(check_data(header));
  }
  update_.next_offset = batches.empty() ? state_.map_end() : batches.back().header.next_offset();
  return {};
}

bool AppendCheck::find_duplicate(const BatchHeader& header, ContentHash hash) {
  if (stored_ == nullptr || stored_->epoch != header.producer_epoch) return false;
  // An in-sequence batch is not a retry. Skipping the older batches avoids a cache miss.
  if (in_sequence(stored_->last_sequence(), header.base_sequence)) return false;
  if (const auto batch = stored_->find_batch(header.base_sequence, header.last_sequence())) {
    duplicate_ = DuplicateBatch{batch->first_offset(), batch->last_offset, batch->timestamp};
    return true;
  }
  // Kafka refuses older sequences, and clients that reuse them for new records rely on that.
  if (hash == kNoContentHash) return false;
  std::optional<RecentBatch> same = state_.recent_batches_.find(header.producer_id, hash);
  // As with the last five batches, the caller then has to compare the records.
  if (!same) same = state_.recent_batches_.find(header.producer_id, placeholder_of(header));
  if (!same) return false;
  duplicate_ = DuplicateBatch{same->last_offset - header.last_offset_delta, same->last_offset,
                              same->timestamp};
  return true;
}

Status AppendCheck::check_verified(const BatchHeader& header) const {
  if (context_.origin == AppendOrigin::kReplica || !state_.options().verification) return {};
  if (!header.is_transactional()) return {};
  if (stored_ != nullptr && stored_->has_open_txn()) {
    if (header.producer_epoch <= stored_->epoch) return {};
    // The previous transaction's marker is still to come, and would decide this batch too.
    return producer_error(ErrorCode::kConcurrentTransactions, header,
                          "its transaction of epoch " + std::to_string(stored_->epoch) +
                              " is still open in this partition");
  }
  // The marker that fences a producer also ends its guard. Clients recover from an old epoch, but
  // not from kInvalidTxnState, so leave the batch to `check_epoch`, which rejects it.
  if (stored_ != nullptr && header.producer_epoch < stored_->epoch) return {};
  const auto verification = state_.verifications_.find(header.producer_id);
  if (context_.guard != kNoGuard && verification != state_.verifications_.end() &&
      verification->second.guard == context_.guard) {
    return {};
  }
  // The transaction may have been open here when the batch was verified, so that it needed no
  // guard.
  if (state_.dropped_txns_.contains(header.producer_id)) {
    return producer_error(ErrorCode::kBusy, header,
                          "a failed write has dropped the first batch of its transaction; verify "
                          "the transaction again, and retry from that batch");
  }
  return producer_error(ErrorCode::kInvalidTxnState, header,
                        "transaction not verified with the coordinator (missing or stale guard)");
}

Status AppendCheck::check_epoch(const BatchHeader& header, const Working& current) {
  if (header.producer_epoch >= current.epoch) return {};
  return violation(ErrorCode::kInvalidProducerEpoch, header,
                   "epoch " + std::to_string(header.producer_epoch) + " is older than " +
                       std::to_string(current.epoch));
}

Status AppendCheck::check_sequence(const BatchHeader& header, const Working& working) const {
  const Sequence sequence = header.base_sequence;
  const auto out_of_order = [&header, sequence](const std::string& what) {
    return producer_error(ErrorCode::kOutOfOrderSequence, header,
                          "sequence " + std::to_string(sequence) + ' ' + what);
  };
  const auto verification = state_.verifications_.find(header.producer_id);
  if (verification != state_.verifications_.end()) {
    const bool has_batches = stored_ != nullptr && stored_->has_batches();
    if (verification->second.transaction_version >= 2 && sequence != 0 && !has_batches) {
      return out_of_order("is out of order: a new producer must start at 0");
    }
    if (is_later_sequence(sequence, verification->second.lowest_sequence)) {
      return out_of_order("is above the lowest sequence awaiting verification, " +
                          std::to_string(verification->second.lowest_sequence));
    }
  }
  if (header.producer_epoch != working.epoch) {
    if (sequence == 0 || working.epoch == kNoProducerEpoch) return {};
    return out_of_order("is out of order: new epoch " + std::to_string(header.producer_epoch) +
                        " must start at 0");
  }
  // An unknown producer may start at any sequence. Its later batches in this append are not checked
  // either.
  if (stored_ == nullptr || stored_->epoch == kNoProducerEpoch) return {};
  if (in_sequence(working.last_sequence, sequence)) return {};
  return out_of_order("does not follow " + std::to_string(working.last_sequence));
}

Status AppendCheck::check_marker_epoch(const BatchHeader& header, const Working& current) {
  const bool must_bump_epoch =
      context_.transaction_version >= 2 && context_.origin != AppendOrigin::kReplica;
  // In transaction version 2, an equal epoch is valid only on a retried marker, whose transaction
  // has already ended.
  if (must_bump_epoch && header.producer_epoch == current.epoch && current.has_open_txn()) {
    return producer_error(
        ErrorCode::kInvalidProducerEpoch, header,
        "a transaction version 2 marker needs an epoch above " + std::to_string(current.epoch));
  }
  return check_epoch(header, current);
}

Status AppendCheck::check_data(const BatchHeader& header) {
  Working& entry = working_copy(header.producer_id);
  ONCELOG_TRY(check_epoch(header, entry));
  if (context_.origin == AppendOrigin::kClient) ONCELOG_TRY(check_sequence(header, entry));
  set_epoch(entry, header.producer_epoch);
  entry.has_batches = true;
  entry.last_sequence = header.last_sequence();
  update_.batches.push_back({header.producer_id,
                             {entry.last_sequence, header.last_offset(), header.last_offset_delta,
                              header.max_timestamp}});
  entry.last_timestamp = header.max_timestamp;
  if (entry.has_open_txn() && !header.is_transactional()) {
    return violation(ErrorCode::kInvalidTxnState, header,
                     "non-transactional batch inside the transaction open since offset " +
                         std::to_string(entry.txn_first_offset));
  }
  if (!entry.has_open_txn() && header.is_transactional()) {
    entry.txn_first_offset = header.base_offset;
    update_.started.push_back({header.producer_id, header.base_offset, header.max_timestamp});
  }
  return {};
}

Status AppendCheck::check_marker(const BatchHeader& header, const EndTxnMarker& marker) {
  Working& entry = working_copy(header.producer_id);
  ONCELOG_TRY(check_marker_epoch(header, entry));
  if (marker.coordinator_epoch < entry.coordinator_epoch) {
    ONCELOG_TRY(violation(ErrorCode::kCoordinatorFenced, header,
                          "marker of coordinator epoch " +
                              std::to_string(marker.coordinator_epoch) + " is older than " +
                              std::to_string(entry.coordinator_epoch)));
  }
  if (entry.has_open_txn()) {
    update_.completed.push_back({header.producer_id, entry.txn_first_offset, header.base_offset,
                                 marker.type == ControlType::kAbort});
  }
  set_epoch(entry, header.producer_epoch);
  entry.coordinator_epoch = marker.coordinator_epoch;
  entry.txn_first_offset = kNoOffset;
  entry.last_timestamp = header.max_timestamp;
  return {};
}

/// Changing the epoch discards the producer's cached batches.
void AppendCheck::set_epoch(Working& working, ProducerEpoch epoch) {
  if (working.epoch == epoch) return;
  working.epoch = epoch;
  if (working.has_batches) update_.batches.push_back({working.producer_id, {}});
  working.has_batches = false;
  working.last_sequence = kNoSequence;
}

ProducerUpdate::Working& AppendCheck::working_copy(ProducerId producer_id) {
  ShortVector<Working>& all = update_.producers;
  if (all.size() <= kLinearSearchMax) {
    for (Working& working : all) {
      if (working.producer_id == producer_id) return working;
    }
  } else {
    if (!index_by_producer_) {
      index_by_producer_.emplace();
      for (std::size_t i = 0; i < all.size(); ++i)
        index_by_producer_->emplace(all[i].producer_id, i);
    }
    const auto found = index_by_producer_->find(producer_id);
    if (found != index_by_producer_->end()) return all[found->second];
    index_by_producer_->emplace(producer_id, all.size());
  }
  Working working;
  working.producer_id = producer_id;
  if (stored_ != nullptr) {
    working.epoch = stored_->epoch;
    working.coordinator_epoch = stored_->coordinator_epoch;
    working.last_timestamp = stored_->last_timestamp;
    working.txn_first_offset = stored_->txn_first_offset();
    working.has_batches = stored_->has_batches();
    working.last_sequence = stored_->last_sequence();
  }
  all.push_back(working);
  return all[all.size() - 1];
}

Status AppendCheck::violation(ErrorCode code, const BatchHeader& header, const std::string& what) {
  Error error = producer_error(code, header, what);
  if (context_.origin != AppendOrigin::kReplica) return error;
  update_.notes.push_back(to_string(error));
  return {};
}

Result<ProducerDecision> ProducerState::check(std::span<const ProducerInput> batches,
                                              const CheckContext& context) const {
  if (!batches.empty()) producers_.prefetch(batches.front().header.producer_id);
  Result<ProducerDecision> decision{ProducerDecision()};
  AppendCheck check(*this, context, std::get<ProducerUpdate>(*decision));
  ONCELOG_TRY(check.run(batches));
  if (check.duplicate()) decision = ProducerDecision(*check.duplicate());
  return decision;
}

ProducerState::Applied ProducerState::replay(const ProducerInput& batch) {
  if (KnownProducer* const producer = find_continued(batch.header)) {
    apply_continued(*producer, batch.header);
    return {};
  }
  const CheckContext context{.origin = AppendOrigin::kReplica};
  ProducerUpdate update;
  AppendCheck check(*this, context, update);
  const Status checked = check.run(std::span(&batch, 1));
  ONCELOG_ASSERT(checked.ok() && !check.duplicate());  // a replica accepts every batch
  Applied applied = apply(update);
  applied.notes = std::move(update.notes);
  return applied;
}

}  // namespace oncelog
