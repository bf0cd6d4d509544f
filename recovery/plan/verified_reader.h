// The one reader for work that derives state from stored batches: compaction, index rebuilds,
// truncation, copies and scrubs.
//
// It checks each batch's CRC and offset order, and compares the segment with its summary. The
// summary's header chain covers the fields that no CRC does, but is known only for the whole
// segment. The batches are therefore provisional until `next` reports the end: the caller must not
// publish or store anything that it derived from them earlier. Their offsets always ascend and stay
// within the summary's range, so they are safe to add to an index.
//
// LIFETIME  borrows the file. THREADS  one at a time; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// The first difference between a segment and its summary.
struct SegmentFault {
  InvalidReason reason = InvalidReason::kHeader;
  Error error;  ///< kDamaged, with the path, position and first affected offset
  /// Set if only the header chain shows the fault, so that its position is unknown. No batch of the
  /// segment below this offset can be trusted, because its base offset may have changed.
  Offset unconfirmed_end = kNoOffset;
};

/// The offset after a segment's last batch, or its base offset if it is empty.
inline Offset end_offset_of(const SidecarSegment& summary) {
  return summary.last_offset == kNoOffset ? summary.base_offset : summary.last_offset + 1;
}

struct VerifiedReadOptions {
  /// Skips the records and their CRCs. The header chain still covers every header field.
  bool headers_only = false;
  /// Small, because each segment gets a new buffer, and its page faults cost more than the read.
  std::size_t chunk_bytes = 128 << 10;
  /// An earlier summary of the same segment. Reading starts at its end.
  const SidecarSegment* after = nullptr;
};

class VerifiedReader {
 public:
  /// Reads the first `summary.size` bytes of `file`.
  VerifiedReader(File& file, const SidecarSegment& summary,
                 const VerifiedReadOptions& options = {});

  /// The next batch, valid until the next call, or nullopt once the whole segment has matched.
  /// Errors: I/O errors; kDamaged, which sets `fault`. After an error, call only `fault`.
  Result<std::optional<ScannedBatch>> next();
  /// Verifies the remaining batches. Errors: those of `next`.
  Status finish();

  const std::optional<SegmentFault>& fault() const { return fault_; }
  /// The end of the last valid batch.
  std::int64_t position() const { return position_; }

 private:
  Status add(const ScannedBatch& batch);
  Status check_end();
  Error fail(InvalidReason reason, std::string what);

  File& file_;
  const SidecarSegment summary_;
  SegmentScanner scanner_;
  std::int64_t position_ = 0;
  Offset next_offset_ = 0;
  Hash128 chain_;
  bool has_offset_gap_ = false;
  /// The position and expected offset of the last valid batch, if it follows an offset gap.
  std::optional<std::pair<std::int64_t, Offset>> after_gap_;
  std::optional<SegmentFault> fault_;
};

}  // namespace oncelog
