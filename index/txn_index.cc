// Search, encoding and decoding of the aborted-transaction index.
#include "index/txn_index.h"

#include <algorithm>
#include <limits>

#include "index/damaged.h"
#include "storage/base/endian.h"

namespace oncelog {
namespace {

constexpr std::size_t kEntryVersionAt = 0;
constexpr std::size_t kProducerIdAt = 2;
constexpr std::size_t kFirstOffsetAt = 10;
constexpr std::size_t kLastOffsetAt = 18;
constexpr std::size_t kLastStableOffsetAt = 26;
static_assert(kLastStableOffsetAt + 8 == kTxnIndexEntryBytes);

}  // namespace

void TxnIndex::append(const AbortedTxn& txn) {
  ONCELOG_ASSERT(txn.last_offset >= base_offset_);
  ONCELOG_ASSERT(empty() || txn.last_offset > entries_[size() - 1].last_offset);
  push_back(txn);
}

void TxnIndex::push_back(const AbortedTxn& txn) {
  entries_.push_back(txn);
  std::size_t count = size();  // elements in the level below
  for (std::size_t level = 0; level < kGroupLevels && count % kGroupEntries == 0; ++level) {
    Offset smallest = txn.first_offset;
    for (std::size_t i = count - kGroupEntries; i < count; ++i) {
      smallest =
          std::min(smallest, level == 0 ? entries_[i].first_offset : group_firsts_[level - 1][i]);
    }
    group_firsts_[level].push_back(smallest);
    count /= kGroupEntries;
  }
}

std::size_t TxnIndex::count_ended_before(Offset offset) const {
  return entries_.count_leading(
      [offset](const AbortedTxn& txn) { return txn.last_offset < offset; });
}

std::size_t TxnIndex::skip_from(std::size_t i, Offset to) const {
  std::size_t end = i + 1;
  std::size_t width = 1;
  for (const AppendOnlyArray<Offset>& firsts : group_firsts_) {
    width *= kGroupEntries;
    const std::size_t group = i / width;
    if (group >= firsts.size() || firsts[group] < to) break;
    end = (group + 1) * width;
  }
  return end;
}

std::optional<AbortedTxn> TxnIndex::find(Offset last_offset) const {
  const std::size_t i = count_ended_before(last_offset);
  if (i == size() || entries_[i].last_offset != last_offset) return std::nullopt;
  return entries_[i];
}

std::unique_ptr<TxnIndex> TxnIndex::copy_below(Offset end) const {
  auto out = std::make_unique<TxnIndex>(base_offset_);
  const std::size_t count = size();
  for (std::size_t i = 0; i < count && entries_[i].last_offset < end; ++i) {
    out->push_back(entries_[i]);
  }
  return out;
}

std::vector<std::byte> TxnIndex::encode() const {
  const std::size_t count = size();
  std::vector<std::byte> bytes(count * kTxnIndexEntryBytes);
  for (std::size_t i = 0; i < count; ++i) {
    const auto entry = std::span(bytes).subspan(i * kTxnIndexEntryBytes, kTxnIndexEntryBytes);
    const AbortedTxn& txn = entries_[i];
    store_be<std::int16_t>(entry, kEntryVersionAt, 0);
    store_be(entry, kProducerIdAt, txn.producer_id);
    store_be(entry, kFirstOffsetAt, txn.first_offset);
    store_be(entry, kLastOffsetAt, txn.last_offset);
    store_be(entry, kLastStableOffsetAt, txn.last_stable_offset);
  }
  return bytes;
}

Result<std::unique_ptr<TxnIndex>> TxnIndex::decode(std::span<const std::byte> bytes,
                                                   Offset base_offset) {
  if (bytes.size() % kTxnIndexEntryBytes != 0) {
    return damaged_at(bytes.size() / kTxnIndexEntryBytes * kTxnIndexEntryBytes,
                      "transaction index ends inside an entry");
  }
  auto index = std::make_unique<TxnIndex>(base_offset);
  Offset last_offset = base_offset - 1;
  for (std::size_t at = 0; at < bytes.size(); at += kTxnIndexEntryBytes) {
    const auto entry = bytes.subspan(at, kTxnIndexEntryBytes);
    // Check both bytes. Kafka reads only the first, and so misses versions 1-255.
    if (load_be<std::int16_t>(entry, kEntryVersionAt) != 0) {
      return damaged_at(at, "transaction index entry has an unknown version");
    }
    const AbortedTxn txn{
        load_be<ProducerId>(entry, kProducerIdAt), load_be<Offset>(entry, kFirstOffsetAt),
        load_be<Offset>(entry, kLastOffsetAt), load_be<Offset>(entry, kLastStableOffsetAt)};
    if (txn.last_offset <= last_offset) {
      return damaged_at(at + kLastOffsetAt,
                        at == 0 ? "transaction index entry ends below its segment"
                                : "last offsets of the transaction index are not increasing");
    }
    if (txn.first_offset < 0 || txn.first_offset > txn.last_offset) {
      return damaged_at(at + kFirstOffsetAt, "invalid aborted transaction range: first offset " +
                                                 std::to_string(txn.first_offset) +
                                                 ", last offset " +
                                                 std::to_string(txn.last_offset));
    }
    // A valid last stable offset is the start of an open transaction, or the marker's offset + 1.
    // On a Kafka follower, that transaction can start later in the marker's segment.
    if (txn.last_stable_offset < 0 ||
        txn.last_stable_offset - txn.last_offset > std::numeric_limits<std::int32_t>::max()) {
      return damaged_at(at + kLastStableOffsetAt,
                        "invalid last stable offset " + std::to_string(txn.last_stable_offset) +
                            " for the abort at offset " + std::to_string(txn.last_offset));
    }
    index->push_back(txn);
    last_offset = txn.last_offset;
  }
  return index;
}

}  // namespace oncelog
