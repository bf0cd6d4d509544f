// Parses v2 record batches and iterates over their records.
#include "oncelog/record_batch.h"

#include <string>
#include <utility>

#include "storage/format/batch_header.h"
#include "storage/format/codec.h"
#include "storage/format/record.h"
#include "storage/format/record_fields.h"
#include "storage/format/sequence.h"

namespace oncelog {
namespace {

Error corrupt(std::string what, const BatchHeader& header) {
  return make_error(ErrorCode::kCorruptBatch, std::move(what)).with_offset(header.base_offset);
}

Error at_record(Error error, const BatchHeader& header, std::int32_t index) {
  error.message = "record " + std::to_string(index) + " of " + std::to_string(header.record_count) +
                  ": " + error.message;
  return std::move(error).with_offset(header.base_offset);
}

/// Out of line, so that the success path of `next` stays short.
[[gnu::cold, gnu::noinline]] Failure record_failure(RecordFault fault, const BatchHeader& header,
                                                    std::int32_t index, std::int32_t headers_max) {
  return Failure(at_record(fault == RecordFault::kHeaderLimit
                               ? count_limit_error("headers", headers_max)
                               : make_error(ErrorCode::kInvalidRecord, describe(fault)),
                           header, index));
}

[[gnu::cold, gnu::noinline]] Failure trailing_bytes_failure(std::size_t bytes,
                                                            const BatchHeader& header) {
  return Failure(at_record(make_error(ErrorCode::kInvalidRecord,
                                      std::to_string(bytes) + " bytes follow the last record"),
                           header, header.record_count));
}

}  // namespace

Result<RecordBatchView> RecordBatchView::parse(std::span<const std::byte> bytes) {
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(bytes));
  if (header.magic != 2) return corrupt("magic is " + std::to_string(header.magic), header);
  if (header.batch_length < kBatchLengthMin) {
    return corrupt("batch length " + std::to_string(header.batch_length) + " is too small", header);
  }
  if (static_cast<std::uint64_t>(header.size_bytes()) > bytes.size()) {
    return corrupt("batch of " + std::to_string(header.size_bytes()) + " bytes is truncated at " +
                       std::to_string(bytes.size()),
                   header);
  }
  return RecordBatchView(header, bytes.first(static_cast<std::size_t>(header.size_bytes())));
}

bool RecordBatchView::crc_matches() const {
  return batch_crc(bytes_) == header_.crc;
}

Result<PlainRecords> plain_records(const RecordBatchView& batch, const DecompressLimits& limits) {
  const BatchHeader& header = batch.header();
  PlainRecords out;
  out.bytes = batch.payload();
  // A batch emptied by compaction has nothing to decompress, whatever its codec bits say.
  if (out.bytes.empty() || header.codec_bits() == 0) return out;
  const auto codec = codec_from_bits(header.codec_bits());
  if (!codec) {
    return corrupt("codec " + std::to_string(header.codec_bits()) + " is unknown", header);
  }
  auto plain = decompress(*codec, out.bytes, {.bytes_max = limits.batch_bytes_max});
  if (!plain.ok()) return at_record(std::move(plain).error(), header, 0);
  out.storage = std::move(plain).value();
  out.bytes = out.storage;
  return out;
}

Result<RecordReader> RecordReader::open(const RecordBatchView& batch,
                                        const DecompressLimits& limits) {
  RecordReader out;
  out.header_ = batch.header();
  out.headers_max_ = limits.headers_max;
  if (out.header_.record_count < 0) {
    return make_error(ErrorCode::kInvalidRecord,
                      "record count is " + std::to_string(out.header_.record_count))
        .with_offset(out.header_.base_offset);
  }
  ONCELOG_TRY_ASSIGN(PlainRecords plain, plain_records(batch, limits));
  out.rest_ = plain.bytes;
  out.decompressed_ = std::move(plain.storage);
  return out;
}

// The record is built in the result, because moving it there would take longer than parsing it.
[[gnu::flatten]] Result<std::optional<RecordView>> RecordReader::next() {
  Result<std::optional<RecordView>> out = std::optional<RecordView>();
  if (read_count_ == header_.record_count) {
    if (!rest_.empty()) out = trailing_bytes_failure(rest_.size(), header_);
    return out;
  }
  RecordView& record = out->emplace();
  FieldCursor cursor(rest_);
  ParsedRecord parsed;
  const RecordFault fault = parse_record(cursor, RecordRules::kAsStored, parsed, &record.headers,
                                         headers_max_ - header_count_);
  if (fault != RecordFault::kNone) {
    out = record_failure(fault, header_, read_count_, headers_max_);
    return out;
  }
  header_count_ += parsed.header_count;
  rest_ = cursor.rest();
  ++read_count_;

  record.offset =
      static_cast<Offset>(static_cast<std::uint64_t>(header_.base_offset) +
                          static_cast<std::uint64_t>(std::int64_t{parsed.offset_delta}));
  record.timestamp = record_timestamp(header_, parsed.timestamp_delta);
  if (header_.base_sequence >= 0)
    record.sequence = increment_sequence(header_.base_sequence, parsed.offset_delta);
  if (parsed.key) record.key.emplace(parsed.key->data(), parsed.key->size());
  if (parsed.value) record.value.emplace(parsed.value->data(), parsed.value->size());
  return out;
}

Result<Records> read_records(const RecordBatchView& batch, const DecompressLimits& limits) {
  Records out;
  const auto keep = [&out](RecordView&& record) { out.records.push_back(std::move(record)); };
  ONCELOG_TRY_ASSIGN(out.storage, visit_records(batch, limits, keep));
  return out;
}

}  // namespace oncelog
