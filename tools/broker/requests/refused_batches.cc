// Remembers the first refused sequence of each producer and partition, for as long as a log would.
#include "tools/broker/requests/refused_batches.h"

#include <functional>
#include <string>

namespace oncelog::tools::broker {

RefusedBatches::Key RefusedBatches::key_of(const TopicPartition& name, const BatchHeader& batch) {
  return {std::hash<std::string>()(name.topic), name.partition, batch.producer_id,
          batch.producer_epoch};
}

bool RefusedBatches::add(const TopicPartition& name, Log* log, const BatchHeader& batch,
                         std::int64_t now_ms) {
  constexpr std::int64_t kLifetimeMs = 120'000;
  if (!batch.has_producer()) return true;
  if (log != nullptr) {
    log->note_refusal({batch.producer_id, batch.producer_epoch}, batch.base_sequence);
    return true;
  }
  Entry& entry = entries_[key_of(name, batch)];
  if (entry.end_ms <= now_ms || entry.sequence == batch.base_sequence)
    entry = {batch.base_sequence, now_ms + kLifetimeMs};
  if (entries_.size() <= kCountMax) return true;
  std::erase_if(entries_, [now_ms](const auto& one) { return one.second.end_ms <= now_ms; });
  if (entries_.size() <= kCountMax / 2) return true;
  entries_.clear();
  return false;
}

void RefusedBatches::pass_on(Log& log, const BatchHeader& batch, std::int64_t now_ms) {
  if (entries_.empty()) return;
  const auto found = entries_.extract(key_of(log.name(), batch));
  if (found && now_ms < found.mapped().end_ms)
    log.note_refusal({batch.producer_id, batch.producer_epoch}, found.mapped().sequence);
}

}  // namespace oncelog::tools::broker
