// Checks the header and the records of one batch.
#include "recovery/inspect/verify_batch.h"

#include <cerrno>
#include <utility>
#include <vector>

#include "recovery/analysis/replay.h"
#include "storage/format/legacy_batch.h"
#include "storage/format/record.h"
#include "storage/format/record_check.h"

namespace oncelog {
namespace {

constexpr int kCodecBitsMax = 4;

void check_header(const BatchHeader& header, std::vector<std::string>& out) {
  if (header.codec_bits() > kCodecBitsMax) {
    out.push_back("unknown compression codec " + std::to_string(header.codec_bits()));
  }
  if (header.record_count > std::int64_t{header.last_offset_delta} + 1) {
    out.push_back(std::to_string(header.record_count) + " records in a batch of " +
                  std::to_string(std::int64_t{header.last_offset_delta} + 1) + " offsets");
  }
  if (header.is_transactional() && !header.has_producer()) {
    out.emplace_back("transactional batch has no producer id");
  }
  if (header.has_producer() && header.producer_epoch < 0) {
    out.emplace_back("batch has a producer id but no producer epoch");
  }
  // A coordinator writes transactional offset commits without a sequence.
  if (header.has_producer() && !header.is_control() && !header.is_transactional() &&
      header.base_sequence < 0) {
    out.emplace_back("batch has a producer id but no base sequence");
  }
}

/// Checks that each record is complete, that offsets increase, and that the records fill the batch.
Status check_records(const ScannedBatch& batch) {
  if (batch.header.magic < 2) return read_records_of(batch.bytes).status();
  const auto are_valid = [&header = batch.header](std::span<const std::byte> records) {
    return header.record_count >= 0 && check_stored_records(header, records).ok();
  };
  const bool is_compressed = batch.header.codec_bits() != 0;
  if (!is_compressed && are_valid(batch.bytes.subspan(kBatchHeaderBytes))) return {};
  ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch.bytes));
  if (is_compressed) {
    ONCELOG_TRY_ASSIGN(const PlainRecords plain, plain_records(view, {}));
    if (are_valid(plain.bytes)) return {};
  }
  // The report has the error that a consumer would get, and offsets instead of deltas.
  ONCELOG_TRY_ASSIGN(RecordReader reader, RecordReader::open(view));
  Offset before = batch.header.base_offset - 1;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto record, reader.next());
    if (!record) return {};
    if (record->offset <= before || record->offset > batch.header.last_offset()) {
      return make_error(ErrorCode::kInvalidRecord,
                        "invalid record offset " + std::to_string(record->offset) + " after " +
                            std::to_string(before) + " in a batch that ends at " +
                            std::to_string(batch.header.last_offset()));
    }
    before = record->offset;
  }
}

}  // namespace

bool exceeds_decode_limit(const Error& error) {
  // The codecs report their limit as kCorruptBatch, because a producer must receive that code.
  return error.code == ErrorCode::kMessageTooLarge ||
         (error.code == ErrorCode::kCorruptBatch && error.sys_errno == EMSGSIZE);
}

void VerifyRecorder::add(VerifyFinding finding) {
  const bool error = finding.severity == Severity::kError;
  std::size_t& listed = error ? errors_listed_ : notes_listed_;
  if (listed < options_.findings_max) {
    ++listed;
    report_.findings.push_back(std::move(finding));
  } else {
    ++(error ? report_.errors_dropped : report_.notes_dropped);
  }
}

void VerifyRecorder::check_batch(const std::string& file, const ScannedBatch& batch) {
  const BatchHeader& header = batch.header;
  ++report_.batches;
  report_.records += header.record_count;
  report_.bytes += header.size_bytes();
  if (options_.on_progress) options_.on_progress(header.size_bytes());
  std::vector<std::string> faults;
  if (header.magic == 2) check_header(header, faults);
  if (!options_.deep && header.codec_bits() != 0) {
    ++report_.compressed_batches_skipped;
  } else if (const Status records = faults.empty() ? check_records(batch) : Status{};
             !records.ok()) {
    if (exceeds_decode_limit(records.error())) {
      ++report_.batches_over_limit;
      add({file, batch.position, header.base_offset, Severity::kNote,
           "the CRC is valid, but the records were not checked: " + records.error().message});
      return;
    }
    faults.push_back(records.error().message);
  }
  // Kafka fails to load a log with a marker that it cannot decode.
  if (header.is_control() && faults.empty()) {
    if (const auto marker = marker_of(batch); !marker.ok())
      faults.push_back("control record cannot be read: " + marker.error().message);
  }
  if (!faults.empty()) report_.affected_records += header.record_count;
  for (std::string& what : faults)
    add({file, batch.position, header.base_offset, Severity::kError, std::move(what)});
}

void VerifyRecorder::check_contents(const std::string& file, const ScannedBatch& batch, Offset from,
                                    const std::function<Status(const RecordView&)>& check) {
  const Result<RecordBatchView> view = RecordBatchView::parse(batch.bytes);
  if (!view.ok() || view->header().is_control()) return;
  const Result<Records> read = read_records(*view);
  if (!read.ok()) return;  // `check_batch` reports malformed records
  for (const RecordView& record : read->records) {
    const Status valid = record.offset < from ? Status() : check(record);
    if (valid.ok()) continue;
    const bool is_valid_in_kafka = valid.error().code == ErrorCode::kUnsupported;
    if (!is_valid_in_kafka) ++report_.affected_records;
    add({file, batch.position, record.offset,
         is_valid_in_kafka ? Severity::kNote : Severity::kError, valid.error().message});
  }
}

}  // namespace oncelog
