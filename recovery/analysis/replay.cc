// Replays batches onto producer state.
#include "recovery/analysis/replay.h"

#include <algorithm>
#include <unordered_map>
#include <unordered_set>
#include <utility>

namespace oncelog {
namespace {

constexpr std::size_t kNotesMax = 100;

/// The saved entry, with the replayed entry's longer batch history if both end with the same batch.
ProducerEntry completed(const ProducerEntry& saved, const ProducerEntry& replayed) {
  ProducerEntry out = saved;
  if (saved.last_timestamp == replayed.last_timestamp) out.last_append_ms = replayed.last_append_ms;
  if (saved.epoch != replayed.epoch || saved.batch_count == 0 || replayed.batch_count == 0) {
    return out;
  }
  const ProducerBatch& last = saved.cached().back();
  const ProducerBatch& same = replayed.cached().back();
  if (last.last_offset != same.last_offset || last.last_sequence != same.last_sequence) return out;
  if (replayed.batch_count <= saved.batch_count) return out;
  out.batch_count = replayed.batch_count;
  out.batches = replayed.batches;
  return out;
}

}  // namespace

Result<std::optional<EndTxnMarker>> marker_of(const ScannedBatch& batch) {
  if (!batch.header.is_control() || batch.header.record_count == 0) {
    return std::optional<EndTxnMarker>();
  }
  // The results are used in place, because moving them costs more than decoding the marker.
  Result<RecordBatchView> view = RecordBatchView::parse(batch.bytes);
  if (!view.ok()) return std::move(view).failure();
  Result<RecordReader> reader = RecordReader::open(*view);
  if (!reader.ok()) return std::move(reader).failure();
  // Only the first record counts, whatever the record count is.
  Result<std::optional<RecordView>> first = reader->next();
  if (!first.ok()) return std::move(first).failure();
  const std::optional<RecordView>& record = *first;
  return record ? decode_end_txn_marker(*record) : std::optional<EndTxnMarker>();
}

Replay::Replay(const ReplayOptions& options) : options_(options), state_(options.producers) {}

void Replay::forget() {
  state_.clear();
}

void Replay::skip_segments() {
  forget();
  options_.skips_segments = true;
}

/// Updates only the saved producers. Without expiry the table holds every producer ever seen, so
/// rebuilding it for each snapshot would be quadratic.
void Replay::merge(const ProducerList& saved) {
  const std::vector<OngoingTxn> open = state_.txns().open();
  state_.txns().clear();
  for (const auto& [producer_id, entry] : saved) {
    const std::optional<ProducerEntry> replayed = state_.find(producer_id);
    state_.restore(producer_id, replayed ? completed(entry, *replayed) : entry);
  }
  for (const OngoingTxn& txn : open) {
    const std::optional<ProducerEntry> entry = state_.find(txn.producer_id);
    if (entry && entry->txn_first_offset == txn.first_offset) state_.txns().start(txn);
  }
}

void Replay::restart_transaction(ProducerId producer_id, Offset first_offset) {
  open_without_records_.erase(producer_id);
  std::optional<ProducerEntry> entry = state_.find(producer_id);
  if (!entry || entry->txn_first_offset == first_offset) return;
  entry->txn_first_offset = first_offset;
  merge({{producer_id, *entry}});
}

/// As in Kafka, such a batch does not end a transaction that has records, because it no longer says
/// whether they are committed. The marker may also have fenced the producer.
void Replay::end_at_empty_marker(const BatchHeader& header) {
  if (!open_without_records_.contains(header.producer_id)) return;
  std::optional<ProducerEntry> entry = state_.find(header.producer_id);
  if (!entry || !entry->has_open_txn()) return;
  restart_transaction(header.producer_id, kNoOffset);
  if (header.producer_epoch <= entry->epoch) return;
  state_.restore(header.producer_id,
                 {header.producer_epoch, entry->coordinator_epoch, entry->last_timestamp});
}

/// A snapshot can move the transaction's first offset to a batch between the two that are recorded.
Offset Replay::LiveBatches::first_from(Offset txn_first_offset) const {
  return last < txn_first_offset ? kNoOffset : std::max(first, txn_first_offset);
}

Offset Replay::first_live_batch(const OngoingTxn& txn) const {
  const auto live = live_.find(txn.producer_id);
  if (live == live_.end()) return kNoOffset;
  return live->second.first_from(std::max(txn.first_offset, live_base_));
}

void Replay::note_live(const BatchHeader& header) {
  if (!header.is_transactional() || header.base_offset < live_base_) return;
  const KnownProducer* const producer = state_.producers().find(header.producer_id);
  if (producer == nullptr || !producer->has_open_txn()) {
    live_.erase(header.producer_id);
  } else if (!header.is_control()) {
    LiveBatches& live = live_[header.producer_id];
    // After `forget`, this batch seems to begin a transaction that a later snapshot may extend.
    const Offset txn_first = producer->txn_first_offset();
    const bool may_continue = live.last >= txn_first || header.base_offset == txn_first;
    if (live.first == kNoOffset || !may_continue) live.first = header.base_offset;
    live.last = header.base_offset;
  }
}

/// If the producer has expired too, its absence from the next snapshot is the only sign of the end.
void Replay::end_vanished_transactions(const ProducerList& saved) {
  std::unordered_set<ProducerId> vanished = std::exchange(open_without_records_, {});
  for (const auto& [producer_id, entry] : saved) {
    const bool had_no_records = vanished.erase(producer_id) > 0;
    if (!entry.has_open_txn()) continue;
    const std::optional<ProducerEntry> replayed = state_.find(producer_id);
    if (had_no_records || !replayed || !replayed->has_open_txn())
      open_without_records_.insert(producer_id);
  }
  // Kafka writes empty snapshots after it has lost its own, so the absence alone proves nothing.
  if (options_.skips_segments) return;
  for (const ProducerId producer_id : vanished)
    restart_transaction(producer_id, kNoOffset);
}

void Replay::adopt(const ProducerList& saved, Offset offset, bool complete) {
  if (complete) {
    open_without_records_.clear();
  } else {
    end_vanished_transactions(saved);
  }
  const auto replace_all = [this](const auto& producers) {
    state_.clear();
    for (const auto& [producer_id, entry] : producers) {
      state_.restore(producer_id, entry);
    }
  };
  if (complete) {
    replace_all(saved);
  } else if (options_.now_ms <= 0) {
    merge(saved);
  } else {
    // A saved entry wins: after a gap, replay may show a transaction as open that has ended.
    std::unordered_map<ProducerId, ProducerEntry> combined;
    for (const auto& [producer_id, entry] : saved) {
      const std::optional<ProducerEntry> replayed = state_.find(producer_id);
      combined.emplace(producer_id, replayed ? completed(entry, *replayed) : entry);
    }
    // The snapshot's writer has judged the time of the last append, which is unknown here.
    const ExpiryRule rule(options_.now_ms, options_.producers);
    for (const auto& [producer_id, entry] : state_.producers()) {
      if (!rule.has_expired(entry.has_open_txn(), entry.last_timestamp, kNoTimestamp))
        combined.emplace(producer_id, entry);
    }
    replace_all(combined);
  }
  state_.set_map_end(offset);
}

void Replay::add(const ScannedBatch& batch, std::vector<AbortedTxn>& aborted) {
  if (!batch.header.has_producer()) {
    state_.set_map_end(batch.header.next_offset());
    return;
  }
  if (batch.header.record_count > 0 && !open_without_records_.empty())
    open_without_records_.erase(batch.header.producer_id);
  if (batch.header.record_count == 0 && batch.header.is_control())
    end_at_empty_marker(batch.header);
  ProducerInput input{batch.header, std::nullopt};
  if (batch.header.is_control()) {
    const Result<std::optional<EndTxnMarker>> marker = marker_of(batch);
    if (marker.ok()) {
      input.marker = *marker;
    } else if (!marker.ok()) {
      note("offset " + std::to_string(batch.header.base_offset) +
           ": control record cannot be read and has no effect: " + marker.error().message);
    }
  }
  const ProducerState::Applied applied = state_.replay(input);
  note_live(batch.header);
  for (const ProducerState::Applied::Aborted& entry : applied.aborted) {
    aborted.push_back({entry.txn.producer_id, entry.txn.first_offset, entry.txn.last_offset,
                       entry.last_stable_offset});
  }
  for (const std::string& text : applied.notes)
    note(text);
  if (!applied.aborted.empty() || input.marker) {
    state_.txns().on_high_watermark(options_.high_watermark);
  }
}

void Replay::note(std::string text) {
  if (notes_.size() < kNotesMax) notes_.push_back(std::move(text));
}

}  // namespace oncelog
