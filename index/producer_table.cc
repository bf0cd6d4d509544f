// The hash table of producers.
#include "index/producer_table.h"

#include <algorithm>
#include <bit>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"

namespace oncelog {
namespace {

/// Ids count up; every bit of the result depends on all of theirs.
std::uint64_t hash_of(ProducerId id) {
  auto hash = static_cast<std::uint64_t>(id);
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9U;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebU;
  return hash ^ (hash >> 31);
}

/// Where a search begins among `places`: by the upper half of the hash, so that the order of hashes
/// is that of places, whatever their number. The lower half chooses the piece.
std::size_t home_of(std::uint64_t hash, std::size_t places) {
  return static_cast<std::size_t>(((hash >> 32) * places) >> 32);
}

std::size_t next_place(std::size_t place, std::size_t places) {
  return place + 1 == places ? 0 : place + 1;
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

std::optional<ProducerBatch> KnownProducer::find_batch(Sequence first, Sequence last) const {
  const auto is_it = [&](const Batch& batch) {
    return batch.last_sequence == last && unpacked(batch).first_sequence() == first;
  };
  if (!has_batches()) return std::nullopt;
  if (is_it(newest_)) return unpacked(newest_);
  for (std::size_t i = 0; i + 1 < batch_count_; ++i) {
    if (is_it((*older_)[i])) return unpacked((*older_)[i]);
  }
  return std::nullopt;
}

void KnownProducer::add(const ProducerBatch& batch) {
  if (has_batches()) {
    if (!older_) older_ = std::make_unique<OlderBatches>();
    if (batch_count_ == kProducerBatchesMax) {
      std::move(older_->begin() + 1, older_->end(), older_->begin());
      --batch_count_;
    }
    (*older_)[batch_count_ - 1U] = newest_;
  }
  newest_ = {batch.last_offset, batch.timestamp, batch.last_sequence, batch.offset_delta};
  ++batch_count_;
}

ProducerEntry KnownProducer::entry() const {
  ProducerEntry out;
  out.epoch = epoch;
  out.coordinator_epoch = coordinator_epoch;
  out.last_timestamp = last_timestamp;
  out.txn_first_offset = txn_first_offset;
  for (std::size_t i = 0; i + 1 < batch_count_; ++i)
    out.add(unpacked((*older_)[i]));
  if (has_batches()) out.add(unpacked(newest_));
  return out;
}

void KnownProducer::set(const ProducerEntry& entry) {
  epoch = entry.epoch;
  coordinator_epoch = entry.coordinator_epoch;
  last_timestamp = entry.last_timestamp;
  txn_first_offset = entry.txn_first_offset;
  set_batches(entry);
}

void KnownProducer::set_batches(const ProducerEntry& entry) {
  forget_batches();
  for (const ProducerBatch& batch : entry.cached())
    add(batch);
}

/// With n pieces the hash is taken modulo the next power of two; what would go to a piece that is
/// not there yet is still with the one that it will be split from.
std::size_t ProducerTable::piece_index(std::uint64_t hash) const {
  const std::size_t above = std::bit_ceil(pieces_.size());
  const std::size_t index = hash & (above - 1);
  return index < pieces_.size() ? index : index - above / 2;
}

/// Where the producer is, or the free place where it would be.
std::size_t ProducerTable::place_of(const Piece& piece, ProducerId id, std::uint64_t hash) {
  std::size_t place = home_of(hash, piece.places.size());
  while (piece.places[place].id != id && piece.places[place].id != kNoProducerId)
    place = next_place(place, piece.places.size());
  return place;
}

const KnownProducer* ProducerTable::find(ProducerId id) const {
  if (id < 0 || size_ == 0) return nullptr;
  const std::uint64_t hash = hash_of(id);
  const Piece& piece = pieces_[piece_index(hash)];
  if (piece.count == 0) return nullptr;
  const KnownProducer& found = piece.places[place_of(piece, id, hash)];
  return found.id == id ? &found : nullptr;
}

void ProducerTable::prefetch(ProducerId id) const {
  if (id < 0 || size_ == 0) return;
  const std::uint64_t hash = hash_of(id);
  const Places& places = pieces_[piece_index(hash)].places;
  if (places.empty()) return;
  const std::size_t home = home_of(hash, places.size());
  __builtin_prefetch(&places[home]);
  __builtin_prefetch(&places[next_place(home, places.size())]);  // one in three is not at home
}

/// Room for that many producers and some more; huge pages are used to their end.
void ProducerTable::resize(Piece& piece, std::size_t producers) {
  constexpr std::size_t kPagePlaces = kHugePageBytes / sizeof(KnownProducer);
  std::size_t count = producers == 0 ? 0 : producers + producers / 2 + 2;
  if (count > kPagePlaces) count = (count + kPagePlaces - 1) / kPagePlaces * kPagePlaces;
  Places old(count);
  old.swap(piece.places);
  for (KnownProducer& producer : old) {
    if (producer.id == kNoProducerId) continue;
    piece.places[place_of(piece, producer.id, hash_of(producer.id))] = std::move(producer);
  }
}

void ProducerTable::add_piece() {
  const std::size_t split = pieces_.size() - std::bit_floor(pieces_.size());
  pieces_.emplace_back();
  if (pieces_.size() == 1) return;
  Piece old = std::exchange(pieces_[split], Piece());
  for (Piece* half : {&pieces_[split], &pieces_.back()})
    resize(*half, old.count / 2);
  for (KnownProducer& producer : old.places) {
    if (producer.id == kNoProducerId) continue;
    --size_;
    insert(producer.id) = std::move(producer);
  }
}

KnownProducer& ProducerTable::insert(ProducerId id) {
  ONCELOG_ASSERT(id >= 0);
  const std::uint64_t hash = hash_of(id);
  if (!pieces_.empty()) {
    Piece& piece = pieces_[piece_index(hash)];
    if (piece.count > 0) {
      KnownProducer& found = piece.places[place_of(piece, id, hash)];
      if (found.id == id) return found;
    }
  }
  if (size_ >= pieces_.size() * kPieceProducers) add_piece();
  Piece& piece = pieces_[piece_index(hash)];
  if ((piece.count + 1) * 5 > piece.places.size() * 4) resize(piece, piece.count + 1);
  KnownProducer& made = piece.places[place_of(piece, id, hash)];
  made.id = id;
  ++piece.count;
  ++size_;
  return made;
}

void ProducerTable::erase(ProducerId id) {
  if (find(id) == nullptr) return;
  const std::uint64_t hash = hash_of(id);
  Piece& piece = pieces_[piece_index(hash)];
  const std::size_t places = piece.places.size();
  std::size_t gap = place_of(piece, id, hash);
  // What stands behind the gap and was not at home moves into it, or a search would end there.
  for (std::size_t at = next_place(gap, places); piece.places[at].id != kNoProducerId;
       at = next_place(at, places)) {
    const std::size_t home = home_of(hash_of(piece.places[at].id), places);
    const bool stays = gap < at ? home > gap && home <= at : home > gap || home <= at;
    if (stays) continue;
    piece.places[gap] = std::move(piece.places[at]);
    gap = at;
  }
  piece.places[gap] = KnownProducer();
  --piece.count;
  --size_;
}

ProducerTable::Iterator ProducerTable::begin() const {
  return Iterator(*this, 0);
}

ProducerTable::Iterator ProducerTable::end() const {
  return Iterator(*this, pieces_.size());
}

ProducerTable::Iterator::Iterator(const ProducerTable& table, std::size_t piece)
    : table_(&table), piece_(piece) {
  skip_free();
}

void ProducerTable::Iterator::skip_free() {
  for (; piece_ < table_->pieces_.size(); ++piece_, place_ = 0) {
    const Places& places = table_->pieces_[piece_].places;
    while (place_ < places.size() && places[place_].id == kNoProducerId)
      ++place_;
    if (place_ < places.size()) return;
  }
}

std::pair<ProducerId, ProducerEntry> ProducerTable::Iterator::operator*() const {
  const KnownProducer& producer = table_->pieces_[piece_].places[place_];
  return {producer.id, producer.entry()};
}

ProducerTable::Iterator& ProducerTable::Iterator::operator++() {
  ++place_;
  skip_free();
  return *this;
}

}  // namespace oncelog
