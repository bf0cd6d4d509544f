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
  lose_times(now_ms, true);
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

void ProducerModel::on_power_loss(const KeptFiles& files) {
  for (Batch& batch : batches_) {
    const std::optional<TimestampMs> kept_ms = files.time_of(batch.header.base_offset, batch.bytes);
    if (kept_ms && *kept_ms < batch.file_ms.value_or(batch.append_ms)) batch.file_ms = kept_ms;
  }
}

void ProducerModel::lose_times(TimestampMs now_ms, bool of_all) {
  for (auto& [id, producer] : producers_) {
    if (!of_all && producer.is_saved) continue;
    producer.active_ms_max = std::max(producer.active_ms_max, now_ms);
    producer.is_saved = false;
  }
}

void ProducerModel::lose_snapshots() {
  for (auto& [id, producer] : producers_)
    producer.may_be_lost = true;
}

void ProducerModel::on_clean_close() {
  for (auto& [id, producer] : producers_)
    producer.is_saved = true;
}

void ProducerModel::on_expiry_saved(const LogState& state) {
  for (auto& [id, producer] : producers_)
    producer.is_forgotten =
        std::ranges::count(state.producers, id, &ProducerInfo::producer_id) == 0;
}

void ProducerModel::lose_sidecar() {
  for (auto& [id, producer] : producers_)
    producer.is_forgotten = false;
}

const ProducerModel::Batch* ProducerModel::last_of(ProducerId id) const {
  const auto last = std::find_if(batches_.rbegin(), batches_.rend(), [id](const Batch& batch) {
    return batch.header.producer_id == id;
  });
  return last == batches_.rend() ? nullptr : &*last;
}

bool ProducerModel::is_active(ProducerId id, TimestampMs now_ms) const {
  const Batch* const last = last_of(id);
  return last != nullptr && !producers_.at(id).may_be_lost &&
         now_ms - last_active_ms(*last) < expiration_ms_;
}

bool ProducerModel::must_be_known(ProducerId id, TimestampMs now_ms) const {
  if (!is_active(id, now_ms)) return false;
  const Batch& last = *last_of(id);
  return !last.file_ms ||
         now_ms - std::max(last.header.max_timestamp, *last.file_ms) < expiration_ms_;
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

std::optional<Violation> ProducerModel::check_transaction(ProducerId id, const ProducerInfo* actual,
                                                          Offset log_start) {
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
    batch->is_settled = offset < std::max(log_start, compacted_end_);
    if (batch->is_settled) continue;
    return about_producer(Invariant::kLsoWrong, id,
                          "has no open transaction for its batch at " + std::to_string(offset));
  }
  return std::nullopt;
}

std::optional<Violation> ProducerModel::check(const LogState& state, TimestampMs now_ms,
                                              Expiry expiry, TimestampMs due_ms) {
  for (auto& [id, producer] : producers_) {
    const auto found = std::ranges::find(state.producers, id, &ProducerInfo::producer_id);
    const ProducerInfo* const actual = found == state.producers.end() ? nullptr : &*found;
    if (auto wrong = check_transaction(id, actual, state.log_start)) return wrong;
    if (must_be_known(id, now_ms)) {
      const BatchHeader& last = last_of(id)->header;
      if (actual == nullptr)
        return about_producer(Invariant::kSequenceTwice, id, "is forgotten before it has expired");
      if (actual->epoch != last.producer_epoch || actual->last_timestamp != last.max_timestamp)
        return about_producer(Invariant::kSnapshotDiffers, id, "differs from its last batch");
    } else if (actual == nullptr && is_active(id, now_ms) &&
               !std::exchange(producer.is_aged, true)) {
      ++aged_producers_;
    }
    // A truncation can remove a marker, and so reopen an expired producer's transaction.
    if (actual != nullptr && actual->txn_first_offset != kNoOffset) producer.is_forgotten = false;
    if (actual != nullptr && producer.is_forgotten) {
      return about_producer(Invariant::kAcknowledgedLost, id,
                            "has returned after its expiry, so its next record would be dropped");
    }
    const bool is_due = expiry == Expiry::kAll || (expiry == Expiry::kSaved && producer.is_saved);
    if (is_due && actual != nullptr && actual->txn_first_offset == kNoOffset &&
        due_ms - producer.active_ms_max >= expiration_ms_) {
      return about_producer(Invariant::kAcknowledgedLost, id,
                            "has expired but is still known, so its next record would be dropped");
    }
  }
  return std::nullopt;
}

}  // namespace oncelog::torture
