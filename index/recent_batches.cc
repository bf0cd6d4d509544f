// Only a batch that is out of sequence is looked up, so a plain array is enough.
#include "index/recent_batches.h"

#include <algorithm>
#include <iterator>
#include <unordered_map>

#include "index/producer_table.h"
#include "storage/base/assert.h"

namespace oncelog {

void RecentBatches::add(const BatchHeader& header, ContentHash hash) {
  ONCELOG_ASSERT(hash != kNoContentHash && header.last_offset() >= end());
  if (batches_.size() >= prune_at_) prune();
  batches_.push_back(
      {header.producer_id, header.last_offset(), header.max_timestamp, hash, header.leader_epoch});
}

void RecentBatches::prune() {
  struct Seen {
    LeaderEpoch epoch = kNoLeaderEpoch;
    std::size_t epochs = 0;
    std::size_t batches_in_epoch = 0;
  };
  std::unordered_map<ProducerId, Seen> producers;
  // Counting starts below the newest batches, because a truncation may still remove those.
  const auto older = batches_.rbegin() + std::ptrdiff_t{kNewestKept};
  const auto limit =
      batches_.rbegin() + static_cast<std::ptrdiff_t>(std::min(kKeptMax, batches_.size()));
  auto kept = older;
  for (auto batch = older; batch != batches_.rend() && kept != limit; ++batch) {
    Seen& seen = producers[batch->producer_id];
    if (seen.epochs == 0 || seen.epoch != batch->leader_epoch)
      seen = {batch->leader_epoch, seen.epochs + 1, 0};
    ++seen.batches_in_epoch;
    if (seen.epochs <= kEpochsKept && seen.batches_in_epoch <= kProducerBatchesMax)
      *kept++ = *batch;
  }
  batches_.erase(batches_.begin(), kept.base());
  prune_at_ = batches_.size() + batches_.size() / 4;
  if (batches_.capacity() > 2 * prune_at_) batches_.shrink_to_fit();
  batches_.reserve(prune_at_);
}

std::optional<RecentBatch> RecentBatches::find(ProducerId producer_id, ContentHash hash) const {
  if (hash == kNoContentHash) return std::nullopt;
  const auto found = std::find_if(batches_.rbegin(), batches_.rend(), [=](const RecentBatch& it) {
    return it.hash == hash && it.producer_id == producer_id;
  });
  return found == batches_.rend() ? std::nullopt : std::optional(*found);
}

std::vector<RecentBatch> RecentBatches::unhashed(Offset first, Offset end) const {
  const auto from = [this](Offset offset) {
    return std::ranges::lower_bound(batches_, offset, {}, &RecentBatch::last_offset);
  };
  std::vector<RecentBatch> found;
  std::ranges::copy_if(from(first), from(std::max(first, end)), std::back_inserter(found),
                       may_be_placeholder, &RecentBatch::hash);
  return found;
}

void RecentBatches::replace_placeholder(const RecentBatch& batch, ContentHash hash) {
  ONCELOG_ASSERT(hash != kNoContentHash);
  const auto kept =
      std::ranges::lower_bound(batches_, batch.last_offset, {}, &RecentBatch::last_offset);
  if (kept != batches_.end() && *kept == batch) kept->hash = hash;
}

void RecentBatches::truncate(Offset end) {
  batches_.erase(std::ranges::lower_bound(batches_, end, {}, &RecentBatch::last_offset),
                 batches_.end());
}

void RecentBatches::remove_unknown(const ProducerTable& producers) {
  const auto is_unknown = [&producers](const RecentBatch& batch) {
    return producers.find(batch.producer_id) == nullptr;
  };
  if (std::erase_if(batches_, is_unknown) == 0) return;
  batches_.shrink_to_fit();
  prune_at_ = kNewestKept;
}

}  // namespace oncelog
