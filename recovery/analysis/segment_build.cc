// Derives a segment's summary and indexes from its batches.
#include "recovery/analysis/segment_build.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

SegmentBuild::SegmentBuild(Offset base_offset, const SegmentBuildOptions& options)
    : options_(options),
      offset_index_(std::make_unique<OffsetIndex>(base_offset, options.segment_index_bytes)),
      time_index_(std::make_unique<TimeIndex>(base_offset, options.segment_index_bytes)) {
  summary_.base_offset = base_offset;
}

SegmentBuild::SegmentBuild(const SidecarSegment& prefix, std::unique_ptr<OffsetIndex> offset_index,
                           std::unique_ptr<TimeIndex> time_index,
                           const SegmentBuildOptions& options)
    : summary_(prefix),
      options_(options),
      offset_index_(std::move(offset_index)),
      time_index_(std::move(time_index)),
      bytes_since_entry_(offset_index_->bytes_since_last_entry(prefix.size)) {}

Offset SegmentBuild::next_offset() const {
  return summary_.last_offset == kNoOffset ? summary_.base_offset : summary_.last_offset + 1;
}

void SegmentBuild::add(const ScannedBatch& batch) {
  add_to_indexes(batch);
  BatchHeaderBytes& head = summary_.last_batch_header;
  if (batch.bytes.size() >= head.size()) {
    std::memcpy(head.data(), batch.bytes.data(), head.size());
  } else {  // an entry of magic 0 or 1
    head.fill(std::byte{0});
    std::ranges::copy(batch.bytes, head.begin());
  }
  summary_.headers_hash = chain_header(summary_.headers_hash, head);
}

void SegmentBuild::add_to_indexes(const ScannedBatch& batch) {
  ONCELOG_ASSERT(batch.position >= summary_.size);
  const BatchHeader& header = batch.header;
  if (summary_.last_batch_position < 0) summary_.first_batch_timestamp = header.max_timestamp;
  if (header.max_timestamp > summary_.largest_timestamp) {
    summary_.largest_timestamp = header.max_timestamp;
    summary_.largest_timestamp_offset = header.last_offset();
  }
  if (bytes_since_entry_ > options_.index_interval_bytes || index_next_) {
    if (!offset_index_->is_full()) offset_index_->append(header.last_offset(), batch.position);
    if (summary_.largest_timestamp >= 0) {
      time_index_->maybe_append(summary_.largest_timestamp, summary_.largest_timestamp_offset);
    }
    bytes_since_entry_ = 0;
    index_next_ = false;
  }
  bytes_since_entry_ += header.size_bytes();
  summary_.size = batch.end();
  summary_.last_offset = header.last_offset();
  summary_.last_batch_position = batch.position;
}

void SegmentBuild::close_time_index() {
  if (summary_.largest_timestamp < 0) return;
  time_index_->maybe_append(summary_.largest_timestamp, summary_.largest_timestamp_offset, true);
}

}  // namespace oncelog
