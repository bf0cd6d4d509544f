// Applies appends to producer state, expires and evicts producers, and issues verification guards.
#include "index/producer_state.h"

#include <algorithm>
#include <atomic>
#include <unordered_set>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"

namespace oncelog {
namespace {

VerificationGuard next_guard() {
  static std::atomic<VerificationGuard> last{kNoGuard};
  return last.fetch_add(1, std::memory_order_relaxed) + 1;
}

/// Whether `rebuilt` describes a use of the id that had expired before `known` began. A step back
/// in the sequence is no proof by itself, because a coordinator's batches all start at sequence 0.
bool is_earlier_use(const ProducerEntry& rebuilt, const ProducerEntry& known,
                    const ProducerStateOptions& options) {
  if (known.epoch != rebuilt.epoch || rebuilt.batch_count == 0) return false;
  const TimestampMs known_ms =
      std::max({known.last_timestamp, known.last_append_ms, TimestampMs{0}});
  if (!ExpiryRule(known_ms, options).is_old(rebuilt.last_timestamp)) return false;
  const ProducerBatch* previous = &rebuilt.cached().back();
  const ProducerBatch start{.last_sequence = 0, .last_offset = known.uncached_start};
  if (start.last_offset > previous->last_offset && start.restarts_after(*previous)) return true;
  for (const ProducerBatch& batch : known.cached()) {
    if (batch.last_offset <= previous->last_offset) continue;
    if (batch.restarts_after(*std::exchange(previous, &batch))) return true;
  }
  return false;
}

bool has_expired(const KnownProducer& producer, const ExpiryRule& rule) {
  return rule.has_expired(producer.has_open_txn(), producer.last_timestamp,
                          producer.last_append_ms());
}

}  // namespace

std::optional<ProducerEntry> ProducerState::find(ProducerId producer_id) const {
  const KnownProducer* const found = producers_.find(producer_id);
  return found == nullptr ? std::nullopt : std::optional(found->entry());
}

void ProducerState::consume_guards(std::span<const ProducerInput> batches) {
  if (verifications_.empty() && dropped_txns_.empty()) return;
  for (const ProducerInput& batch : batches) {
    const BatchHeader& header = batch.header;
    if (!header.has_producer() || !header.is_transactional()) continue;
    dropped_txns_.erase(header.producer_id);
    const auto pending = verifications_.find(header.producer_id);
    if (pending == verifications_.end()) continue;
    // In version 2, a marker has the epoch of the next transaction, and so does not end it. A new
    // coordinator repeats markers, which can arrive while that transaction is being verified.
    const bool is_for_previous = header.is_control() && pending->second.transaction_version >= 2 &&
                                 header.producer_epoch == pending->second.epoch;
    if (!is_for_previous) verifications_.erase(pending);
  }
}

void ProducerState::note_dropped_transactions(const ProducerState& before) {
  const auto is_open = [](const ProducerState& state, ProducerId id) {
    const KnownProducer* const producer = state.producers_.find(id);
    return producer != nullptr && producer->has_open_txn();
  };
  dropped_txns_ = before.dropped_txns_;
  for (const OngoingTxn& txn : before.txns().open()) {
    if (is_open(before, txn.producer_id) && !is_open(*this, txn.producer_id))
      dropped_txns_.insert(txn.producer_id);
  }
}

KnownProducer* ProducerState::find_continued(const BatchHeader& header) {
  if (header.is_control() || !verifications_.empty() || producers_.size() > options_.producers_max)
    return nullptr;
  KnownProducer* const stored = producers_.find(header.producer_id);
  const bool continues = stored != nullptr && stored->epoch == header.producer_epoch &&
                         stored->has_open_txn() == header.is_transactional() &&
                         in_sequence(stored->last_sequence(), header.base_sequence);
  return continues ? stored : nullptr;
}

void ProducerState::apply_continued(KnownProducer& producer, const BatchHeader& header,
                                    TimestampMs now_ms) {
  producer.add({header.last_sequence(), header.last_offset(), header.last_offset_delta,
                header.max_timestamp});
  producer.last_timestamp = header.max_timestamp;
  producer.set_activity(producer.txn_first_offset(), now_ms);
  map_end_ = header.next_offset();
}

ProducerState::Applied ProducerState::apply(const ProducerUpdate& update) {
  KnownProducer* last = nullptr;  // most updates have one producer, which is looked up once
  const auto entry_of = [&](ProducerId id) -> KnownProducer& {
    if (last == nullptr || last->id != id) last = &producers_.insert(id);
    return *last;
  };
  for (const ProducerUpdate::Working& working : update.producers) {
    KnownProducer& stored = entry_of(working.producer_id);
    stored.epoch = working.epoch;
    stored.coordinator_epoch = working.coordinator_epoch;
    stored.last_timestamp = working.last_timestamp;
    stored.set_activity(working.txn_first_offset, update.append_ms);
  }
  for (const ProducerUpdate::CacheChange& change : update.batches) {
    KnownProducer& stored = entry_of(change.producer_id);
    if (change.clears_cache()) stored.clear_batches();
    if (!change.clears_cache()) stored.add(change.batch);
  }
  for (const OngoingTxn& txn : update.started)
    txns_.start(txn);
  Applied applied;
  for (const CompletedTxn& txn : update.completed) {
    if (txn.aborted) applied.aborted.push_back({txn, txns_.stable_offset_at(txn)});
    txns_.complete(txn);
  }
  map_end_ = update.next_offset;
  enforce_producers_max(update);
  return applied;
}

Result<VerificationGuard> ProducerState::start_verification(ProducerId producer_id,
                                                            ProducerEpoch epoch, Sequence sequence,
                                                            int transaction_version,
                                                            TimestampMs now_ms) {
  if (producer_id < 0 || epoch < 0 || sequence < 0) {
    return make_error(ErrorCode::kInvalidArgument,
                      "verification needs a non-negative producer id, epoch and sequence; got " +
                          std::to_string(producer_id) + ", " + std::to_string(epoch) + ", " +
                          std::to_string(sequence));
  }
  const auto fenced = [producer_id, epoch](ProducerEpoch known) {
    return make_error(ErrorCode::kInvalidProducerEpoch,
                      "producer " + std::to_string(producer_id) + ": epoch " +
                          std::to_string(epoch) + " is older than " + std::to_string(known));
  };
  const KnownProducer* const stored = producers_.find(producer_id);
  if (stored != nullptr && epoch < stored->epoch) return fenced(stored->epoch);
  if (!options_.verification) return kNoGuard;
  if (stored != nullptr && stored->has_open_txn()) {
    if (epoch == stored->epoch) return kNoGuard;
    return make_error(ErrorCode::kConcurrentTransactions,
                      "producer " + std::to_string(producer_id) + ": its transaction of epoch " +
                          std::to_string(stored->epoch) + " is still open in this partition");
  }
  const auto pending = verifications_.find(producer_id);
  if (pending == verifications_.end()) {
    if (verifications_.size() >= options_.producers_max) {
      return make_error(ErrorCode::kBusy, "too many producers wait for verification");
    }
    const VerificationGuard guard = next_guard();
    verifications_[producer_id] = {now_ms, guard, sequence, epoch, transaction_version};
    return guard;
  }
  Verification& verification = pending->second;
  if (epoch < verification.epoch) return fenced(verification.epoch);
  if (epoch > verification.epoch) {
    verification.epoch = epoch;
    verification.lowest_sequence = sequence;
    verification.transaction_version = transaction_version;
  } else if (is_later_sequence(verification.lowest_sequence, sequence)) {
    verification.lowest_sequence = sequence;
  }
  return verification.guard;
}

std::size_t ProducerState::expire(TimestampMs now_ms, std::optional<std::size_t> bucket) {
  const ExpiryRule rule(now_ms, options_);
  std::erase_if(verifications_,
                [&rule](const auto& entry) { return rule.is_old(entry.second.created_ms); });
  const auto is_idle = [&](const KnownProducer& producer) { return has_expired(producer, rule); };
  const std::size_t expired =
      bucket ? producers_.erase_in_bucket(*bucket, is_idle) : producers_.erase_if(is_idle);
  recent_batches_.remove_unknown(producers_);
  return expired;
}

bool ProducerState::is_due_to_expire(ProducerId producer_id, TimestampMs now_ms) const {
  const KnownProducer* const producer = producers_.find(producer_id);
  return producer != nullptr && has_expired(*producer, ExpiryRule(now_ms, options_));
}

bool ProducerState::renew(Renewed which, TimestampMs now_ms) {
  bool has_renewed = false;
  producers_.change_each([&](KnownProducer& producer) {
    if (producer.has_open_txn()) return;  // its marker will set the time
    if (which == Renewed::kWithoutTime && producer.last_append_ms() != kNoTimestamp) return;
    producer.set_activity(kNoOffset, now_ms);
    has_renewed = true;
  });
  return has_renewed;
}

void ProducerState::inherit_expiry(const Lookup& find_known) {
  std::vector<ProducerId> expired;
  producers_.change_each([&](KnownProducer& producer) {
    if (producer.has_open_txn()) return;
    const std::optional<ProducerEntry> known = find_known(producer.id);
    // With the time of the later use, an earlier one would pass for active.
    if (!known || is_earlier_use(producer.entry(), *known, options_)) {
      expired.push_back(producer.id);
    } else if (known->last_append_ms != kNoTimestamp) {
      producer.set_activity(kNoOffset, known->last_append_ms);
    }
  });
  for (const ProducerId id : expired)
    producers_.erase(id);
  recent_batches_.remove_unknown(producers_);
}

/// Examines one bucket of the table per append. A bucket is an unbiased sample, so eviction costs
/// as little with five million producers as with a thousand.
void ProducerState::enforce_producers_max(const ProducerUpdate& update) {
  const std::size_t max = options_.producers_max;
  if (producers_.size() <= max || producers_.size() < evict_again_at_) return;
  std::unordered_set<ProducerId> in_this_append;
  for (const ProducerUpdate::Working& working : update.producers) {
    in_this_append.insert(working.producer_id);
  }
  std::vector<std::pair<TimestampMs, ProducerId>> idle;
  std::size_t sampled = 0;
  producers_.visit_sample(next_evict_bucket_++, [&](const KnownProducer& producer) {
    ++sampled;
    if (!producer.has_open_txn() && in_this_append.count(producer.id) == 0) {
      idle.emplace_back(std::max(producer.last_timestamp, producer.last_append_ms()), producer.id);
    }
  });
  // Evict up to a sixteenth at once, to amortize the scan over many new producers.
  const std::size_t excess = std::min(producers_.size() - (max - max / 16), sampled / 16 + 1);
  if (idle.size() > excess) {
    std::nth_element(idle.begin(), idle.begin() + static_cast<std::ptrdiff_t>(excess), idle.end());
    idle.resize(excess);
  }
  for (const auto& [timestamp, producer_id] : idle)
    producers_.erase(producer_id);
  evicted_count_ += idle.size();
  evict_again_at_ = idle.empty() ? producers_.size() + sampled / 16 + 1 : 0;
}

void ProducerState::restore(ProducerId producer_id, const ProducerEntry& entry) {
  producers_.insert(producer_id).set(entry);
  if (entry.has_open_txn())
    txns_.start({producer_id, entry.txn_first_offset, entry.last_timestamp});
}

void ProducerState::replace_batches(ProducerId producer_id, const ProducerEntry& entry) {
  ONCELOG_ASSERT(producers_.find(producer_id) != nullptr);
  producers_.insert(producer_id).set_batches(entry);
}

void ProducerState::clear() {
  producers_.clear();
  verifications_.clear();
  dropped_txns_.clear();
  txns_.clear();
  recent_batches_ = {};
  map_end_ = 0;
  evict_again_at_ = 0;
}

}  // namespace oncelog
