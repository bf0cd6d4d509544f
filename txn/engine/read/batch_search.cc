// A window doubles while it holds no batch of the producer.
#include "txn/engine/read/batch_search.h"

#include <algorithm>
#include <cstdint>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"
#include "txn/engine/read/resident_file.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSearchPageBytes = 256 << 10;

/// The end of the offsets that a batch can have if `later` follows it. Sequences wrap, so the
/// nearer direction counts.
std::optional<Offset> end_before(const BatchHeader& wanted, BatchSearch::Anchor later) {
  constexpr Sequence kDistanceMax = 1 << 30;
  const Sequence distance = decrement_sequence(later.sequence, wanted.last_sequence());
  if (distance == 0 || distance > kDistanceMax) return std::nullopt;
  return later.offset - distance + 1;
}

}  // namespace

std::optional<BatchSearch> BatchSearch::create(const BatchHeader& wanted, Anchor later,
                                               bool has_stored_timestamp) {
  const std::optional<Offset> end = end_before(wanted, later);
  if (!end || *end <= 0) return std::nullopt;
  return BatchSearch(wanted, *end, has_stored_timestamp && wanted.max_timestamp >= 0);
}

Status BatchSearch::find_start(const LogReader& reader) {
  const TimestampMs timestamp = has_stored_timestamp_ ? wanted_.max_timestamp : kEarliestTimestamp;
  ONCELOG_TRY_ASSIGN(const TimestampOffset first,
                     reader.offset_for_timestamp(timestamp, Isolation::kAcknowledged));
  // A failed write may have discarded the later batch.
  ONCELOG_TRY_ASSIGN(const TimestampOffset last,
                     reader.offset_for_timestamp(kLatestTimestamp, Isolation::kAcknowledged));
  end_ = std::min(end_, last.offset);
  start_ = first.offset == kNoOffset ? end_ : first.offset;
  search_below(end_);
  return {};
}

void BatchSearch::search_below(Offset end) {
  end_ = end;
  next_ = window_ = std::max(start_, end - window_size_);
  is_done_ = has_met_earlier_ || end_ <= start_;
}

/// Returns whether the rest of the window has to be read.
bool BatchSearch::examine(const BatchHeader& header) {
  if (header.producer_id != wanted_.producer_id || header.is_control()) return true;
  if (header.producer_epoch == wanted_.producer_epoch) {
    if (header.base_sequence == wanted_.base_sequence &&
        header.last_sequence() == wanted_.last_sequence()) {
      found_ = header;
      is_done_ = true;
      return false;
    }
    if (const auto end = end_before(wanted_, {header.base_offset, header.base_sequence})) {
      search_below(std::min(window_, *end));
      return false;
    }
  }
  has_met_earlier_ = true;
  return true;
}

Status BatchSearch::step(const LogReader& reader) {
  ONCELOG_ASSERT(!is_done_);
  if (start_ == kNoOffset) return find_start(reader);
  FetchBuffer buffer;
  DiskAccess access;
  const std::int64_t bytes_max = end_ - next_ == 1 ? 0 : kSearchPageBytes;
  const Result<FetchPage> page =
      reader.fetch({.offset = next_, .bytes_max = bytes_max, .isolation = Isolation::kAcknowledged},
                   buffer, access);
  // Retention has moved the log start.
  if (!page.ok() && page.error().code == ErrorCode::kOffsetOutOfRange) {
    const Offset before = start_;
    has_met_earlier_ = false;
    ONCELOG_TRY(find_start(reader));
    if (start_ > before) return {};
  }
  ONCELOG_TRY(page.status());
  for (const RecordBatchView& batch : page->batches()) {
    if (!examine(batch.header())) return {};
  }
  const bool has_advanced = page->next_offset > next_;
  next_ = page->next_offset;
  if (has_advanced && next_ < end_) return {};
  window_size_ = 2 * (end_ - window_);
  search_below(window_);
  return {};
}

}  // namespace oncelog
