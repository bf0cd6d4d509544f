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

/// The first batch in `rest`, or nullopt if it is incomplete.
Result<std::optional<RecordBatchView>> take_batch(std::span<const std::byte> rest,
                                                  AppendOrigin origin) {
  const std::optional<RecordBatchView> incomplete;
  if (rest.size() < kBatchLogOverheadBytes) return incomplete;
  const auto length = load_be<std::int32_t>(rest, batch_field::kBatchLength.offset);
  if (length < kLegacySizeMinV0) {
    return corrupt("batch length " + std::to_string(length) + " is too small");
  }
  if (rest.size() < batch_field::kMagic.end()) return incomplete;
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
  if (static_cast<std::size_t>(length) > rest.size() - kBatchLogOverheadBytes) return incomplete;
  ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(rest));
  return std::optional<RecordBatchView>(view);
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
                          std::to_string(rules.message_bytes_max) + " are allowed");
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

void add_batch(ValidatedAppend& out, const BatchHeader& header, std::int64_t position,
               const std::optional<EndTxnMarker>& marker) {
  out.batches.push_back(header);
  out.positions.push_back(position);
  out.markers.push_back(marker);
  out.max_timestamp = std::max(out.max_timestamp, header.max_timestamp);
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

Status validate_replica(ValidatedAppend& out, const ShortVector<RecordBatchView>& batches,
                        const ValidationRules& rules) {
  Offset expected_offset = 0;
  std::int64_t position = 0;
  for (const RecordBatchView& batch : batches) {
    ONCELOG_TRY(check_offsets(batch.header(), expected_offset));
    ONCELOG_TRY(check_stored_records(batch));
    ONCELOG_TRY_ASSIGN(const auto marker, marker_of(batch, rules.limits));
    add_batch(out, batch.header(), position, marker);
    expected_offset = batch.header().next_offset();
    position += batch.header().size_bytes();
  }
  return {};
}

/// Sets the timestamps of a validated batch, and rebuilds it if necessary.
Status finish_leader_batch(ValidatedAppend& out, const RecordBatchView& batch,
                           const CheckedRecords& records, const ValidationRules& rules) {
  const bool stamped = rules.timestamp_type == TimestampType::kLogAppendTime;
  const TimestampMs max_timestamp = stamped ? rules.now_ms : records.max_timestamp;
  const auto codec = static_cast<Codec>(batch.header().codec_bits());
  const Codec target = batch.header().is_control() ? codec : rules.target_codec.value_or(codec);
  // Rebuilding drops a producer's delete horizon, which would let compaction remove tombstones
  // early.
  if (target == codec && !batch.header().has_delete_horizon()) {
    set_max_timestamp(out.bytes.mutable_bytes(), rules.timestamp_type, max_timestamp);
  } else {
    BatchHeader header = batch.header();
    const int kept = batch_attribute::kTransactional;
    const int stamp = stamped ? int{batch_attribute::kLogAppendTime} : 0;
    header.attributes = static_cast<std::int16_t>((header.attributes & kept) | stamp);
    header.max_timestamp = max_timestamp;
    const auto plain = rebase_timestamps(header, records);
    out.bytes = assemble_batch(header, plain, target, rules.compression_level);
    if (static_cast<std::int64_t>(out.bytes.size()) > rules.message_bytes_max) {
      return make_error(ErrorCode::kMessageTooLarge,
                        "recompressed batch has " + std::to_string(out.bytes.size()) + " bytes");
    }
  }
  if (stamped) out.log_append_time = rules.now_ms;
  return {};
}

Status validate_leader(ValidatedAppend& out, const ShortVector<RecordBatchView>& batches,
                       const ValidationRules& rules) {
  if (batches.size() != 1) {
    return invalid("append of " + std::to_string(batches.size()) + " batches, must be one");
  }
  const RecordBatchView& batch = batches.front();
  ONCELOG_TRY(check_leader_header(batch.header(), rules.origin));
  ONCELOG_TRY_ASSIGN(const CheckedRecords records,
                     check_leader_records(batch, {.client = rules.origin == AppendOrigin::kClient,
                                                  .keys_required = rules.compacted,
                                                  .timestamp_type = rules.timestamp_type,
                                                  .now_ms = rules.now_ms,
                                                  .before_max_ms = rules.timestamp_before_max_ms,
                                                  .after_max_ms = rules.timestamp_after_max_ms,
                                                  .limits = rules.limits}));
  ONCELOG_TRY_ASSIGN(const auto marker, marker_of(batch, rules.limits));
  if (batch.header().is_control() && !marker)
    return invalid("control record is not a transaction marker");
  ONCELOG_TRY(finish_leader_batch(out, batch, records, rules));
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(out.bytes.bytes()));
  add_batch(out, header, 0, marker);
  return {};
}

}  // namespace

Result<ValidatedAppend> validate_append(Buffer bytes, const ValidationRules& rules) {
  ShortVector<RecordBatchView> batches;
  std::span<const std::byte> rest = bytes.bytes();
  while (!rest.empty()) {
    ONCELOG_TRY_ASSIGN(const std::optional<RecordBatchView> batch, take_batch(rest, rules.origin));
    if (!batch) break;
    ONCELOG_TRY(check_batch(*batch, rules));
    rest = rest.subspan(batch->bytes().size());
    batches.push_back(*batch);
  }
  ValidatedAppend out;
  out.bytes_ignored = static_cast<std::int64_t>(rest.size());
  bytes.shrink(bytes.size() - rest.size());
  out.bytes = std::move(bytes);  // the views stay valid: moving a Buffer keeps its address

  ONCELOG_TRY(rules.origin == AppendOrigin::kReplica ? validate_replica(out, batches, rules)
                                                     : validate_leader(out, batches, rules));
  if (static_cast<std::int64_t>(out.bytes.size()) > rules.segment_bytes_max) {
    return make_error(ErrorCode::kRecordListTooLarge,
                      "append of " + std::to_string(out.bytes.size()) + " bytes, at most " +
                          std::to_string(rules.segment_bytes_max) + " are allowed");
  }
  return out;
}

}  // namespace oncelog
