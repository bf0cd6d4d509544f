// Encodes and decodes oncelog.sidecar; see docs/internals/file-formats.md#sidecar.
#include "index/sidecar.h"

#include <algorithm>
#include <string>

#include "index/damaged.h"
#include "storage/base/endian.h"
#include "storage/base/unknown_version.h"
#include "storage/format/message.h"

namespace oncelog {
namespace {

constexpr std::array<char, 8> kSidecarMagic{'O', 'N', 'C', 'E', 'L', 'O', 'G', '1'};
constexpr std::int32_t kSidecarVersion = 6;
constexpr std::int32_t kSidecarVersionWithoutTimes = 5;    // its producers have no append time
constexpr std::int32_t kSidecarVersionWithoutBatches = 4;  // ends after the leader epochs
constexpr std::int32_t kSidecarVersionMin = 3;             // ends after the snapshots
constexpr std::size_t kSidecarVersionAt = 8;
constexpr std::size_t kHashAt = 12;  // covers the bytes from kBodyAt to the end of the sidecar
constexpr std::size_t kBodyAt = 20;

constexpr std::size_t kSegmentBytes = 56 + kBatchHeaderBytes + 16 + 4 + 8;
constexpr std::size_t kProducerBytesMin = 8 + 2 + 4 + 8 + 8 + 1;  // without its append time
constexpr std::size_t kBatchBytes = 4 + 8 + 4 + 8;
constexpr std::size_t kSnapshotBytes = 8;
constexpr std::size_t kRecentBatchBytes = 8 + 8 + 8 + 8 + 4;
static_assert(kSegmentBytes == 145 && kProducerBytesMin == 31 && kBatchBytes == 24);

class Writer {
 public:
  explicit Writer(std::size_t size_hint) { bytes_.reserve(size_hint); }

  template <std::integral T>
  void put(T value) {
    const std::size_t at = bytes_.size();
    bytes_.resize(at + sizeof(T));
    store_be(bytes_, at, value);
  }
  void put_count(std::size_t count) {
    ONCELOG_ASSERT(count <= UINT32_MAX);
    put(static_cast<std::uint32_t>(count));
  }
  void put_bytes(std::span<const std::byte> bytes) {
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
  }
  std::vector<std::byte> take() && { return std::move(bytes_); }
  std::span<std::byte> written() { return bytes_; }

