// A hash table of a partition's producers, keyed by id.
//
// A lookup reads one cache line, in huge pages. With a million producers, that read is most of the
// cost of a producer check. The table uses linear hashing: it consists of large buckets, each an
// open-addressing table, and grows by splitting one bucket, so no append waits for a full rehash.
// THREADS  Not thread-safe.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/types.h"

#include "index/producer_entry.h"
#include "storage/io/huge_pages.h"

namespace oncelog {

/// One producer in one cache line. The newest batch is inline. The four before it are allocated
/// separately, because most producers have only one batch.
class alignas(64) KnownProducer {
 public:
  ProducerId id = kNoProducerId;  ///< -1: a free slot
  TimestampMs last_timestamp = kNoTimestamp;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  ProducerEpoch epoch = kNoProducerEpoch;

  bool has_open_txn() const { return txn_or_append_ >= 0; }
  Offset txn_first_offset() const { return has_open_txn() ? txn_or_append_ : kNoOffset; }
  /// See ProducerEntry.
  TimestampMs last_append_ms() const { return has_open_txn() ? kNoTimestamp : -2 - txn_or_append_; }
  /// Sets both. The time is kept only if no transaction is open.
  void set_activity(Offset txn_first_offset, TimestampMs append_ms) {
    txn_or_append_ = txn_first_offset != kNoOffset
                         ? txn_first_offset
                         : -2 - std::clamp<TimestampMs>(append_ms, kNoTimestamp, INT64_MAX - 1);
  }
  bool has_batches() const { return batch_count_ > 0; }
  Sequence last_sequence() const { return has_batches() ? newest_.last_sequence : kNoSequence; }
  Offset last_offset() const { return has_batches() ? newest_.last_offset : kNoOffset; }
  /// See ProducerEntry.
  Offset uncached_start() const { return older_ ? older_->uncached_start : kNoOffset; }
  /// The cached batch with exactly these sequences, unless the producer has started again since.
  std::optional<ProducerBatch> find_batch(Sequence first, Sequence last) const;
  /// Visits the cached batches, oldest first.
  template <class Visit>
  void for_each_batch(Visit visit) const {
    for (std::size_t i = 0; i + 1 < batch_count_; ++i)
      visit(unpacked(older(i)));
    if (has_batches()) visit(unpacked(newest_));
  }
  ProducerEntry entry() const;
  void set(const ProducerEntry& entry);
  void set_batches(const ProducerEntry& entry);
  void add(const ProducerBatch& batch);  ///< evicts the oldest batch if the cache is full
  void clear_batches() { batch_count_ = 0; }

 private:
  struct Batch {
    Offset last_offset = kNoOffset;
    TimestampMs timestamp = kNoTimestamp;
    Sequence last_sequence = kNoSequence;
    std::int32_t offset_delta = 0;
  };
  struct OlderBatches {
    std::array<Batch, kProducerBatchesMax - 1> ring;
    Offset uncached_start = kNoOffset;
  };
  static ProducerBatch unpacked(const Batch& batch);

  /// Counts from the oldest.
  Batch& older(std::size_t i) const { return older_->ring[(oldest_ + i) % older_->ring.size()]; }

