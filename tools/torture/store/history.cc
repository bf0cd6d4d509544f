// Answers queries by scanning all batches.
#include "tools/torture/store/history.h"

#include <algorithm>
#include <map>
#include <utility>

namespace oncelog::torture::store_level {

BatchPtr make_batch(std::span<const std::byte> bytes, Offset offset, LeaderEpoch epoch,
                    bool commits) {
  const RecordBatchView view = RecordBatchView::parse(bytes).value();
  auto batch = std::make_shared<Batch>(Batch{view.header(), {bytes.begin(), bytes.end()}});
  batch->header.base_offset = offset;
  batch->header.leader_epoch = epoch;
  batch->commits = commits;
  const Records records = read_records(view).value();
  for (const RecordView& record : records.records)
    batch->timestamps.push_back(record.timestamp);
  return batch;
}

/// A log can restart inside a deleted batch, so a batch counts only with its last record.
Batches History::from(Offset offset) const {
  Batches batches;
  for (const ModelRecord& record : records_) {
    if (record.offset >= offset && record.batch &&
        record.offset == record.batch->header.last_offset())
      batches.push_back(record.batch);
  }
  return batches;
}

Offset History::batch_start(Offset offset) const {
  const Batches rest = from(offset);
  return rest.empty() ? offset : std::min(offset, rest.front()->header.base_offset);
}

Offset History::common_end(const History& other) const {
  const auto own =
      std::ranges::mismatch(records_, other.records_, {}, &ModelRecord::id, &ModelRecord::id).in1;
  return own == records_.end() ? end() : batch_start(own->offset);
}

const Batch* History::last_of(ProducerId producer) const {
  for (std::size_t i = records_.size(); i-- > 0;) {
    const Batch* const batch = records_[i].batch.get();
    if (batch != nullptr && batch->header.producer_id == producer &&
        batch->header.last_offset() == records_[i].offset)
      return batch;
  }
  return nullptr;
}

Offset History::deletable_end() const {
  for (const ModelRecord& record : records_) {
    if (!record.removable && record.offset != kNoOffset) return record.offset;
  }
  return kUnlimited;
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

}  // namespace oncelog::torture::store_level
