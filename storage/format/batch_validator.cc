// Validates the batches of an append.
#include "storage/format/batch_validator.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <span>
#include <string>
#include <utility>

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/format/codec.h"
#include "storage/format/legacy_batch.h"
#include "storage/format/record_check.h"

namespace oncelog {
namespace {

Error invalid(std::string what) {
  return make_error(ErrorCode::kInvalidRecord, std::move(what));
}

Error corrupt(std::string what) {
  return make_error(ErrorCode::kCorruptBatch, std::move(what));
}

/// Whether `rest` begins with a complete batch.
Result<bool> starts_with_batch(std::span<const std::byte> rest, AppendOrigin origin) {
  if (rest.size() < kBatchLogOverheadBytes) return false;
  const auto length = load_be<std::int32_t>(rest, batch_field::kBatchLength.offset);
  if (length < kLegacySizeMinV0) {
    return corrupt("batch length " + std::to_string(length) + " is too small");
  }
  if (rest.size() < batch_field::kMagic.end()) return false;
  const auto magic = load_be<std::int8_t>(rest, batch_field::kMagic.offset);
  if (magic < 0 || magic > 2) return corrupt("magic is " + std::to_string(magic));
  if (magic < 2) {
    const auto code =
        origin == AppendOrigin::kClient ? ErrorCode::kInvalidRecord : ErrorCode::kUnsupportedFormat;
    return make_error(code, "batches of magic " + std::to_string(magic) + " are read-only");
  }
  if (length < kBatchLengthMin) {
    return corrupt("batch length " + std::to_string(length) + " is too small");
  }
  return static_cast<std::size_t>(length) <= rest.size() - kBatchLogOverheadBytes;
}

/// The checks that apply to batches of every origin.
Status check_batch(const RecordBatchView& batch, const ValidationRules& rules) {
  const BatchHeader& header = batch.header();
  if (rules.origin == AppendOrigin::kClient && header.base_offset != 0) {
    return invalid("base offset is " + std::to_string(header.base_offset) + ", must be 0");
  }
  if (rules.origin != AppendOrigin::kReplica && header.size_bytes() > rules.message_bytes_max) {
    return make_error(ErrorCode::kMessageTooLarge,
                      "batch of " + std::to_string(header.size_bytes()) + " bytes, at most " +
                          std::to_string(rules.message_bytes_max) +
                          " are allowed by max.message.bytes");
  }
  if (!batch.crc_matches()) return corrupt("CRC does not match");
  if (!codec_from_bits(header.codec_bits())) {
    return make_error(ErrorCode::kUnsupportedCompression,
                      "codec " + std::to_string(header.codec_bits()) + " is unknown");
  }
  if (header.last_offset_delta < 0 || header.record_count < 0 ||
      header.record_count - 1 > header.last_offset_delta) {
    return invalid("record count " + std::to_string(header.record_count) +
                   " is inconsistent with last offset delta " +
                   std::to_string(header.last_offset_delta));
  }
  return {};
}

/// Without a producer id, epoch and sequence are ignored: clients leave -1 or 0 there. Sequences
/// are checked for clients only, so a coordinator's batch needs none.
Status check_producer_fields(const BatchHeader& header, AppendOrigin origin) {
  if (!header.has_producer()) {
    if (header.is_transactional()) return invalid("transactional batch without a producer id");
    return {};
  }
  if (header.producer_epoch < 0) {
    return invalid("producer epoch is " + std::to_string(header.producer_epoch));
  }
  if (origin == AppendOrigin::kClient && header.base_sequence < 0 && !header.is_control()) {
    return invalid("base sequence is " + std::to_string(header.base_sequence));
  }
  return {};
}

/// Checks the header of the single batch that a client or coordinator appends.
Status check_leader_header(const BatchHeader& header, AppendOrigin origin) {
  if (header.record_count == 0) return invalid("batch without records");
  if (header.record_count - 1 != header.last_offset_delta) {
    return invalid("record count " + std::to_string(header.record_count) +
                   " is not last offset delta " + std::to_string(header.last_offset_delta) +
                   " plus one");
  }
  ONCELOG_TRY(check_producer_fields(header, origin));
  if (!header.is_control()) return {};
  if (header.has_delete_horizon()) return invalid("transaction marker has a delete horizon");
  if (origin == AppendOrigin::kClient) return invalid("control batch from a client");
  if (header.record_count != 1 || !header.has_producer() || !header.is_transactional()) {
    return invalid("control batch must hold exactly one transaction marker and a producer id");
  }
  return {};
}

/// Decodes the marker in a control batch's first record. Returns nullopt for data batches, other
/// control types and empty batches.
Result<std::optional<EndTxnMarker>> marker_of(const RecordBatchView& batch,
                                              const DecompressLimits& limits) {
  if (!batch.header().is_control() || batch.header().record_count == 0) {
    return std::optional<EndTxnMarker>{};
  }
  ONCELOG_TRY_ASSIGN(RecordReader reader, RecordReader::open(batch, limits));
  ONCELOG_TRY_ASSIGN(const std::optional<RecordView> record, reader.next());
  if (!record) return std::optional<EndTxnMarker>{};
  return decode_end_txn_marker(*record);
}

void add_batch(ValidatedAppend& out, const ValidatedBatch& batch) {
  out.batches.push_back(batch);
  out.max_timestamp = std::max(out.max_timestamp, batch.header.max_timestamp);
}

/// The offsets of a replica's batches must be non-negative, not overflow, and increase (I5).
Status check_offsets(const BatchHeader& header, Offset expected_offset) {
  const bool usable =
      header.base_offset >= 0 &&
      header.base_offset < std::numeric_limits<Offset>::max() - header.last_offset_delta;
  if (usable && header.base_offset >= expected_offset) return {};
  return make_error(ErrorCode::kOffsetsOutOfOrder,
                    "base offset " + std::to_string(header.base_offset) + " where " +
                        std::to_string(expected_offset) + " or more was expected")
      .with_offset(header.base_offset);
}

Status validate_replica(std::span<const std::byte> rest, const ValidationRules& rules,
                        ValidatedAppend& out) {
  Offset expected_offset = 0;
  while (!rest.empty()) {
    ONCELOG_TRY_ASSIGN(const RecordBatchView batch, RecordBatchView::parse(rest));
    ONCELOG_TRY(check_offsets(batch.header(), expected_offset));
    if (batch.header().codec_bits() == 0)
      ONCELOG_TRY(check_stored_records(batch.header(), batch.payload()));
    ONCELOG_TRY_ASSIGN(const auto marker, marker_of(batch, rules.limits));
    add_batch(out, {batch.header(), marker,
                    rules.hashes_content ? hash_or_placeholder(batch) : kNoContentHash});
    expected_offset = batch.header().next_offset();
    rest = rest.subspan(batch.bytes().size());
  }
  return {};
}

/// Sets the timestamps of a validated batch, and rebuilds it if necessary. Returns whether it
/// has changed.
Result<bool> finish_leader_batch(Buffer& bytes, const RecordBatchView& batch,
                                 const CheckedRecords& records, const ValidationRules& rules) {
  const bool stamped = rules.timestamp_type == TimestampType::kLogAppendTime;
  const TimestampMs max_timestamp = stamped ? rules.now_ms : records.max_timestamp;
  const auto codec = static_cast<Codec>(batch.header().codec_bits());
  const Codec target = batch.header().is_control() ? codec : rules.target_codec.value_or(codec);
  // Rebuilding drops a producer's delete horizon, which would let compaction remove tombstones
  // early.
  if (target == codec && !batch.header().has_delete_horizon()) {
    return set_max_timestamp(bytes.mutable_bytes(), rules.timestamp_type, max_timestamp);
  }
  BatchHeader header = batch.header();
  const int kept = batch_attribute::kTransactional;
  const int stamp = stamped ? int{batch_attribute::kLogAppendTime} : 0;
  header.attributes = static_cast<std::int16_t>((header.attributes & kept) | stamp);
  header.max_timestamp = max_timestamp;
  const auto plain = rebase_timestamps(header, records);
  bytes = assemble_batch(header, plain, target, rules.compression_level);
  if (static_cast<std::int64_t>(bytes.size()) > rules.message_bytes_max) {
    return make_error(ErrorCode::kMessageTooLarge,
                      "recompressed batch has " + std::to_string(bytes.size()) +
                          " bytes, at most " + std::to_string(rules.message_bytes_max) +
                          " are allowed by max.message.bytes");
  }
  return true;
}

Status validate_leader(Buffer& bytes, const RecordBatchView& batch, const ValidationRules& rules,
                       ValidatedAppend& out) {
  ONCELOG_TRY(check_leader_header(batch.header(), rules.origin));
  Result<CheckedRecords> records =
      check_leader_records(batch, {.client = rules.origin == AppendOrigin::kClient,
                                   .keys_required = rules.compacted,
                                   .timestamp_type = rules.timestamp_type,
                                   .now_ms = rules.now_ms,
                                   .before_max_ms = rules.timestamp_before_max_ms,
                                   .after_max_ms = rules.timestamp_after_max_ms,
                                   .limits = rules.limits});
  if (!records.ok()) return std::move(records).failure();
  ValidatedBatch stored{batch.header(), {}};
  if (rules.hashes_content) stored.content_hash = hash_content(batch.header(), records->plain);
  if (batch.header().is_control()) {
    ONCELOG_TRY_ASSIGN(stored.marker, marker_of(batch, rules.limits));
    if (!stored.marker) return invalid("control record is not a transaction marker");
  }
  ONCELOG_TRY_ASSIGN(const bool has_changed, finish_leader_batch(bytes, batch, *records, rules));
  if (has_changed) stored.header = decode_header(bytes.bytes()).value();
  if (rules.timestamp_type == TimestampType::kLogAppendTime) out.log_append_time = rules.now_ms;
  add_batch(out, stored);
  return {};
}

}  // namespace

Status validate_append(Buffer& bytes, const ValidationRules& rules, ValidatedAppend& out) {
  std::optional<RecordBatchView> last;
  std::size_t count = 0;
  std::span<const std::byte> rest = bytes.bytes();
  for (; !rest.empty(); ++count) {
    ONCELOG_TRY_ASSIGN(const bool is_complete, starts_with_batch(rest, rules.origin));
    if (!is_complete) break;
    ONCELOG_TRY_ASSIGN(last, RecordBatchView::parse(rest));
    ONCELOG_TRY(check_batch(*last, rules));
    rest = rest.subspan(last->bytes().size());
  }
  bytes.shrink(bytes.size() - rest.size());
  if (rules.origin == AppendOrigin::kReplica) {
    ONCELOG_TRY(validate_replica(bytes.bytes(), rules, out));
  } else if (count == 1) {
    ONCELOG_TRY(validate_leader(bytes, *last, rules, out));
  } else {
    return invalid("append of " + std::to_string(count) + " batches, must be one");
  }
  if (static_cast<std::int64_t>(bytes.size()) > rules.segment_bytes_max) {
    return make_error(ErrorCode::kRecordListTooLarge,
                      "append of " + std::to_string(bytes.size()) + " bytes, at most " +
                          std::to_string(rules.segment_bytes_max) + " are allowed");
  }
  return {};
}

bool is_costly_to_validate(std::span<const std::byte> bytes, const ValidationRules& rules) {
  constexpr std::size_t kReplicaBytesMax = 256 << 10;
  if (rules.origin == AppendOrigin::kReplica) return bytes.size() > kReplicaBytesMax;
  const Result<RecordBatchView> batch = RecordBatchView::parse(bytes);
  return batch.ok() && (batch->header().codec_bits() != 0 ||
                        rules.target_codec.value_or(Codec::kNone) != Codec::kNone);
}

}  // namespace oncelog
