// A compact copy of a producer table. A shard takes it in one pass, and leaves the sorting and
// encoding to another thread.
// THREADS  immutable.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "index/producer_entry.h"
#include "index/producer_table.h"
#include "storage/io/huge_pages.h"

namespace oncelog {

class ProducerCopy {
 public:
  explicit ProducerCopy(const ProducerTable& table);

  std::size_t size() const { return producers_.size(); }
  /// Visits the producers in the order of their ids.
  void for_each_sorted(const std::function<void(ProducerId, const ProducerEntry&)>& visit) const;

 private:
  struct Fields {
    ProducerId id = kNoProducerId;
    Offset txn_first_offset = kNoOffset;
    TimestampMs last_timestamp = kNoTimestamp;
    TimestampMs last_append_ms = kNoTimestamp;
    Offset uncached_start = kNoOffset;
    CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
    ProducerEpoch epoch = kNoProducerEpoch;
    std::uint8_t batch_count = 0;
  };
  std::vector<Fields, HugePageAllocator<Fields>> producers_;
  std::vector<ProducerBatch, HugePageAllocator<ProducerBatch>> batches_;  // in the same order
};

}  // namespace oncelog
