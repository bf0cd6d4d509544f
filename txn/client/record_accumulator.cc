// The open batches of a producer.
#include "txn/client/record_accumulator.h"

#include <algorithm>
#include <string>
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

RecordAccumulator::Partition& RecordAccumulator::partition_of(std::string_view topic,
                                                              std::int32_t index,
                                                              const ProducerIdentity& identity) {
  const auto found = partitions_.find(NameView{topic, index});
  if (found != partitions_.end()) return *found->second;
  auto added = std::make_unique<Partition>();
  added->name = {std::string(topic), index};
  added->identity = identity;
  const NameView name{added->name.topic, index};
  return *partitions_.emplace(name, std::move(added)).first->second;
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

const RecordInput& RecordAccumulator::with_timestamp(const RecordInput& record,
                                                     TimestampSources& sources, Clock& clock) {
  if (record.timestamp_ms != kNoTimestamp) {
    sources.callers_min = std::min(sources.callers_min, record.timestamp_ms);
    sources.callers_max = std::max(sources.callers_max, record.timestamp_ms);
    return record;  // NOLINT(bugprone-return-const-ref-from-parameter): `add` passes no temporary
  }
  sources.has_producers = true;
  stamped_ = record;
  stamped_.timestamp_ms = clock.wall_ms();
  return stamped_;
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
  RecordBatchBuilder& batch = *partition.open_batch;
  batch.add(with_timestamp(record, partition.timestamps, clock));
  if (done) {
    partition.callbacks.resize(static_cast<std::size_t>(batch.record_count()));
    partition.callbacks.back() = std::move(done);
  }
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
  return std::ranges::any_of(
      open_, [](const Partition* partition) { return !partition->callbacks.empty(); });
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
    const std::int32_t records = partition->open_batch->record_count();
    record_count_ -= static_cast<std::size_t>(records);
    const Sequence base = partition->next_sequence;
    partition->next_sequence = increment_sequence(base, records);
    batches.push_back({partition->name, partition->identity,
                       std::move(*partition->open_batch).finish(), base, partition->next_sequence,
                       static_cast<std::size_t>(records), std::exchange(partition->callbacks, {}),
                       std::exchange(partition->timestamps, {})});
    partition->open_batch.reset();
  }
  std::erase_if(open_, [](const Partition* partition) { return !partition->open_batch; });
  return batches;
}

void RecordAccumulator::drop_identity(const TopicPartition& name) {
  Partition& partition = *partitions_.at({name.topic, name.partition});
  partition.identity = {};
  partition.next_sequence = 0;
}

void RecordAccumulator::forget(const std::function<bool(const TopicPartition&)>& is_deleted) {
  constexpr std::size_t kPartitionsMin = 16;
  std::erase_if(partitions_, [&](const auto& entry) {
    return !entry.second->open_batch && is_deleted(entry.second->name);
  });
  forget_at_ = std::max(kPartitionsMin, 2 * partitions_.size());
}

void RecordAccumulator::clear() {
  ONCELOG_ASSERT(open_.empty());
  partitions_.clear();
}

}  // namespace oncelog
