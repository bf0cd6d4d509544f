// The open batches of a producer.
#include "txn/client/record_accumulator.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"
#include "txn/client/producer_session.h"

namespace oncelog {

std::size_t encoded_bytes_max(const RecordInput& record) {
  constexpr std::size_t kRecordOverheadBytes = 32;
  constexpr std::size_t kHeaderOverheadBytes = 10;
  const auto size = [](const auto& text) { return text ? text->size() : 0; };
  std::size_t bytes = kRecordOverheadBytes + size(record.key) + size(record.value);
  for (const RecordHeaderInput& header : record.headers)
    bytes += kHeaderOverheadBytes + header.key.size() + size(header.value);
  return bytes;
}

RecordAccumulator::Partition& RecordAccumulator::partition_of(const TopicPartition& name,
                                                              const ProducerIdentity& identity) {
  const auto [found, is_new] = partitions_.try_emplace(name);
  if (is_new) {
    found->second.name = name;
    found->second.identity = identity;
  }
  return found->second;
}

bool RecordAccumulator::has_room(const Partition& partition, const RecordInput& record) const {
  return !partition.open_batch ||
         partition.open_batch->size_bytes() + encoded_bytes_max(record) <= options_.batch_bytes;
}

bool RecordAccumulator::is_full(const Partition& partition) const {
  return partition.open_batch && partition.open_batch->size_bytes() >= options_.batch_bytes;
}

bool RecordAccumulator::may_fill(const Partition& partition, const RecordInput& record) const {
  const std::size_t bytes =
      partition.open_batch ? partition.open_batch->size_bytes() : kBatchHeaderBytes;
  return bytes + encoded_bytes_max(record) >= options_.batch_bytes;
}

void RecordAccumulator::add(Partition& partition, const RecordInput& record, DeliveryCallback done,
                            Clock& clock) {
  const bool was_full = is_full(partition);
  if (!partition.open_batch) {
    partition.open_batch.emplace(
        RecordBatchOptions{.producer = partition.identity,
                           .base_sequence = partition.next_sequence,
                           .transactional = !options_.transactional_id.empty(),
                           .codec = options_.codec});
    partition.batch_started_ns = clock.monotonic_ns();
    open_.push_back(&partition);
  }
  RecordInput stamped = record;
  TimestampSources& sources = partition.timestamps;
  if (record.timestamp_ms == kNoTimestamp) {
    stamped.timestamp_ms = clock.wall_ms();
    sources.has_producers = true;
  } else {
    sources.callers_min = std::min(sources.callers_min, record.timestamp_ms);
    sources.callers_max = std::max(sources.callers_max, record.timestamp_ms);
  }
  partition.open_batch->add(stamped);
  partition.callbacks.push_back(std::move(done));
  ++record_count_;
  if (!was_full && is_full(partition)) ++full_batches_;
}

std::size_t RecordAccumulator::open_bytes() const {
  std::size_t bytes = 0;
  for (const Partition* const partition : open_)
    bytes += partition->open_batch->size_bytes();
  return bytes;
}

bool RecordAccumulator::has_callbacks() const {
  return std::ranges::any_of(open_, [](const Partition* partition) {
    return std::ranges::any_of(partition->callbacks,
                               [](const DeliveryCallback& done) { return done != nullptr; });
  });
}

std::vector<RecordAccumulator::Partition*> RecordAccumulator::due(std::int64_t now_ns) const {
  const std::int64_t lingered_ns = now_ns - saturated_ns(options_.linger_ms);
  std::vector<Partition*> due;
  for (Partition* const partition : open_) {
    const bool has_lingered = partition->batch_started_ns <= lingered_ns;
    if (!has_lingered && full_batches_ == 0) break;  // the others are younger
    if (has_lingered || is_full(*partition)) due.push_back(partition);
  }
  return due;
}

std::vector<PendingBatch> RecordAccumulator::close(const std::vector<Partition*>& partitions) {
  std::vector<PendingBatch> batches;
  batches.reserve(partitions.size());
  for (Partition* const partition : partitions) {
    ONCELOG_ASSERT(partition->open_batch.has_value());
    if (is_full(*partition)) --full_batches_;
    record_count_ -= partition->callbacks.size();
    const Sequence base = partition->next_sequence;
    partition->next_sequence =
        increment_sequence(base, static_cast<std::int32_t>(partition->callbacks.size()));
    batches.push_back({partition->name, partition->identity,
                       std::move(*partition->open_batch).finish(), base, partition->next_sequence,
                       std::exchange(partition->callbacks, {}),
                       std::exchange(partition->timestamps, {})});
    partition->open_batch.reset();
  }
  std::erase_if(open_, [](const Partition* partition) { return !partition->open_batch; });
  return batches;
}

void RecordAccumulator::drop_identity(const TopicPartition& name) {
  Partition& partition = partitions_.at(name);
  partition.identity = {};
  partition.next_sequence = 0;
}

void RecordAccumulator::forget(const std::function<bool(const TopicPartition&)>& is_deleted) {
  constexpr std::size_t kPartitionsMin = 16;
  std::erase_if(partitions_, [&](const auto& entry) {
    return !entry.second.open_batch && is_deleted(entry.first);
  });
  forget_at_ = std::max(kPartitionsMin, 2 * partitions_.size());
}

void RecordAccumulator::clear() {
  ONCELOG_ASSERT(open_.empty());
  partitions_.clear();
}

}  // namespace oncelog