 private:
  std::vector<std::byte> bytes_;
};

// Reads an element count. Fails if that many elements of at least `element_bytes` cannot fit.
std::size_t get_count(MessageReader& in, std::size_t element_bytes) {
  const auto count = std::size_t{in.integer<std::uint32_t>()};
  if (count > in.remaining() / element_bytes) in.fail("count exceeds the remaining bytes");
  return in.failed() ? 0 : count;
}

void put_segment(Writer& out, const SidecarSegment& segment) {
  out.put(segment.base_offset);
  out.put(segment.size);
  out.put(segment.last_offset);
  out.put(segment.largest_timestamp);
  out.put(segment.largest_timestamp_offset);
  out.put(segment.first_batch_timestamp);
  out.put(segment.last_batch_position);
  out.put_bytes(segment.last_batch_header);
  out.put(segment.headers_hash.high);
  out.put(segment.headers_hash.low);
  out.put(segment.aborted_count);
  out.put(segment.aborted_from);
}

SidecarSegment get_segment(MessageReader& in) {
  SidecarSegment segment;
  segment.base_offset = in.integer<Offset>();
  segment.size = in.integer<std::int64_t>();
  segment.last_offset = in.integer<Offset>();
  segment.largest_timestamp = in.integer<TimestampMs>();
  segment.largest_timestamp_offset = in.integer<Offset>();
  segment.first_batch_timestamp = in.integer<TimestampMs>();
  segment.last_batch_position = in.integer<std::int64_t>();
  std::ranges::copy(in.raw(segment.last_batch_header.size()), segment.last_batch_header.begin());
  segment.headers_hash.high = in.integer<std::uint64_t>();
  segment.headers_hash.low = in.integer<std::uint64_t>();
  segment.aborted_count = in.integer<std::uint32_t>();
  segment.aborted_from = in.integer<Offset>();
  return segment;
}

void put_producer(Writer& out, ProducerId producer_id, const ProducerEntry& entry) {
  out.put(producer_id);
  out.put(entry.epoch);
  out.put(entry.coordinator_epoch);
  out.put(entry.last_timestamp);
  out.put(entry.txn_first_offset);
  out.put(entry.last_append_ms);
  out.put(entry.batch_count);
  for (const ProducerBatch& batch : entry.cached()) {
    out.put(batch.last_sequence);
    out.put(batch.last_offset);
    out.put(batch.offset_delta);
    out.put(batch.timestamp);
  }
}

// Returns false if the entry has more than kProducerBatchesMax batches.
bool get_producer(MessageReader& in, std::int32_t version, ProducerList& into) {
  const auto producer_id = in.integer<ProducerId>();
  ProducerEntry entry;
  entry.epoch = in.integer<ProducerEpoch>();
  entry.coordinator_epoch = in.integer<CoordinatorEpoch>();
  entry.last_timestamp = in.integer<TimestampMs>();
  entry.txn_first_offset = in.integer<Offset>();
  if (version > kSidecarVersionWithoutTimes) entry.last_append_ms = in.integer<TimestampMs>();
  const auto batch_count = in.integer<std::uint8_t>();
  if (batch_count > kProducerBatchesMax) return false;
  for (std::uint8_t i = 0; i < batch_count; ++i) {
    ProducerBatch batch;
    batch.last_sequence = in.integer<Sequence>();
    batch.last_offset = in.integer<Offset>();
    batch.offset_delta = in.integer<std::int32_t>();
    batch.timestamp = in.integer<TimestampMs>();
    entry.add(batch);
  }
  into.emplace_back(producer_id, entry);
  return true;
}

// Describes the first invalid field of a segment summary, or returns null if all are valid.
const char* summary_problem(const SidecarSegment& segment) {
  if (segment.base_offset < 0) return "segment has a negative base offset";
  if (segment.size < 0 || segment.size > kSegmentBytesMax) return "segment size is out of range";
  const bool none_aborted = segment.aborted_count == 0;
  if (none_aborted ? segment.aborted_from != kNoOffset : segment.aborted_from < 0) {
    return "first aborted offset does not match the aborted transaction count";
  }
  if (segment.last_offset == kNoOffset) {
    return segment.last_batch_position == -1 ? nullptr
                                             : "segment has a last batch but no last offset";
  }
  if (segment.last_offset < segment.base_offset)
    return "segment's last offset is below its base offset";
  if (segment.last_batch_position < 0 || segment.last_batch_position >= segment.size) {
    return "last batch position is outside the segment";
  }
  return nullptr;
}

Status get_segments(MessageReader& in, std::vector<SidecarSegment>& into) {
  const std::size_t count = get_count(in, kSegmentBytes);
  into.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = in.position();
    into.push_back(get_segment(in));
    if (const char* const problem = summary_problem(into.back())) return damaged_at(at, problem);
    if (i > 0 && into[i - 1].base_offset >= into[i].base_offset) {
      return damaged_at(at, "segments are not increasing");
    }
  }
  return {};
}

Status get_active(MessageReader& in, Sidecar& into) {
  const std::size_t at = in.position();
  SidecarCheckpoint& active = into.active;
  active.segment = get_segment(in);
  active.offset = in.integer<Offset>();
  active.last_stable_offset = in.integer<Offset>();
  active.unsynced_bytes_max = in.integer<std::int64_t>();
  active.recovery_point = in.integer<Offset>();
  if (const char* const problem = summary_problem(active.segment)) return damaged_at(at, problem);
  if (!into.sealed.empty() && into.sealed.back().base_offset >= active.segment.base_offset) {
    return damaged_at(at, "segments are not increasing");
  }
  if (active.offset < active.segment.base_offset || active.segment.last_offset >= active.offset) {
    return damaged_at(at, "checkpoint offset does not follow its last batch");
  }
  if (active.unsynced_bytes_max < kUnsyncedUnlimited || active.recovery_point < 0 ||
      active.last_stable_offset < 0) {
    return damaged_at(at, "checkpoint has a negative offset or unsynced byte limit");
  }
  return {};
}

Status get_producers(MessageReader& in, std::int32_t version, Sidecar& into) {
  const std::size_t begin = in.position();
  const std::size_t count = get_count(in, kProducerBytesMin);
  into.producers.reserve(count);
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    const std::size_t at = in.position();
    if (!get_producer(in, version, into.producers))
      return damaged_at(at, "producer with too many batches");
  }
  if (in.failed()) return {};  // the caller reports it
  if (Status status = check_producers(into.producers, into.active.offset); !status.ok()) {
    return damaged_at(begin, status.error().message);
  }
  return {};
}

Status get_snapshots(MessageReader& in, Sidecar& into) {
  const std::size_t count = get_count(in, kSnapshotBytes);
  into.snapshots.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = in.position();
    into.snapshots.push_back(in.integer<Offset>());
    if (into.snapshots[i] < 0 || (i > 0 && into.snapshots[i - 1] >= into.snapshots[i])) {
      return damaged_at(at, "snapshots are not increasing");
    }
  }
  return {};
}

