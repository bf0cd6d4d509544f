// Encodes events, and hashes the content of batches.
//
// FORMAT  little-endian: kind, log, batch kind, flags (1 byte each), epoch 2, mark 2, coordinator
// epoch 4, base sequence 4, records 4, bytes 4, then 8 bytes each: batch, content, producer id,
// offset, second, third, timestamp, XXH3 of all before it. Flags: 1 transactional, 2 duplicate, 4
// durability kDurable, 8 and 16 visibility.
#include "tools/torture/check/event.h"

#include <bit>
#include <cstring>

#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"

#include "storage/base/xxh3.h"
#include "tools/common/process/packed.h"

namespace oncelog::torture {
namespace {

static_assert(std::endian::native == std::endian::little);

constexpr std::size_t kChecksumAt = kEventBytes - 8;
constexpr std::size_t kContentAt = 17;
constexpr std::uint16_t kMark = 0x7e0c;
constexpr auto kLastKind = static_cast<std::uint8_t>(Event::Kind::kCompacted);

class Writer {
 public:
  explicit Writer(EncodedEvent& out) : out_(&out) {}
  template <class T>
  void put(T value) {
    std::memcpy(out_->data() + at_, &value, sizeof(value));
    at_ += sizeof(value);
  }
  std::size_t at() const { return at_; }

 private:
  EncodedEvent* out_;
  std::size_t at_ = 0;
};

std::uint8_t flags_of(const Event& event) {
  const unsigned flags = (event.transactional ? 1U : 0U) | (event.duplicate ? 2U : 0U) |
                         (event.durability == Durability::kDurable ? 4U : 0U) |
                         (static_cast<unsigned>(event.visibility) << 3U);
  return static_cast<std::uint8_t>(flags);
}

/// The marker in a control batch; nothing in any other.
std::optional<EndTxnMarker> marker_of(const RecordBatchView& batch) {
  if (!batch.header().is_control()) return std::nullopt;
  const Result<Records> records = read_records(batch);
  if (!records.ok() || records->records.empty()) return std::nullopt;
  const Result<std::optional<EndTxnMarker>> marker =
      decode_end_txn_marker(records->records.front());
  return marker.ok() ? *marker : std::nullopt;
}

}  // namespace

EncodedEvent encode(const Event& event) {
  EncodedEvent out{};
  Writer writer(out);
  writer.put(static_cast<std::uint8_t>(event.kind));
  writer.put(event.log);
  writer.put(static_cast<std::uint8_t>(event.batch_kind));
  writer.put(flags_of(event));
  writer.put(event.epoch);
  writer.put(kMark);
  writer.put(event.coordinator_epoch);
  writer.put(event.base_sequence);
  writer.put(event.records);
  writer.put(event.bytes);
  writer.put(event.batch);
  writer.put(event.content);
  writer.put(event.producer_id);
  writer.put(event.offset);
  writer.put(event.second);
  writer.put(event.third);
  writer.put(event.timestamp);
  writer.put(xxh3_64(std::span(out).first(kChecksumAt)));
  return out;
}

std::optional<Event> decode(std::span<const std::byte> bytes) {
  if (bytes.size() < kEventBytes) return std::nullopt;
  std::uint64_t checksum = 0;
  std::memcpy(&checksum, bytes.data() + kChecksumAt, sizeof(checksum));
  if (checksum != xxh3_64(bytes.first(kChecksumAt))) return std::nullopt;
  Event event;
  tools::PackReader reader(bytes.first(kChecksumAt));
  std::uint8_t kind = 0;
  std::uint8_t batch_kind = 0;
  std::uint8_t flags = 0;
  std::uint16_t mark = 0;
  reader.get(kind);
  reader.get(event.log);
  reader.get(batch_kind);
  reader.get(flags);
  reader.get(event.epoch);
  reader.get(mark);
  reader.get(event.coordinator_epoch);
  reader.get(event.base_sequence);
  reader.get(event.records);
  reader.get(event.bytes);
  reader.get(event.batch);
  reader.get(event.content);
  reader.get(event.producer_id);
  reader.get(event.offset);
  reader.get(event.second);
  reader.get(event.third);
  reader.get(event.timestamp);
  const unsigned visibility = flags >> 3U;
  if (mark != kMark || kind > kLastKind || event.log >= kLogsMax ||
      batch_kind > static_cast<std::uint8_t>(BatchKind::kAbort) ||
      visibility > static_cast<unsigned>(Visibility::kEmbedder)) {
    return std::nullopt;
  }
  event.kind = static_cast<Event::Kind>(kind);
  event.batch_kind = static_cast<BatchKind>(batch_kind);
  event.transactional = (flags & 1U) != 0;
  event.duplicate = (flags & 2U) != 0;
  event.durability = (flags & 4U) != 0 ? Durability::kDurable : Durability::kWritten;
  event.visibility = static_cast<Visibility>(visibility);
  return event;
}

std::uint64_t content_of(std::span<const std::byte> batch) {
  return batch.size() < kBatchHeaderBytes ? 0 : xxh3_64(batch.subspan(kContentAt));
}

Event submission_of(std::span<const std::byte> batch) {
  Event event;
  event.kind = Event::Kind::kSubmitted;
  const Result<RecordBatchView> view = RecordBatchView::parse(batch);
  if (!view.ok()) return event;
  const BatchHeader& header = view->header();
  event.transactional = header.is_transactional();
  event.epoch = header.producer_epoch;
  event.base_sequence = header.base_sequence;
  event.records = header.last_offset_delta + 1;
  event.bytes = static_cast<std::uint32_t>(view->bytes().size());
  event.content = content_of(view->bytes());
  event.producer_id = header.producer_id;
  event.timestamp = header.max_timestamp;
  if (const std::optional<EndTxnMarker> marker = marker_of(*view)) {
    event.batch_kind =
        marker->type == ControlType::kCommit ? BatchKind::kCommit : BatchKind::kAbort;
    event.coordinator_epoch = marker->coordinator_epoch;
  }
  return event;
}

}  // namespace oncelog::torture
