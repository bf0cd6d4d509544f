// Changes the segment list and builds the offset snapshot.
#include "txn/log/segment/segment_set.h"

#include <algorithm>

namespace oncelog {

TailReaders SegmentSet::readers_from(Offset offset) const {
  const std::size_t index = list_->floor(offset);
  if (index == all().size() || !all()[index]->was_in_page(offset)) return TailReaders::kNone;
  return all()[index]->pinned_by_page(offset) ? TailReaders::kFileRanges : TailReaders::kSockets;
}

void inherit_pages(const SegmentList& list, const SegmentList& previous) {
  for (const std::shared_ptr<LogSegment>& segment : list.segments) {
    const std::size_t index = previous.floor(segment->base_offset());
    if (index < previous.segments.size() &&
        previous.segments[index]->base_offset() == segment->base_offset())
      segment->inherit_pages(*previous.segments[index]);
  }
}

void SegmentSet::load(const std::shared_ptr<SegmentList>& list, LocalStart start,
                      Offset high_watermark) {
  if (list_ != nullptr) inherit_pages(*list, *list_);
  local_start_ = start.offset;
  high_watermark_ = high_watermark;
  readable_end_ = stable_end_ = kUnlimited;
  next_generation();
  replace(list);
}

void SegmentSet::replace(const std::shared_ptr<SegmentList>& list) {
  list_ = list;
  active_ = list->segments.back().get();
  view_.publish_segments(list);
}

void SegmentSet::limit_reads(Offset end) {
  readable_end_ = end;
  high_watermark_ = std::min(high_watermark_, end);
  // Readers cannot see the abort markers in hidden segments, so those transactions count as open.
  for (std::size_t i = all().size(); i > 0; --i) {
    const SidecarSegment& summary = all()[i - 1]->summary();
    if (summary.base_offset < end) break;
    if (summary.aborted_count > 0) stable_end_ = std::min(stable_end_, summary.aborted_from);
  }
}

void SegmentSet::stop_reads() {
  reads_stopped_ = true;
  next_generation();
}

OffsetSnapshot SegmentSet::offsets(const Watermarks& written, const OngoingTxns& txns) const {
  OffsetSnapshot offsets;
  offsets.local_start.offset = local_start_;
  offsets.high_watermark = high_watermark_;
  offsets.last_stable = std::min(txns.last_stable(local_start_, high_watermark_),
                                 std::max(stable_end_, local_start_));
  offsets.durable_end = std::min(written.durable_end(), readable_end_);
  offsets.written_end = std::min(written.written_end(), readable_end_);
  offsets.file_end = std::min(written.file_end(), readable_end_);
  offsets.generation = generation_;
  offsets.open = !reads_stopped_;
  return offsets;
}

}  // namespace oncelog
