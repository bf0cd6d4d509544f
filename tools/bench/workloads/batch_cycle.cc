// Encodes the batches into one buffer.
#include "tools/bench/workloads/batch_cycle.h"

#include <ctime>
#include <mutex>
#include <utility>

#include "tools/bench/workloads/record_values.h"

namespace oncelog::tools::bench {

BatchCycle::BatchCycle(const BatchShape& shape) : shape_(shape) {
  RecordValues values(shape.record_bytes);
  const TimestampMs now = std::int64_t{std::time(nullptr)} * 1'000;
  // Headers count too, which bounds the memory for tiny values.
  for (std::size_t uncompressed = 0; uncompressed < kValueCycleBytes;) {
    RecordBatchBuilder builder({.codec = shape.codec});
    for (std::int64_t i = 0; i < shape.records; ++i)
      builder.add({.timestamp_ms = now, .value = values.next()});
    uncompressed += builder.size_bytes();
    const Buffer encoded = std::move(builder).finish();
    bytes_.insert(bytes_.end(), encoded.bytes().begin(), encoded.bytes().end());
    starts_.push_back(bytes_.size());
  }
}

std::shared_ptr<const BatchCycle> BatchCycle::shared(const BatchShape& shape) {
  static std::mutex mutex;
  static std::weak_ptr<const BatchCycle> newest;
  const std::lock_guard lock(mutex);
  std::shared_ptr<const BatchCycle> cycle = newest.lock();
  if (!cycle || cycle->shape_ != shape) {
    cycle = std::make_shared<const BatchCycle>(shape);
    newest = cycle;
  }
  return cycle;
}

std::size_t BatchCycle::start_of(std::size_t caller) const {
  return RecordValues::start_of(caller) * (starts_.size() - 1) / kValueCycleBytes;
}

std::span<const std::byte> BatchCycle::batch(std::size_t index) const {
  const std::size_t at = index % (starts_.size() - 1);
  return std::span(bytes_).subspan(starts_[at], starts_[at + 1] - starts_[at]);
}

}  // namespace oncelog::tools::bench
