// No batch records an expiry. But a log accepts a step back in a client's sequence only after its
// producer has expired, so such a step among the removed batches shows that the kept ones belong to
// an earlier use of the id. The producer will send the removed batches again, and they must not
// count as retries of that use.
#include "recovery/analysis/removed_batches.h"

#include <optional>

namespace oncelog {

void RemovedBatches::add(const BatchHeader& header) {
  if (!header.has_producer()) return;
  const auto [entry, is_first] = removed_.try_emplace(header.producer_id);
  if (is_first && !find_producer(*known_, header.producer_id)) has_expired_producer_ = true;
  Removed& removed = entry->second;
  if (header.is_control()) {
    removed.has_marker = true;
    return;
  }
  const ProducerBatch batch{header.last_sequence(), header.last_offset(), header.last_offset_delta,
                            header.max_timestamp};
  if (removed.first.last_offset == kNoOffset) {
    removed.epoch = header.producer_epoch;
    removed.first = removed.last = batch;
  } else if (header.producer_epoch == removed.epoch &&
             batch.last_offset > removed.last.last_offset) {
    removed.restarts = removed.restarts || batch.restarts_after(removed.last);
    removed.last = batch;
  }
}

bool RemovedBatches::has_marker_of(ProducerId id) const {
  const auto removed = removed_.find(id);
  return removed != removed_.end() && removed->second.has_marker;
}

std::vector<ProducerId> RemovedBatches::possibly_reused(const ProducerState& kept) const {
  std::vector<ProducerId> ids;
  for (const auto& [id, known] : *known_) {
    const KnownProducer* const found = kept.producers().find(id);
    if (found == nullptr || found->has_open_txn() || !found->has_batches()) continue;
    const bool is_cache_complete = known.epoch == found->epoch && known.batch_count > 0 &&
                                   known.cached().front().last_offset <= found->last_offset();
    if (!is_cache_complete && may_have_expired_before(found->entry(), known, kept.options()))
      ids.push_back(id);
  }
  return ids;
}

bool RemovedBatches::restarts_after(ProducerId id, const ProducerEntry& kept) const {
  const auto found = removed_.find(id);
  if (found == removed_.end() || found->second.epoch != kept.epoch) return false;
  return found->second.restarts || found->second.first.restarts_after(kept.cached().back());
}

}  // namespace oncelog
