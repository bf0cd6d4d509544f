// Answers queries by scanning all batches.
#include "tools/torture/tiered/history.h"

#include <algorithm>
#include <map>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog::torture::tiered {

BatchPtr make_batch(std::span<const std::byte> bytes, Offset offset, LeaderEpoch epoch) {
  const RecordBatchView view = RecordBatchView::parse(bytes).value();
  auto batch = std::make_shared<Batch>(Batch{view.header(), {bytes.begin(), bytes.end()}});
  batch->header.base_offset = offset;
  batch->header.leader_epoch = epoch;
  const Records records = read_records(view).value();
  for (const RecordView& record : records.records)
    batch->timestamps.push_back(record.timestamp);
  return batch;
}

void History::push(BatchPtr batch) {
  ONCELOG_ASSERT(batch->header.base_offset == end());
  batches_.push_back(std::move(batch));
}

void History::truncate(Offset offset) {
  if (offset >= end()) return;
  const BatchPtr first = from(offset).front();
  batches_.resize(batches_.size() - from(offset).size());
  if (end() == offset) return;
  const BatchHeader header{.base_offset = end(),
                           .last_offset_delta = static_cast<std::int32_t>(offset - end() - 1)};
  push(std::make_shared<Batch>(Batch{.header = header, .deletable_end = first->deletable_end}));
}

std::span<const BatchPtr> History::from(Offset offset) const {
  const auto is_before = [offset](const BatchPtr& batch) {
    return batch->header.last_offset() < offset;
  };
  return {std::partition_point(batches_.begin(), batches_.end(), is_before), batches_.end()};
}

Offset History::batch_start(Offset offset) const {
  const std::span<const BatchPtr> rest = from(offset);
  return rest.empty() ? end() : rest.front()->header.base_offset;
}

Offset History::common_end(const History& other) const {
  const auto own = std::ranges::mismatch(batches_, other.batches_).in1;
  return own == batches_.end() ? end() : (*own)->header.base_offset;
}

const Batch* History::last_of(ProducerId producer) const {
  for (std::size_t i = batches_.size(); i-- > 0;) {
    if (batches_[i]->header.producer_id == producer) return batches_[i].get();
  }
  return nullptr;
}

Offset History::last_stable(Offset start, Offset high_watermark) const {
  std::map<ProducerId, Offset> undecided;
  for (const BatchPtr& batch : from(start)) {
    const BatchHeader& header = batch->header;
    if (header.base_offset >= high_watermark) break;
    if (header.is_control()) {
      undecided.erase(header.producer_id);
    } else if (header.is_transactional()) {
      undecided.try_emplace(header.producer_id, header.base_offset);
    }
  }
  Offset stable = high_watermark;
  for (const auto& [producer, first_offset] : undecided)
    stable = std::min(stable, first_offset);
  return stable;
}

TimestampOffset History::find_timestamp(TimestampMs timestamp, Offset start) const {
  for (const BatchPtr& batch : from(start)) {
    Offset offset = batch->header.base_offset;
    for (const TimestampMs time : batch->timestamps) {
      if (offset >= start && time >= timestamp) return {offset, time, batch->header.leader_epoch};
      ++offset;
    }
  }
  return {};
}

TimestampMs History::largest_timestamp(Offset start) const {
  TimestampMs largest = kNoTimestamp;
  for (const BatchPtr& batch : from(start))
    largest = std::max(largest, batch->header.max_timestamp);
  return largest;
}

void History::allow_deletion(Offset offset) {
  for (const BatchPtr& batch : batches_)
    batch->deletable_end = std::max(batch->deletable_end, offset);
}

void History::allow_retention(const LogOptions& options, TimestampMs now_ms) {
  std::int64_t later_bytes = 0;
  for (std::size_t i = batches_.size(); i-- > 0;) {
    Batch& batch = *batches_[i];
    // A timestamp in the future does not delay expiry.
    const TimestampMs age_ms = now_ms - std::min(batch.header.max_timestamp, batch.appended_ms);
    if ((options.retention_ms >= 0 && age_ms > options.retention_ms) ||
        (options.retention_bytes >= 0 && later_bytes >= options.retention_bytes))
      batch.deletable_end = std::max(batch.deletable_end, batch.header.next_offset());
    later_bytes += std::ssize(batch.bytes);
  }
}

Offset History::deletable_end() const {
  for (const BatchPtr& batch : batches_) {
    if (batch->deletable_end < batch->header.next_offset())
      return std::max(batch->deletable_end, batch->header.base_offset);
  }
  return end();
}

}  // namespace oncelog::torture::tiered