/// Visits the segments in the order of the file.
template <class AnySidecar, class Visit>
void for_each_summary(AnySidecar& sidecar, const Visit& visit) {
  std::ranges::for_each(sidecar.sealed, visit);
  std::ranges::for_each(sidecar.replaced, visit);
  visit(sidecar.active.segment);
}

Status get_epochs(MessageReader& in, Sidecar& into) {
  const std::size_t count = get_count(in, sizeof(LeaderEpoch) + sizeof(Offset));
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t at = in.position();
    const auto epoch = in.integer<LeaderEpoch>();
    const auto start = in.integer<Offset>();
    const EpochEntry previous =
        into.epochs.latest().value_or(EpochEntry{kNoLeaderEpoch, kNoOffset});
    if (epoch <= previous.epoch || start <= previous.start_offset)
      return damaged_at(at, "leader epochs are not increasing");
    into.epochs.assign(epoch, start);
  }
  return {};
}

void put_recent_batches(Writer& out, const std::vector<RecentBatch>& batches) {
  out.put_count(batches.size());
  for (const RecentBatch& batch : batches) {
    out.put(batch.producer_id);
    out.put(batch.last_offset);
    out.put(batch.timestamp);
    out.put(batch.hash);
    out.put(batch.leader_epoch);
  }
}

Status get_recent_batches(MessageReader& in, Sidecar& into) {
  std::vector<RecentBatch> batches(get_count(in, kRecentBatchBytes));
  Offset previous = kNoOffset;
  for (RecentBatch& batch : batches) {
    const std::size_t at = in.position();
    batch.producer_id = in.integer<ProducerId>();
    batch.last_offset = in.integer<Offset>();
    batch.timestamp = in.integer<TimestampMs>();
    batch.hash = in.integer<ContentHash>();
    batch.leader_epoch = in.integer<LeaderEpoch>();
    if (batch.last_offset <= previous || batch.last_offset >= into.active.offset)
      return damaged_at(at, "recent batches are not increasing, or pass the checkpoint");
    previous = batch.last_offset;
  }
  into.recent_batches = RecentBatches(std::move(batches));
  return {};
}

/// Sets `size` only on success.
Result<Sidecar> get_sidecar(std::span<const std::byte> bytes, std::int32_t version,
                            std::size_t& size) {
  Sidecar sidecar;
  MessageReader in(bytes, MessageForm::kPlain);
  in.raw(kBodyAt);  // skips the header, which the caller checks
  sidecar.log_start = in.integer<Offset>();
  if (sidecar.log_start < 0) return damaged_at(kBodyAt, "log start is negative");
  ONCELOG_TRY(get_segments(in, sidecar.sealed));
  ONCELOG_TRY(get_segments(in, sidecar.replaced));
  ONCELOG_TRY(get_active(in, sidecar));
  ONCELOG_TRY(get_producers(in, version, sidecar));
  if (!in.failed()) ONCELOG_TRY(get_snapshots(in, sidecar));
  if (version > kSidecarVersionMin) {
    for_each_summary(sidecar, [&](SidecarSegment& segment) {
      if (segment.aborted_count > 0) segment.aborted_hash = in.integer<std::uint64_t>();
    });
    ONCELOG_TRY(get_epochs(in, sidecar));
  }
  if (version > kSidecarVersionWithoutBatches) ONCELOG_TRY(get_recent_batches(in, sidecar));
  if (in.failed()) return damaged_at(in.position(), "sidecar entry count exceeds its size");
  size = in.position();
  return sidecar;
}

}  // namespace

void add_aborted(SidecarSegment& segment, const AbortedTxn& txn) {
  const bool is_first = segment.aborted_count++ == 0;
  segment.aborted_from =
      is_first ? txn.first_offset : std::min(segment.aborted_from, txn.first_offset);
  if (!is_first && segment.aborted_hash == 0) return;
  // Without the last stable offset, which no read uses and which Kafka may derive differently.
  std::array<std::byte, 32> bytes{};
  store_be(std::span(bytes), 0, segment.aborted_hash);
  store_be(std::span(bytes), 8, txn.producer_id);
  store_be(std::span(bytes), 16, txn.first_offset);
  store_be(std::span(bytes), 24, txn.last_offset);
  segment.aborted_hash = xxh3_64(bytes);
}

void set_aborted(SidecarSegment& segment, const TxnIndex& index) {
  segment.aborted_count = 0;
  segment.aborted_from = kNoOffset;
  segment.aborted_hash = 0;
  for (std::size_t i = 0; i < index.size(); ++i)
    add_aborted(segment, index.entry(i));
}

