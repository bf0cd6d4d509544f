// Encodes and decodes producer snapshots.
#include "index/producer_snapshot.h"

#include <algorithm>
#include <array>
#include <string>

#include "index/damaged.h"
#include "storage/base/crc32c.h"
#include "storage/base/endian.h"
#include "storage/segment/derived_file.h"

namespace oncelog {
namespace {

constexpr std::int16_t kSnapshotVersion = 1;
constexpr std::int64_t kSnapshotBytesMax = std::int64_t{1} << 31;
constexpr std::int64_t kUncheckedReadBytesMax = std::int64_t{16} << 20;

// Field positions in the header and, in `entry_at`, in an entry.
constexpr std::size_t kSnapshotVersionAt = 0;
constexpr std::size_t kCrcAt = 2;  // covers the bytes from kCountAt to the end of the file
constexpr std::size_t kCountAt = 6;
constexpr std::size_t kEntriesAt = 10;

namespace entry_at {
constexpr std::size_t kProducerId = 0;
constexpr std::size_t kProducerEpoch = 8;
constexpr std::size_t kLastSequence = 10;
constexpr std::size_t kLastOffset = 14;
constexpr std::size_t kOffsetDelta = 22;
constexpr std::size_t kTimestamp = 26;
constexpr std::size_t kCoordinatorEpoch = 34;
constexpr std::size_t kTxnFirstOffset = 38;
constexpr std::size_t kEnd = 46;
}  // namespace entry_at

void encode_entry(ProducerId producer_id, const ProducerEntry& entry, std::span<std::byte> into) {
  const ProducerBatch last = entry.batch_count == 0 ? ProducerBatch{} : entry.cached().back();
  store_be(into, entry_at::kProducerId, producer_id);
  store_be(into, entry_at::kProducerEpoch, entry.epoch);
  store_be(into, entry_at::kLastSequence, last.last_sequence);
  store_be(into, entry_at::kLastOffset, last.last_offset);
  store_be(into, entry_at::kOffsetDelta, last.offset_delta);
  store_be(into, entry_at::kTimestamp, entry.last_timestamp);
  store_be(into, entry_at::kCoordinatorEpoch, entry.coordinator_epoch);
  store_be(into, entry_at::kTxnFirstOffset, entry.txn_first_offset);
}

ProducerEntry decode_entry(std::span<const std::byte> bytes) {
  ProducerEntry entry;
  entry.epoch = load_be<ProducerEpoch>(bytes, entry_at::kProducerEpoch);
  entry.last_timestamp = load_be<TimestampMs>(bytes, entry_at::kTimestamp);
  entry.coordinator_epoch = load_be<CoordinatorEpoch>(bytes, entry_at::kCoordinatorEpoch);
  entry.txn_first_offset = load_be<Offset>(bytes, entry_at::kTxnFirstOffset);
  const auto last_offset = load_be<Offset>(bytes, entry_at::kLastOffset);
  if (last_offset >= 0) {
    entry.add({load_be<Sequence>(bytes, entry_at::kLastSequence), last_offset,
               load_be<std::int32_t>(bytes, entry_at::kOffsetDelta), entry.last_timestamp});
  }
  return entry;
}

// Returns the reason why an entry is invalid, or null if it is valid.
const char* invalid_reason(ProducerId producer_id, const ProducerEntry& entry, Offset end) {
  if (producer_id < 0) return "entry of a negative producer id";
  if (entry.epoch < kNoProducerEpoch) return "entry with a negative producer epoch";
  if (entry.txn_first_offset < kNoOffset || entry.txn_first_offset >= end) {
    return "entry with an open transaction outside the log";
  }
  for (const ProducerBatch& batch : entry.cached()) {
    if (batch.last_offset < 0 || batch.last_offset >= end)
      return "entry with an offset out of range";
    if (batch.offset_delta < 0 || batch.offset_delta > batch.last_offset) {
      return "entry with a wrong offset delta";
    }
    if (batch.last_sequence < kNoSequence) return "entry with a negative sequence";
  }
  return nullptr;
}

// Sorts `values` and returns true if any value occurs twice.
template <class T>
bool has_duplicates(std::vector<T>& values) {
  std::sort(values.begin(), values.end());
  return std::adjacent_find(values.begin(), values.end()) != values.end();
}

}  // namespace

ProducerList list_producers(const ProducerState& state) {
  return list_producers(ProducerCopy(state.producers()));
}

ProducerList list_producers(const ProducerCopy& producers) {
  ProducerList out;
  out.reserve(producers.size());
  producers.for_each_sorted(
      [&out](ProducerId id, const ProducerEntry& entry) { out.emplace_back(id, entry); });
  return out;
}

std::optional<ProducerEntry> find_producer(const ProducerList& producers, ProducerId id) {
  const auto found = std::ranges::lower_bound(producers, id, {}, &ProducerList::value_type::first);
  if (found == producers.end() || found->first != id) return std::nullopt;
  return found->second;
}

std::vector<OngoingTxn> open_transactions_of(const ProducerList& producers) {
  std::vector<OngoingTxn> open;
  for (const auto& [id, entry] : producers) {
    if (entry.has_open_txn()) open.push_back({id, entry.txn_first_offset, entry.last_timestamp});
  }
  return open;
}

ProducerState restore_producers(const ProducerList& producers, Offset end,
                                const ProducerStateOptions& options) {
  ProducerState state(options);
  for (const auto& [id, entry] : producers)
    state.restore(id, entry);
  state.set_map_end(end);
  return state;
}

Status check_producers(const ProducerList& producers, Offset end) {
  std::vector<ProducerId> ids;
  std::vector<Offset> txns;
  ids.reserve(producers.size());
  for (const auto& [producer_id, entry] : producers) {
    if (const char* const reason = invalid_reason(producer_id, entry, end)) {
      return make_error(ErrorCode::kDamaged,
                        std::string(reason) + ", producer " + std::to_string(producer_id));
    }
    ids.push_back(producer_id);
    if (entry.has_open_txn()) txns.push_back(entry.txn_first_offset);
  }
  if (has_duplicates(ids)) return make_error(ErrorCode::kDamaged, "a producer is listed twice");
  if (has_duplicates(txns)) {
    return make_error(ErrorCode::kDamaged, "two transactions begin at one offset");
  }
  return {};
}

std::vector<std::byte> encode_producer_snapshot(const ProducerState& state) {
  return encode_producer_snapshot(ProducerCopy(state.producers()));
}

std::vector<std::byte> encode_producer_snapshot(const ProducerCopy& producers) {
  std::vector<std::byte> bytes(kEntriesAt + producers.size() * kSnapshotEntryBytes);
  std::size_t at = kEntriesAt;
  producers.for_each_sorted([&](ProducerId producer_id, const ProducerEntry& entry) {
    encode_entry(producer_id, entry, std::span(bytes).subspan(at, kSnapshotEntryBytes));
    at += kSnapshotEntryBytes;
  });
  store_be(bytes, kSnapshotVersionAt, kSnapshotVersion);
  store_be(bytes, kCountAt, static_cast<std::int32_t>(producers.size()));
  store_be(bytes, kCrcAt, crc32c(std::span(bytes).subspan(kCountAt)));
  return bytes;
}

Result<ProducerList> decode_producer_snapshot(std::span<const std::byte> bytes, Offset end) {
  static_assert(entry_at::kEnd == kSnapshotEntryBytes);
  if (bytes.size() < kEntriesAt) return damaged_at(bytes.size(), "snapshot is truncated");
  if (load_be<std::int16_t>(bytes, kSnapshotVersionAt) != kSnapshotVersion) {
    return damaged_at(kSnapshotVersionAt, "snapshot has an unknown version");
  }
  if (load_be<std::uint32_t>(bytes, kCrcAt) != crc32c(bytes.subspan(kCountAt))) {
    return damaged_at(kCrcAt, "snapshot has a wrong checksum");
  }
  const std::size_t rest = bytes.size() - kEntriesAt;
  const auto claimed = load_be<std::int32_t>(bytes, kCountAt);
  if (claimed < 0 || rest % kSnapshotEntryBytes != 0 ||
      static_cast<std::size_t>(claimed) != rest / kSnapshotEntryBytes) {
    return damaged_at(kCountAt, "snapshot claims " + std::to_string(claimed) + " entries in " +
                                    std::to_string(rest) + " bytes");
  }
  ProducerList producers;
  producers.reserve(rest / kSnapshotEntryBytes);
  for (std::size_t at = kEntriesAt; at < bytes.size(); at += kSnapshotEntryBytes) {
    const auto entry = bytes.subspan(at, kSnapshotEntryBytes);
    producers.emplace_back(load_be<ProducerId>(entry, entry_at::kProducerId), decode_entry(entry));
  }
  if (Status status = check_producers(producers, end); !status.ok()) {
    return damaged_at(kEntriesAt, "snapshot: " + status.error().message);
  }
  return producers;
}

Result<ProducerList> load_producer_snapshot(FileSystem& files, const std::string& path,
                                            Offset end) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, files.open(path, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  if (stat.size > kUncheckedReadBytesMax) {
    std::array<std::byte, kEntriesAt> head{};
    ONCELOG_TRY(file->read_at(0, head).status());
    const auto claimed = load_be<std::int32_t>(std::span<const std::byte>(head), kCountAt);
    constexpr std::int64_t kEntryBytes{kSnapshotEntryBytes};
    if (stat.size != std::int64_t{kEntriesAt} + claimed * kEntryBytes) {
      return damaged_at(kCountAt, "snapshot claims " + std::to_string(claimed) +
                                      " entries in a file of " + std::to_string(stat.size) +
                                      " bytes");
    }
  }
  ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(*file, kSnapshotBytesMax));
  return decode_producer_snapshot(bytes, end);
}

}  // namespace oncelog
