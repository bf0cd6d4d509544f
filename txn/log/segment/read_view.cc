// The read view: sequence lock and segment list.
#include "txn/log/segment/read_view.h"

#include <algorithm>
#include <limits>
#include <numeric>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

std::size_t SegmentList::floor(Offset offset) const {
  const auto above = std::upper_bound(
      segments.begin(), segments.end(), offset,
      [](Offset value, const std::shared_ptr<LogSegment>& s) { return value < s->base_offset(); });
  if (above == segments.begin()) return segments.size();
  return static_cast<std::size_t>(above - segments.begin()) - 1;
}

std::size_t SegmentList::next_with_aborted(std::size_t first, Offset to) const {
  ONCELOG_ASSERT(first <= aborted_from_.size());
  const std::size_t sealed = aborted_from_onwards_.size();
  if (first < sealed && aborted_from_onwards_[first] >= to) first = sealed;
  const auto begin = aborted_from_.begin() + static_cast<std::ptrdiff_t>(first);
  const auto found =
      std::find_if(begin, aborted_from_.end(), [to](Offset from) { return from < to; });
  return static_cast<std::size_t>(found - aborted_from_.begin());
}

Offset limit_of(Isolation isolation, const OffsetSnapshot& offsets) {
  switch (isolation) {
    case Isolation::kReadUncommitted:
      return offsets.high_watermark;
    case Isolation::kReadCommitted:
      return offsets.last_stable;
    case Isolation::kLogEnd:
      return offsets.written_end;
    case Isolation::kAcknowledged:
      return offsets.acknowledged_end;
    case Isolation::kUnsynced:
      return offsets.unsynced_end;
  }
  return offsets.last_stable;
}

Error busy_if_reloading(const OffsetSnapshot& offsets, Error error) {
  const bool is_file_error = error.code == ErrorCode::kNotFound ||
                             error.code == ErrorCode::kDamaged || error.code == ErrorCode::kIo;
  if (!offsets.reloading || !is_file_error) return error;
  return make_error(ErrorCode::kBusy, "the log is being truncated; retry")
      .at(std::move(error.path));
}

ReadView::ReadView()
    : id_([] {
        static std::atomic<std::uint64_t> views{0};
        return views.fetch_add(1, std::memory_order_relaxed) + 1;
      }()) {}

OffsetSnapshot ReadView::offsets() const {
  while (true) {
    const std::uint64_t before = sequence_.load(std::memory_order_acquire);
    if ((before & 1) != 0) continue;
    OffsetSnapshot offsets;
    offsets.local_start.offset = local_start_.load(std::memory_order_acquire);
    offsets.last_stable = last_stable_.load(std::memory_order_acquire);
    offsets.high_watermark = high_watermark_.load(std::memory_order_acquire);
    offsets.durable_end = durable_end_.load(std::memory_order_acquire);
    offsets.written_end = written_end_.load(std::memory_order_acquire);
    offsets.file_end = file_end_.load(std::memory_order_acquire);
    offsets.acknowledged_end = acknowledged_end_.load(std::memory_order_acquire);
    offsets.unsynced_end = unsynced_end_.load(std::memory_order_acquire);
    offsets.generation = generation_.load(std::memory_order_acquire);
    offsets.open = open_.load(std::memory_order_acquire);
    offsets.reloading = reloading_.load(std::memory_order_acquire);
    if (sequence_.load(std::memory_order_acquire) == before) return offsets;
  }
}

void ReadView::note_exposed(Offset end) const {
  Offset known = exposed_end_.load(std::memory_order_acquire);
  while (known < end && !exposed_end_.compare_exchange_weak(known, end)) {
  }
}

void ReadView::publish(const OffsetSnapshot& offsets) {
  ONCELOG_ASSERT(offsets.last_stable <= offsets.high_watermark);  // I3
  ONCELOG_ASSERT(offsets.high_watermark <= offsets.written_end);  // I3
  ONCELOG_ASSERT(offsets.durable_end <= offsets.written_end);     // I2
  const std::uint64_t sequence = sequence_.load(std::memory_order_relaxed);
  sequence_.store(sequence + 1, std::memory_order_release);
  local_start_.store(offsets.local_start.offset, std::memory_order_release);
  last_stable_.store(offsets.last_stable, std::memory_order_release);
  high_watermark_.store(offsets.high_watermark, std::memory_order_release);
  durable_end_.store(offsets.durable_end, std::memory_order_release);
  written_end_.store(offsets.written_end, std::memory_order_release);
  file_end_.store(offsets.file_end, std::memory_order_release);
  acknowledged_end_.store(offsets.acknowledged_end, std::memory_order_release);
  unsynced_end_.store(offsets.unsynced_end, std::memory_order_release);
  generation_.store(offsets.generation, std::memory_order_release);
  open_.store(offsets.open, std::memory_order_release);
  reloading_.store(offsets.reloading, std::memory_order_release);
  sequence_.store(sequence + 2, std::memory_order_release);
}

void ReadView::publish_segments(const std::shared_ptr<SegmentList>& list) {
  ONCELOG_ASSERT(!list->segments.empty());
  constexpr Offset kNever = std::numeric_limits<Offset>::max();
  list->aborted_from_.clear();
  for (const std::shared_ptr<LogSegment>& segment : list->segments) {
    const SidecarSegment& summary = segment->summary();
    list->aborted_from_.push_back(summary.aborted_count == 0 ? kNever : summary.aborted_from);
  }
  // The active segment can still gain entries, so it is always searched.
  if (!list->aborted_from_.empty()) list->aborted_from_.back() = 0;
  std::vector<Offset>& onwards = list->aborted_from_onwards_;
  onwards = list->aborted_from_;
  if (!onwards.empty()) onwards.pop_back();
  std::partial_sum(onwards.rbegin(), onwards.rend(), onwards.rbegin(),
                   [](Offset a, Offset b) { return std::min(a, b); });
  list_.set(list);
}

}  // namespace oncelog
