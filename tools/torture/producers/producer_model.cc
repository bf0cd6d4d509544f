// Compares a log's producers and open transactions with the acknowledged batches.
#include "tools/torture/producers/producer_model.h"

#include <algorithm>
#include <string>
#include <utility>

namespace oncelog::torture {
namespace {

Violation about_producer(Invariant invariant, ProducerId id, const std::string& what) {
  return {invariant, 0, "producer " + std::to_string(id) + ' ' + what};
}

TimestampMs last_active_ms(const ProducerModel::Batch& batch) {
  return std::max(batch.header.max_timestamp, batch.append_ms);
}

}  // namespace

void ProducerModel::append(Batch batch) {
  if (!batch.header.has_producer()) return;
  Producer& producer = producers_[batch.header.producer_id];
  producer = {std::max(producer.active_ms_max, last_active_ms(batch)), batch.header.producer_epoch};
  batches_.push_back(std::move(batch));
}

void ProducerModel::append_returned(ProducerId id, TimestampMs now_ms) {
  if (id != kNoProducerId)
    producers_[id].active_ms_max = std::max(producers_[id].active_ms_max, now_ms);
}

void ProducerModel::end_at(Offset end) {
  for (; !batches_.empty() && batches_.back().header.last_offset() >= end; batches_.pop_back())
    producers_[batches_.back().header.producer_id].may_be_lost = true;
  compacted_end_ = std::min(compacted_end_, end);
}

void ProducerModel::begin_truncation(TimestampMs now_ms) {
  lose_times(now_ms);
  for (auto& [id, producer] : producers_) {
    const Batch* const last = last_of(id);
    if (last == nullptr || last->header.base_offset < compacted_end_) producer.may_be_lost = true;
  }
}

void ProducerModel::clear() {
  batches_.clear();
  producers_.clear();
  compacted_end_ = 0;
}

void ProducerModel::lose_times(TimestampMs now_ms) {
  for (auto& [id, producer] : producers_)
    producer.is_saved = false;
  on_open(now_ms);
}

void ProducerModel::lose_snapshots() {
  for (auto& [id, producer] : producers_)
    producer.may_be_lost = true;
}

void ProducerModel::on_open(TimestampMs now_ms) {
  for (auto& [id, producer] : producers_) {
    if (!producer.is_saved) producer.active_ms_max = std::max(producer.active_ms_max, now_ms);
  }
}

void ProducerModel::on_times_saved() {
  for (auto& [id, producer] : producers_)
    producer.is_saved = true;
}

std::optional<TimestampMs> ProducerModel::newest_saved_ms() {
  std::optional<TimestampMs> newest;
  for (const auto& [id, producer] : producers_) {
    const Batch* const last = last_of(id);
    if (producer.is_saved && !producer.may_be_lost && last != nullptr &&
        open_transaction(id).empty())
      newest = std::max(newest.value_or(0), last->append_ms);
  }
  return newest;
}

const ProducerModel::Batch* ProducerModel::last_of(ProducerId id) const {
  const auto last = std::find_if(batches_.rbegin(), batches_.rend(), [id](const Batch& batch) {
    return batch.header.producer_id == id;
  });
  return last == batches_.rend() ? nullptr : &*last;
}

const ProducerModel::Batch* ProducerModel::find(Offset last_offset) const {
  const auto found = std::ranges::find_if(batches_, [last_offset](const Batch& batch) {
    return batch.header.last_offset() == last_offset && !batch.header.is_control();
  });
  return found == batches_.end() ? nullptr : &*found;
}

bool ProducerModel::may_be_removed(const Batch& batch) const {
  return batch.header.base_offset < std::max(log_start_, compacted_end_);
}

bool ProducerModel::must_be_known(ProducerId id, TimestampMs now_ms) const {
  const Batch* const last = last_of(id);
  return last != nullptr && now_ms - last_active_ms(*last) < expiration_ms_ &&
         !(producers_.at(id).may_be_lost && may_be_removed(*last));
}

const ProducerModel::Batch* ProducerModel::retriable(ProducerId id, TimestampMs now_ms) const {
  return must_be_known(id, now_ms) && !last_of(id)->header.is_control() ? last_of(id) : nullptr;
}

ProducerEpoch ProducerModel::epoch_of(ProducerId id) const {
  return producers_.contains(id) ? producers_.at(id).epoch : ProducerEpoch{0};
}

std::vector<ProducerModel::Batch*> ProducerModel::open_transaction(ProducerId id) {
  std::vector<Batch*> open;
  for (Batch& batch : batches_) {
    if (batch.header.producer_id != id || !batch.header.is_transactional()) continue;
    if (batch.header.is_control()) {
      open.clear();
    } else if (!batch.is_settled) {
      open.push_back(&batch);
    }
  }
  return open;
}

std::optional<Violation> ProducerModel::check_transaction(ProducerId id,
                                                          const ProducerInfo* actual) {
  const Offset first = actual == nullptr ? kNoOffset : actual->txn_first_offset;
  const std::vector<Batch*> open = open_transaction(id);
  if (first != kNoOffset && (open.empty() || first < open.front()->header.base_offset)) {
    return about_producer(Invariant::kLsoWrong, id,
                          "has reopened its ended transaction at offset " + std::to_string(first));
  }
  for (Batch* const batch : open) {
    const Offset offset = batch->header.base_offset;
    if (first != kNoOffset && first <= offset) break;
    // A truncation has removed the marker, but no record of the transaction may be left.
    batch->is_settled = may_be_removed(*batch);
    if (batch->is_settled) continue;
    return about_producer(Invariant::kLsoWrong, id,
                          "has no open transaction for its batch at " + std::to_string(offset));
  }
  return std::nullopt;
}

std::optional<Violation> ProducerModel::check(const LogState& state, const Expiry& expiry) {
  log_start_ = state.log_start;
  for (auto& [id, producer] : producers_) {
    const auto found = std::ranges::find(state.producers, id, &ProducerInfo::producer_id);
    const ProducerInfo* const actual = found == state.producers.end() ? nullptr : &*found;
    if (auto wrong = check_transaction(id, actual)) return wrong;
    if (must_be_known(id, expiry.latest_ms)) {
      const BatchHeader& last = last_of(id)->header;
      if (actual == nullptr)
        return about_producer(Invariant::kSequenceTwice, id, "is forgotten before it has expired");
      if (actual->epoch != last.producer_epoch || actual->last_timestamp != last.max_timestamp)
        return about_producer(Invariant::kSnapshotDiffers, id, "differs from its last batch");
      producer.may_be_lost = false;
    }
    if (expiry.due_ms && actual != nullptr && actual->txn_first_offset == kNoOffset &&
        *expiry.due_ms - producer.active_ms_max >= expiration_ms_)
      return about_producer(Invariant::kSnapshotDiffers, id, "has expired but is still known");
  }
  return std::nullopt;
}

std::optional<Violation> ProducerModel::check(const Reuse& reuse, bool is_duplicate) {
  const BatchHeader& original = reuse.original->header;
  const ProducerId id = original.producer_id;
  const std::string batch = "the batch at offset " + std::to_string(original.base_offset);
  if (!reuse.is_original_stored && !may_be_removed(*reuse.original))
    return about_producer(Invariant::kAcknowledgedLost, id, "has lost " + batch);
  if (reuse.is_original_stored && is_duplicate && !reuse.has_same_records)
    return about_producer(Invariant::kAcknowledgedLost, id, "has new records taken for " + batch);
  if (!is_duplicate && reuse.has_same_records &&
      (reuse.is_original_stored || must_be_known(id, reuse.end_ms)))
    return about_producer(Invariant::kSequenceTwice, id, "cannot retry " + batch);
  if (!reuse.is_original_stored && is_duplicate && open_transaction(id).empty() &&
      reuse.begin_ms - producers_.at(id).active_ms_max >= expiration_ms_) {
    return about_producer(Invariant::kAcknowledgedLost, id,
                          "has expired, but has records taken for " + batch + ", which is gone");
  }
  return std::nullopt;
}

}  // namespace oncelog::torture
