// Derives a segment's summary for the sidecar, its offset index and its time index from a scan.
//
// As in Kafka, a batch gets an offset index entry if strictly more than the index interval was
// written since the last entry, not counting the batch itself. A time index entry is added at the
// same points if the largest timestamp has grown.
// THREADS  a value; one thread.
#pragma once

#include <cstdint>
#include <memory>

#include "index/offset_index.h"
#include "index/sidecar.h"
#include "index/time_index.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct SegmentBuildOptions {
  std::int64_t index_interval_bytes = 4096;
  std::int64_t segment_index_bytes = 10485760;
};

class SegmentBuild {
 public:
  /// An empty segment.
  SegmentBuild(Offset base_offset, const SegmentBuildOptions& options);
  /// Continues after a known prefix of a segment, given its summary and index entries.
  SegmentBuild(const SidecarSegment& prefix, std::unique_ptr<OffsetIndex> offset_index,
               std::unique_ptr<TimeIndex> time_index, const SegmentBuildOptions& options);

  /// REQUIRES: batches in file order.
  void add(const ScannedBatch& batch);
  /// As `add`, for a caller that needs only the indexes: the summary gets no header chain and no
  /// last header.
  void add_to_indexes(const ScannedBatch& batch);
  /// Forces an index entry for the next batch, which follows a corrupt range that readers cannot
  /// scan.
  void index_next() { index_next_ = true; }

  const SidecarSegment& summary() const { return summary_; }
  Offset next_offset() const;
  const OffsetIndex& offset_index() const { return *offset_index_; }
  const TimeIndex& time_index() const { return *time_index_; }
  std::unique_ptr<OffsetIndex> take_offset_index() { return std::move(offset_index_); }
  std::unique_ptr<TimeIndex> take_time_index() { return std::move(time_index_); }
  /// Adds the final time index entry that a sealed segment has.
  void close_time_index();

 private:
  SidecarSegment summary_;
  SegmentBuildOptions options_;
  std::unique_ptr<OffsetIndex> offset_index_;
  std::unique_ptr<TimeIndex> time_index_;
  std::int64_t bytes_since_entry_ = 0;
  bool index_next_ = false;
};

}  // namespace oncelog