  std::uint8_t batch_count_ = 0;
  std::uint8_t oldest_ = 0;  // in `older_`
  // The cache line has no room for both. Only expiry needs the time of the last append, and a
  // producer with an open transaction does not expire, so a negative value encodes that time.
  std::int64_t txn_or_append_ = kNoOffset;
  Batch newest_;
  std::unique_ptr<OlderBatches> older_;  // holds batch_count_ - 1; stays allocated once used
};
static_assert(sizeof(KnownProducer) == 64);

class ProducerTable {
 public:
  class Iterator;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  /// Null if the id is unknown. Valid until the next `insert` or `erase`.
  const KnownProducer* find(ProducerId id) const;
  KnownProducer* find(ProducerId id) {
    return const_cast<KnownProducer*>(std::as_const(*this).find(id));  // NOLINT(*-const-cast)
  }
  /// Prefetches the cache lines that `find` will read.
  void prefetch(ProducerId id) const;
  /// Prefetches what `prefetch` reads in a table of one bucket.
  void prefetch_buckets() const { __builtin_prefetch(buckets_.data()); }
  /// Returns the producer, creating it if needed. Valid until the next `insert` or `erase`.
  /// REQUIRES: id >= 0
  KnownProducer& insert(ProducerId id);
  void erase(ProducerId id);
  /// Scans the whole table. Returns the number of producers erased.
  template <class Predicate>
  std::size_t erase_if(Predicate should_erase);
  /// The same for one bucket, if it exists.
  template <class Predicate>
  std::size_t erase_in_bucket(std::size_t index, Predicate should_erase);
  /// Calls `change` for each producer. It must not change the id.
  template <class Change>
  void change_each(Change change);
  void clear() { *this = ProducerTable(); }

  /// Calls `visit` for the producers in bucket `turn` modulo the bucket count. These are about
  /// kBucketProducers, and an unbiased sample because ids are hashed.
  template <class Visit>
  void visit_sample(std::size_t turn, Visit visit) const;
  /// Visiting this many buckets in order finds every producer that was present throughout, because
  /// a split moves producers only to a new last bucket.
  std::size_t bucket_count() const { return buckets_.size(); }

  /// Yields (id, ProducerEntry) pairs by value, in unspecified order.
  Iterator begin() const;
  Iterator end() const;

 private:
  static constexpr std::size_t kBucketProducers = 1 << 16;  // fills a few huge pages
  using Slots = std::vector<KnownProducer, HugePageAllocator<KnownProducer>>;
  struct Bucket {
    Slots slots;  // linear probing; the load factor is at most 0.8
    std::size_t count = 0;
  };
  std::size_t bucket_index(std::uint64_t hash) const;
  static std::size_t slot_of(const Bucket& bucket, ProducerId id, std::uint64_t hash);
  static void resize(Bucket& bucket, std::size_t producers);
  void add_bucket();

  std::vector<Bucket> buckets_;
  std::size_t size_ = 0;
};

class ProducerTable::Iterator {
 public:
  Iterator(const ProducerTable& table, std::size_t bucket);
  std::pair<ProducerId, ProducerEntry> operator*() const;
  Iterator& operator++();
  bool operator==(const Iterator& other) const {
    return bucket_ == other.bucket_ && slot_ == other.slot_;
  }

 private:
  void skip_free();

  const ProducerTable* table_;
  std::size_t bucket_;
  std::size_t slot_ = 0;
};

template <class Predicate>
std::size_t ProducerTable::erase_if(Predicate should_erase) {
  const std::size_t before = size_;
  for (std::size_t index = 0; index < buckets_.size(); ++index)
    erase_in_bucket(index, should_erase);
  return before - size_;
}

template <class Predicate>
std::size_t ProducerTable::erase_in_bucket(std::size_t index, Predicate should_erase) {
  if (index >= buckets_.size()) return 0;
  Bucket& bucket = buckets_[index];
  std::size_t erased = 0;
  for (KnownProducer& producer : bucket.slots) {
    if (producer.id == kNoProducerId || !should_erase(std::as_const(producer))) continue;
    producer = KnownProducer();
    ++erased;
  }
  bucket.count -= erased;
  size_ -= erased;
  // Rehash, because the freed slots would cut probes short.
  if (erased > 0) resize(bucket, bucket.count);
  return erased;
}

template <class Change>
void ProducerTable::change_each(Change change) {
  for (Bucket& bucket : buckets_) {
    for (KnownProducer& producer : bucket.slots) {
      if (producer.id != kNoProducerId) change(producer);
    }
  }
}

template <class Visit>
void ProducerTable::visit_sample(std::size_t turn, Visit visit) const {
  if (buckets_.empty()) return;
  for (const KnownProducer& producer : buckets_[turn % buckets_.size()].slots) {
    if (producer.id != kNoProducerId) visit(producer);
  }
}

}  // namespace oncelog