bool matches_aborted(const SidecarSegment& segment, const TxnIndex& index) {
  SidecarSegment found;
  set_aborted(found, index);
  return found.aborted_count == segment.aborted_count &&
         found.aborted_from == segment.aborted_from &&
         (segment.aborted_hash == 0 || found.aborted_hash == segment.aborted_hash);
}

Sidecar with_producers(Sidecar sidecar, const CapturedProducers& producers) {
  sidecar.producers = list_producers(*producers.table);
  sidecar.recent_batches = producers.recent_batches;
  sidecar.active.last_stable_offset = producers.last_stable_offset;
  return sidecar;
}

std::vector<std::byte> encode_sidecar(const Sidecar& sidecar) {
  const std::vector<RecentBatch>& recent = sidecar.recent_batches.all();
  Writer out(kBodyAt + (sidecar.sealed.size() + sidecar.replaced.size() + 2) * kSegmentBytes +
             sidecar.producers.size() * (kProducerBytesMin + sizeof(TimestampMs) + kBatchBytes) +
             sidecar.snapshots.size() * kSnapshotBytes + recent.size() * kRecentBatchBytes);
  out.put_bytes(std::as_bytes(std::span(kSidecarMagic)));
  out.put(kSidecarVersion);
  out.put(std::uint64_t{0});  // the hash, set below
  out.put(sidecar.log_start);
  for (const std::vector<SidecarSegment>* segments : {&sidecar.sealed, &sidecar.replaced}) {
    out.put_count(segments->size());
    for (const SidecarSegment& segment : *segments)
      put_segment(out, segment);
  }
  put_segment(out, sidecar.active.segment);
  out.put(sidecar.active.offset);
  out.put(sidecar.active.last_stable_offset);
  out.put(sidecar.active.unsynced_bytes_max);
  out.put(sidecar.active.recovery_point);
  out.put_count(sidecar.producers.size());
  for (const auto& [producer_id, entry] : sidecar.producers)
    put_producer(out, producer_id, entry);
  out.put_count(sidecar.snapshots.size());
  for (const Offset offset : sidecar.snapshots)
    out.put(offset);
  for_each_summary(sidecar, [&](const SidecarSegment& segment) {
    if (segment.aborted_count > 0) out.put(segment.aborted_hash);
  });
  out.put_count(sidecar.epochs.entries().size());
  for (const EpochEntry& entry : sidecar.epochs.entries()) {
    out.put(entry.epoch);
    out.put(entry.start_offset);
  }
  put_recent_batches(out, recent);
  store_be(out.written(), kHashAt, xxh3_64(out.written().subspan(kBodyAt)));
  return std::move(out).take();
}

Result<Sidecar> decode_leading_sidecar(std::span<const std::byte> bytes, std::size_t& size) {
  if (bytes.size() < kBodyAt) return damaged_at(bytes.size(), "sidecar is truncated");
  const auto magic = std::as_bytes(std::span(kSidecarMagic));
  if (!std::equal(magic.begin(), magic.end(), bytes.begin())) {
    return damaged_at(0, "not a sidecar");
  }
  const auto version = load_be<std::int32_t>(bytes, kSidecarVersionAt);
  if (version < kSidecarVersionMin || version > kSidecarVersion) {
    return unknown_version_error(ErrorCode::kDamaged, " of the sidecar")
        .at({}, static_cast<std::int64_t>(kSidecarVersionAt));
  }
  size = bytes.size();  // the format has no length, so the body is parsed before it is verified
  Result<Sidecar> sidecar = get_sidecar(bytes, version, size);
  if (load_be<std::uint64_t>(bytes, kHashAt) != xxh3_64(bytes.first(size).subspan(kBodyAt))) {
    return damaged_at(kHashAt, "sidecar has a wrong checksum");
  }
  return sidecar;
}

Result<Sidecar> decode_sidecar(std::span<const std::byte> bytes) {
  std::size_t size = 0;
  Result<Sidecar> sidecar = decode_leading_sidecar(bytes, size);
  if (sidecar.ok() && size != bytes.size()) return damaged_at(size, "sidecar has trailing bytes");
  return sidecar;
}

Hash128 chain_header(const Hash128& previous, std::span<const std::byte> header) {
  ONCELOG_ASSERT(header.size() == kBatchHeaderBytes);
  std::array<std::byte, 16 + kBatchHeaderBytes> bytes{};
  store_be(std::span(bytes), 0, previous.high);
  store_be(std::span(bytes), 8, previous.low);
  std::copy(header.begin(), header.end(), bytes.begin() + 16);
  return xxh3_128(bytes);
}

}  // namespace oncelog
