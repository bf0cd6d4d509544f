// Compares a scan of a segment with its summary.
#include "recovery/plan/verified_reader.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

ScanOptions scan_options_for(const SidecarSegment& summary, const VerifiedReadOptions& options) {
  ScanOptions scan;
  scan.end = summary.size;
  scan.segment_base = summary.base_offset;
  scan.headers_only = options.headers_only;
  scan.chunk_bytes = options.chunk_bytes;
  if (options.after != nullptr) {
    scan.begin = options.after->size;
    scan.expected_offset = end_offset_of(*options.after);
  }
  return scan;
}

}  // namespace

VerifiedReader::VerifiedReader(File& file, const SidecarSegment& summary,
                               const VerifiedReadOptions& options)
    : file_(file),
      summary_(summary),
      scanner_(file, scan_options_for(summary, options)),
      position_(scanner_.position()),
      next_offset_(scanner_.next_offset()),
      chain_(options.after == nullptr ? Hash128() : options.after->headers_hash) {}

Result<std::optional<ScannedBatch>> VerifiedReader::next() {
  ONCELOG_ASSERT(!fault_);
  Result<std::optional<ScannedBatch>> out = scanner_.next();  // returned without a copy
  if (out.ok()) {
    const std::optional<ScannedBatch>& batch = *out;
    if (Status valid = batch ? add(*batch) : check_end(); !valid.ok())
      out = std::move(valid).failure();
  }
  return out;
}

Status VerifiedReader::add(const ScannedBatch& batch) {
  const BatchHeader& header = batch.header;
  if (header.last_offset() > summary_.last_offset) {
    return fail(InvalidReason::kOffsetOrder,
                "the batch ends at offset " + std::to_string(header.last_offset()) +
                    ", past the segment's last offset " + std::to_string(summary_.last_offset));
  }
  if (batch.bytes.size() >= kBatchHeaderBytes) {
    chain_ = chain_header(chain_, batch.bytes.first(kBatchHeaderBytes));
  } else {  // an entry of magic 0 or 1
    BatchHeaderBytes padded{};
    std::ranges::copy(batch.bytes, padded.begin());
    chain_ = chain_header(chain_, padded);
  }
  after_gap_.reset();
  if (header.base_offset != next_offset_) after_gap_.emplace(position_, next_offset_);
  has_offset_gap_ = has_offset_gap_ || after_gap_.has_value();
  position_ = batch.end();
  next_offset_ = header.next_offset();
  return {};
}

Status VerifiedReader::finish() {
  while (true) {
    const Result<std::optional<ScannedBatch>> batch = next();
    if (!batch.ok() || !*batch) return batch.status();
  }
}

Status VerifiedReader::check_end() {
  if (const std::optional<InvalidBatch>& invalid = scanner_.invalid_batch()) {
    if (invalid->kind != InvalidReason::kOffsetOrder || !after_gap_)
      return fail(invalid->kind, invalid->what);
    // A base offset that became too high shows only at the next batch.
    std::tie(position_, next_offset_) = *after_gap_;
    return fail(invalid->kind, "the base offset of this batch or the next one is corrupt");
  }
  if (position_ != summary_.size) {
    return fail(InvalidReason::kTruncated, "holds " + std::to_string(position_) +
                                               " bytes of batches, not " +
                                               std::to_string(summary_.size));
  }
  if (chain_ == summary_.headers_hash) return {};
  // Without an offset gap, no base offset can have changed.
  const bool has_gap = has_offset_gap_ || next_offset_ != end_offset_of(summary_);
  fault_ = SegmentFault{InvalidReason::kHeader,
                        make_error(ErrorCode::kDamaged,
                                   "a batch's offset or leader epoch changed after it was written")
                            .at(file_.path(), 0)
                            .with_offset(summary_.base_offset),
                        has_gap ? end_offset_of(summary_) : summary_.base_offset};
  return fault_->error;
}

Error VerifiedReader::fail(InvalidReason reason, std::string what) {
  fault_ = SegmentFault{reason, make_error(ErrorCode::kDamaged, std::move(what))
                                    .at(file_.path(), position_)
                                    .with_offset(next_offset_)};
  return fault_->error;
}

}  // namespace oncelog
