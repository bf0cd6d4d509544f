// The hash table of producers.
#include "index/producer_table.h"

#include <algorithm>
#include <bit>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"

namespace oncelog {
namespace {

/// Ids are sequential, so mix them: every bit of the result depends on every bit of the id.
std::uint64_t hash_of(ProducerId id) {
  auto hash = static_cast<std::uint64_t>(id);
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9U;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebU;
  return hash ^ (hash >> 31);
}

/// The slot where a probe starts. It scales the upper half of the hash, so slot order follows hash
/// order for any number of slots. The lower half selects the bucket.
std::size_t home_of(std::uint64_t hash, std::size_t slots) {
  return static_cast<std::size_t>(((hash >> 32) * slots) >> 32);
}

std::size_t next_slot(std::size_t slot, std::size_t slots) {
  return slot + 1 == slots ? 0 : slot + 1;
}

}  // namespace

Sequence ProducerBatch::first_sequence() const {
  return last_sequence < 0 ? kNoSequence : decrement_sequence(last_sequence, offset_delta);
}

Sequence ProducerEntry::last_sequence() const {
  return batch_count == 0 ? kNoSequence : batches.at(batch_count - 1U).last_sequence;
}

void ProducerEntry::add(const ProducerBatch& batch) {
  if (batch_count == kProducerBatchesMax) {
    std::move(batches.begin() + 1, batches.end(), batches.begin());
    --batch_count;
  }
  batches.at(batch_count) = batch;
  ++batch_count;
}

bool operator==(const ProducerEntry& a, const ProducerEntry& b) {
  return a.epoch == b.epoch && a.coordinator_epoch == b.coordinator_epoch &&
         a.last_timestamp == b.last_timestamp && a.txn_first_offset == b.txn_first_offset &&
         std::ranges::equal(a.cached(), b.cached());
}

ProducerBatch KnownProducer::unpacked(const Batch& batch) {
  return {batch.last_sequence, batch.last_offset, batch.offset_delta, batch.timestamp};
}

bool ProducerBatch::restarts_after(const ProducerBatch& earlier) const {
  constexpr Sequence kHalfOfAllSequences = 1 << 30;
  return last_sequence >= 0 && earlier.last_sequence >= 0 &&
         decrement_sequence(earlier.last_sequence, first_sequence()) < kHalfOfAllSequences;
}

/// A replay or a follower does not see that the leader expired a producer, so its cache can have
/// batches from before and after the id started again. Only the later ones can be retried. The
/// search stops there, and the cache is left as it is: a coordinator's batches all have sequence 0,
/// and a replay cannot distinguish those from a client's.
std::optional<ProducerBatch> KnownProducer::find_batch(Sequence first, Sequence last) const {
  if (!has_batches()) return std::nullopt;
  ProducerBatch batch = unpacked(newest_);
  for (std::size_t left = batch_count_ - 1U;; --left) {
    if (batch.last_sequence == last && batch.first_sequence() == first) return batch;
    if (left == 0) return std::nullopt;
    const ProducerBatch earlier = unpacked(older(left - 1));
    if (batch.restarts_after(earlier)) return std::nullopt;
    batch = earlier;
  }
}

void KnownProducer::add(const ProducerBatch& batch) {
  if (has_batches()) {
    if (!older_) older_ = std::make_unique<OlderBatches>();
    if (batch_count_ == kProducerBatchesMax) {
      const Batch& evicted = older(0);
      if (evicted.last_sequence == evicted.offset_delta)
        older_->uncached_start = evicted.last_offset - evicted.offset_delta;
      oldest_ = static_cast<std::uint8_t>((oldest_ + 1U) % older_->ring.size());
      --batch_count_;
    }
    older(batch_count_ - 1U) = newest_;
  }
  newest_ = {batch.last_offset, batch.timestamp, batch.last_sequence, batch.offset_delta};
  ++batch_count_;
}

ProducerEntry KnownProducer::entry() const {
  ProducerEntry out;
  out.epoch = epoch;
  out.coordinator_epoch = coordinator_epoch;
  out.last_timestamp = last_timestamp;
  out.txn_first_offset = txn_first_offset();
  out.last_append_ms = last_append_ms();
  out.uncached_start = uncached_start();
  for_each_batch([&out](const ProducerBatch& batch) { out.add(batch); });
  return out;
}

void KnownProducer::set(const ProducerEntry& entry) {
  epoch = entry.epoch;
  coordinator_epoch = entry.coordinator_epoch;
  last_timestamp = entry.last_timestamp;
  set_activity(entry.txn_first_offset, entry.last_append_ms);
  set_batches(entry);
}

void KnownProducer::set_batches(const ProducerEntry& entry) {
  clear_batches();
  if (older_) older_->uncached_start = kNoOffset;
  for (const ProducerBatch& batch : entry.cached())
    add(batch);
}

/// Takes the hash modulo the bucket count rounded up to a power of two. If that bucket does not
/// exist yet, returns the bucket that it will be split from.
std::size_t ProducerTable::bucket_index(std::uint64_t hash) const {
  const std::size_t rounded_count = std::bit_ceil(buckets_.size());
  const std::size_t index = hash & (rounded_count - 1);
  return index < buckets_.size() ? index : index - rounded_count / 2;
}

/// The producer's slot, or the free slot where it would be inserted.
std::size_t ProducerTable::slot_of(const Bucket& bucket, ProducerId id, std::uint64_t hash) {
  std::size_t slot = home_of(hash, bucket.slots.size());
  while (bucket.slots[slot].id != id && bucket.slots[slot].id != kNoProducerId)
    slot = next_slot(slot, bucket.slots.size());
  return slot;
}

const KnownProducer* ProducerTable::find(ProducerId id) const {
  if (id < 0 || size_ == 0) return nullptr;
  const std::uint64_t hash = hash_of(id);
  const Bucket& bucket = buckets_[bucket_index(hash)];
  if (bucket.count == 0) return nullptr;
  const KnownProducer& found = bucket.slots[slot_of(bucket, id, hash)];
  return found.id == id ? &found : nullptr;
}

void ProducerTable::prefetch(ProducerId id) const {
  if (id < 0 || size_ == 0) return;
  const std::uint64_t hash = hash_of(id);
  const Slots& slots = buckets_[bucket_index(hash)].slots;
  if (slots.empty()) return;
  const std::size_t home = home_of(hash, slots.size());
  __builtin_prefetch(&slots[home]);
  __builtin_prefetch(&slots[next_slot(home, slots.size())]);  // a third of entries are displaced
}

/// Rehashes with room for `producers` plus half as many. Rounds large buckets up to full huge
/// pages.
void ProducerTable::resize(Bucket& bucket, std::size_t producers) {
  constexpr std::size_t kSlotsPerPage = kHugePageBytes / sizeof(KnownProducer);
  std::size_t count = producers == 0 ? 0 : producers + producers / 2 + 2;
  if (count > kSlotsPerPage) count = (count + kSlotsPerPage - 1) / kSlotsPerPage * kSlotsPerPage;
  Slots old(count);
  old.swap(bucket.slots);
  for (KnownProducer& producer : old) {
    if (producer.id == kNoProducerId) continue;
    bucket.slots[slot_of(bucket, producer.id, hash_of(producer.id))] = std::move(producer);
  }
}

void ProducerTable::add_bucket() {
  const std::size_t split = buckets_.size() - std::bit_floor(buckets_.size());
  buckets_.emplace_back();
  if (buckets_.size() == 1) return;
  Bucket old = std::exchange(buckets_[split], Bucket());
  for (Bucket* half : {&buckets_[split], &buckets_.back()})
    resize(*half, old.count / 2);
  for (KnownProducer& producer : old.slots) {
    if (producer.id == kNoProducerId) continue;
    --size_;
    insert(producer.id) = std::move(producer);
  }
}

KnownProducer& ProducerTable::insert(ProducerId id) {
  ONCELOG_ASSERT(id >= 0);
  const std::uint64_t hash = hash_of(id);
  if (!buckets_.empty()) {
    Bucket& bucket = buckets_[bucket_index(hash)];
    if (bucket.count > 0) {
      KnownProducer& found = bucket.slots[slot_of(bucket, id, hash)];
      if (found.id == id) return found;
    }
  }
  if (size_ >= buckets_.size() * kBucketProducers) add_bucket();
  Bucket& bucket = buckets_[bucket_index(hash)];
  if ((bucket.count + 1) * 5 > bucket.slots.size() * 4) resize(bucket, bucket.count + 1);
  KnownProducer& inserted = bucket.slots[slot_of(bucket, id, hash)];
  inserted.id = id;
  ++bucket.count;
  ++size_;
  return inserted;
}

void ProducerTable::erase(ProducerId id) {
  if (find(id) == nullptr) return;
  const std::uint64_t hash = hash_of(id);
  Bucket& bucket = buckets_[bucket_index(hash)];
  const std::size_t slots = bucket.slots.size();
  std::size_t gap = slot_of(bucket, id, hash);
  // Shift displaced entries back into the gap, or probes for them would stop there.
  for (std::size_t at = next_slot(gap, slots); bucket.slots[at].id != kNoProducerId;
       at = next_slot(at, slots)) {
    const std::size_t home = home_of(hash_of(bucket.slots[at].id), slots);
    const bool stays = gap < at ? home > gap && home <= at : home > gap || home <= at;
    if (stays) continue;
    bucket.slots[gap] = std::move(bucket.slots[at]);
    gap = at;
  }
  bucket.slots[gap] = KnownProducer();
  --bucket.count;
  --size_;
}

ProducerTable::Iterator ProducerTable::begin() const {
  return Iterator(*this, 0);
}

ProducerTable::Iterator ProducerTable::end() const {
  return Iterator(*this, buckets_.size());
}

ProducerTable::Iterator::Iterator(const ProducerTable& table, std::size_t bucket)
    : table_(&table), bucket_(bucket) {
  skip_free();
}

void ProducerTable::Iterator::skip_free() {
  for (; bucket_ < table_->buckets_.size(); ++bucket_, slot_ = 0) {
    const Slots& slots = table_->buckets_[bucket_].slots;
    while (slot_ < slots.size() && slots[slot_].id == kNoProducerId)
      ++slot_;
    if (slot_ < slots.size()) return;
  }
}

std::pair<ProducerId, ProducerEntry> ProducerTable::Iterator::operator*() const {
  const KnownProducer& producer = table_->buckets_[bucket_].slots[slot_];
  return {producer.id, producer.entry()};
}

ProducerTable::Iterator& ProducerTable::Iterator::operator++() {
  ++slot_;
  skip_free();
  return *this;
}

}  // namespace oncelog
