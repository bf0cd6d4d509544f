// Copies a producer table, and sorts the copy.
#include "index/producer_copy.h"

#include <algorithm>

namespace oncelog {

ProducerCopy::ProducerCopy(const ProducerTable& table) {
  producers_.reserve(table.size());
  batches_.reserve(table.size() * kProducerBatchesMax);  // unused pages are never touched
  const auto add = [this](const KnownProducer& producer) {
    const std::size_t first = batches_.size();
    producer.for_each_batch([this](const ProducerBatch& batch) { batches_.push_back(batch); });
    producers_.push_back({producer.id, producer.txn_first_offset(), producer.last_timestamp,
                          producer.last_append_ms(), producer.uncached_start(),
                          producer.coordinator_epoch, producer.epoch,
                          static_cast<std::uint8_t>(batches_.size() - first)});
  };
  for (std::size_t bucket = 0; bucket < table.bucket_count(); ++bucket)
    table.visit_sample(bucket, add);
}

void ProducerCopy::for_each_sorted(
    const std::function<void(ProducerId, const ProducerEntry&)>& visit) const {
  struct Key {
    ProducerId id = kNoProducerId;
    const Fields* fields = nullptr;
    std::size_t first_batch = 0;
  };
  std::vector<Key> keys;
  keys.reserve(size());
  std::size_t next_batch = 0;
  for (const Fields& fields : producers_) {
    keys.push_back({fields.id, &fields, next_batch});
    next_batch += fields.batch_count;
  }
  std::sort(keys.begin(), keys.end(), [](const Key& a, const Key& b) { return a.id < b.id; });
  for (const Key& key : keys) {
    const Fields& fields = *key.fields;
    ProducerEntry entry{fields.epoch, fields.coordinator_epoch, fields.last_timestamp,
                        fields.txn_first_offset};
    entry.last_append_ms = fields.last_append_ms;
    entry.uncached_start = fields.uncached_start;
    for (std::size_t i = 0; i < fields.batch_count; ++i)
      entry.add(batches_[key.first_batch + i]);
    visit(key.id, entry);
  }
}

}  // namespace oncelog
