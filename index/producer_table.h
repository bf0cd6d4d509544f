// The producers that a partition knows, by id.
//
// A check looks at one cache line, in huge pages, which is most of what it costs when there are a
// million of them. The table is in pieces (linear hashing): it grows by a piece that takes half of
// another one's producers, so no append waits while all of them are moved.
// THREADS  a value; one thread.
#pragma once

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

/// One producer, packed: the newest batch here, the four before it apart, as most have only one.
class alignas(64) KnownProducer {
 public:
  ProducerId id = kNoProducerId;  ///< -1: a free place of the table
  Offset txn_first_offset = kNoOffset;
  TimestampMs last_timestamp = kNoTimestamp;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  ProducerEpoch epoch = kNoProducerEpoch;

  bool has_open_txn() const { return txn_first_offset != kNoOffset; }
  bool has_batches() const { return batch_count_ > 0; }
  Sequence last_sequence() const { return has_batches() ? newest_.last_sequence : kNoSequence; }
  Offset last_offset() const { return has_batches() ? newest_.last_offset : kNoOffset; }
  /// The cached batch with exactly these sequences.
  std::optional<ProducerBatch> find_batch(Sequence first, Sequence last) const;
  ProducerEntry entry() const;
  void set(const ProducerEntry& entry);
  void set_batches(const ProducerEntry& entry);
  void add(const ProducerBatch& batch);  ///< the oldest goes when there are five
  void forget_batches() { batch_count_ = 0; }

 private:
  struct Batch {
    Offset last_offset = kNoOffset;
    TimestampMs timestamp = kNoTimestamp;
    Sequence last_sequence = kNoSequence;
    std::int32_t offset_delta = 0;
  };
  using OlderBatches = std::array<Batch, kProducerBatchesMax - 1>;  // oldest first
  static ProducerBatch unpacked(const Batch& batch);

  std::uint8_t batch_count_ = 0;
  Batch newest_;
  std::unique_ptr<OlderBatches> older_;  // batch_count_ - 1 of them; kept when they are forgotten
};
static_assert(sizeof(KnownProducer) == 64);

class ProducerTable {
 public:
  class Iterator;

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  /// Null when it is not known. Valid until the next `insert` or `erase`.
  const KnownProducer* find(ProducerId id) const;
  /// Has the processor fetch what `find` will look at, while the caller does something else.
  void prefetch(ProducerId id) const;
  /// The producer, made when it is not known. Valid until the next `insert` or `erase`.
  /// REQUIRES: id >= 0
  KnownProducer& insert(ProducerId id);
  void erase(ProducerId id);
  /// Returns how many went. Looks at all.
  template <class Predicate>
  std::size_t erase_if(Predicate goes);
  void clear() { *this = ProducerTable(); }

  /// Calls `visit` for the producers of one piece, about kPieceProducers: a fair sample, as ids are
  /// hashed. Turns go round the whole table.
  template <class Visit>
  void visit_sample(std::size_t turn, Visit visit) const;
  /// So many turns see everyone who was there all the time: a new piece comes last and takes from
  /// others.
  std::size_t pieces() const { return pieces_.size(); }

  /// Pairs of id and ProducerEntry, by value, in no order.
  Iterator begin() const;
  Iterator end() const;

 private:
  static constexpr std::size_t kPieceProducers = 1 << 16;  // in a few huge pages
  using Places = std::vector<KnownProducer, HugePageAllocator<KnownProducer>>;
  struct Piece {
    Places places;  // linear probing; at least one in five is free
    std::size_t count = 0;
  };
  Piece& piece_of(std::uint64_t hash);
  std::size_t piece_index(std::uint64_t hash) const;
  static std::size_t place_of(const Piece& piece, ProducerId id, std::uint64_t hash);
  static void resize(Piece& piece, std::size_t producers);
  void add_piece();

  std::vector<Piece> pieces_;
  std::size_t size_ = 0;
};

class ProducerTable::Iterator {
 public:
  Iterator(const ProducerTable& table, std::size_t piece);
  std::pair<ProducerId, ProducerEntry> operator*() const;
  Iterator& operator++();
  bool operator==(const Iterator& other) const {
    return piece_ == other.piece_ && place_ == other.place_;
  }

 private:
  void skip_free();

  const ProducerTable* table_;
  std::size_t piece_;
  std::size_t place_ = 0;
};

template <class Predicate>
std::size_t ProducerTable::erase_if(Predicate goes) {
  const std::size_t before = size_;
  for (Piece& piece : pieces_) {
    const std::size_t count = piece.count;
    for (KnownProducer& producer : piece.places) {
      if (producer.id == kNoProducerId || !goes(std::as_const(producer))) continue;
      producer = KnownProducer();
      --piece.count;
    }
    if (piece.count == count) continue;
    size_ -= count - piece.count;
    resize(piece, piece.count);  // closes the gaps that end a search
  }
  return before - size_;
}

template <class Visit>
void ProducerTable::visit_sample(std::size_t turn, Visit visit) const {
  if (pieces_.empty()) return;
  for (const KnownProducer& producer : pieces_[turn % pieces_.size()].places) {
    if (producer.id != kNoProducerId) visit(producer);
  }
}

}  // namespace oncelog
