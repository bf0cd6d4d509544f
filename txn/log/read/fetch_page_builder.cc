// Fetch pages: collecting batches.
#include "txn/log/read/fetch_page_builder.h"

#include <algorithm>
#include <functional>
#include <limits>
#include <unordered_map>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/legacy_batch.h"

namespace oncelog {
namespace {

/// A buffer may grow to this size in anticipation of later reads.
constexpr std::size_t kMemoryStepBytes = std::size_t{4} << 20;

/// Returns the part of `bytes` that starts at the first aligned address.
std::span<std::byte> aligned_part(std::vector<std::byte>& bytes) {
  void* begin = bytes.data();
  std::size_t size = bytes.size();
  if (std::align(FetchPageBuilder::kMemoryAlignment, 1, begin, size) == nullptr) return {};
  return std::span(bytes).last(size);
}

}  // namespace

std::int64_t FetchBuffer::memory_bytes() const {
  std::size_t bytes = bytes_.capacity() + rebuilt_.capacity() * sizeof(Buffer) +
                      batches_.capacity() * sizeof(RecordBatchView) +
                      verdicts_.capacity() * sizeof(BatchVerdict) +
                      aborted_.capacity() * sizeof(AbortedRange);
  for (const Buffer& batch : rebuilt_)
    bytes += batch.size();
  return static_cast<std::int64_t>(bytes);
}

FetchPageBuilder::FetchPageBuilder(FetchBuffer& buffer, const FetchRequest& request,
                                   DiskAccess& access)
    : buffer_(buffer), request_(request), access_(access) {
  buffer_.rebuilt_.clear();
  buffer_.batches_.clear();
  buffer_.verdicts_.clear();
  buffer_.aborted_.clear();
}

Result<ReadableSegmentPtr> FetchPageBuilder::open(const LogSegment& segment,
                                                  bool with_indexes) const {
  if (access_.may_wait()) return segment.open(with_indexes);
  if (ReadableSegmentPtr open = segment.if_open(with_indexes)) return open;
  return access_.miss();
}

const BatchHeader& FetchPageBuilder::header(std::size_t i) const {
  ONCELOG_ASSERT(i < count_);
  return request_.file_ranges_only ? headers_.at(i) : buffer_.batches_[i].header();
}

std::span<std::byte> FetchPageBuilder::memory(std::size_t bytes, std::size_t bytes_wanted) {
  const std::span<std::byte> memory = aligned_part(buffer_.bytes_);
  if (memory.size() >= bytes) return memory;
  const std::size_t step_max = std::max(kMemoryStepBytes, 2 * memory.size());
  // Geometric growth: a page over many small segments asks for a little more for each one.
  const std::size_t least = std::max(bytes, memory.size() + memory.size() / 2);
  std::vector<std::byte> larger(std::max(least, std::min(bytes_wanted, step_max)) +
                                kMemoryAlignment);
  const std::span<std::byte> larger_memory = aligned_part(larger);
  std::copy(memory.begin(), memory.end(), larger_memory.begin());
  for (RecordBatchView& batch : buffer_.batches_) {
    const std::byte* const begin = batch.bytes().data();
    const std::less<> before;  // copied batches are in other allocations
    if (before(begin, memory.data()) || !before(begin, memory.data() + memory.size())) continue;
    const auto at = static_cast<std::size_t>(begin - memory.data());
    batch = RecordBatchView::parse(larger_memory.subspan(at, batch.bytes().size())).value();
  }
  buffer_.bytes_.swap(larger);
  return larger_memory;
}

void FetchPageBuilder::add(const RecordBatchView& batch) {
  count_batch(batch.header());
  memory_used_ =
      static_cast<std::size_t>(batch.bytes().data() - buffer_.bytes_.data()) + batch.bytes().size();
  buffer_.batches_.push_back(batch);
}

void FetchPageBuilder::add_range(const std::shared_ptr<File>& file, std::int64_t position,
                                 std::int64_t bytes) {
  const bool adjoins = !ranges_.empty() && ranges_.back().file == file &&
                       ranges_.back().position + ranges_.back().bytes == position;
  if (adjoins) {
    ranges_.back().bytes += bytes;
  } else {
    ranges_.push_back({file, position, bytes});
  }
}

Status FetchPageBuilder::add(const ScannedBatch& batch, const std::shared_ptr<File>& file) {
  if (request_.file_ranges_only) {
    add_to_range(batch.header);
    add_range(file, batch.position, batch.header.size_bytes());
    return {};
  }
  Buffer copy;
  if (batch.header.magic < 2) {
    if (!request_.convert_legacy) {
      return make_error(ErrorCode::kUnsupportedFormat, "the batch has a legacy format")
          .with_offset(batch.header.base_offset);
    }
    ONCELOG_TRY_ASSIGN(copy, convert_legacy(batch.header, batch.bytes));
  } else {
    copy = Buffer::copy_of(batch.bytes);
  }
  ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(copy.bytes()));
  buffer_.rebuilt_.push_back(std::move(copy));  // moving does not relocate its bytes
  buffer_.batches_.push_back(view);
  count_batch(batch.header);
  return {};
}

std::optional<std::int64_t> FetchPageBuilder::position_of(const Place& wanted) const {
  const Place& end = buffer_.end_;
  const bool same = end.view == wanted.view && end.generation == wanted.generation &&
                    end.offset == wanted.offset && end.segment_base == wanted.segment_base;
  return same ? std::optional(end.position) : std::nullopt;
}

void FetchPageBuilder::assign_verdicts(const std::vector<OngoingTxn>& undecided) {
  struct Transactions {
    Offset aborted_until = kNoOffset;  // the last abort marker of those begun so far
    Offset open_from = std::numeric_limits<Offset>::max();
  };
  std::unordered_map<ProducerId, Transactions> producers;
  for (const OngoingTxn& txn : undecided) {
    Offset& from = producers[txn.producer_id].open_from;
    from = std::min(from, txn.first_offset);
  }
  const auto verdict_of = [&producers](const BatchHeader& batch) {
    if (batch.is_control()) return BatchVerdict::kControl;
    if (!batch.is_transactional()) return BatchVerdict::kNonTransactional;
    const auto found = producers.find(batch.producer_id);
    if (found == producers.end()) return BatchVerdict::kCommitted;
    if (batch.last_offset() < found->second.aborted_until) return BatchVerdict::kAborted;
    return batch.base_offset >= found->second.open_from ? BatchVerdict::kOpen
                                                        : BatchVerdict::kCommitted;
  };
  auto next = aborted().begin();
  for (std::size_t i = 0; i < count(); ++i) {
    for (; next != aborted().end() && next->first_offset <= header(i).base_offset; ++next) {
      Offset& until = producers[next->producer_id].aborted_until;
      until = std::max(until, next->last_offset);
    }
    verdicts().push_back(verdict_of(header(i)));
  }
}

FetchPage FetchPageBuilder::finish() {
  FetchPage page;
  page.batches_ = buffer_.batches_;
  page.verdicts_ = buffer_.verdicts_;
  page.aborted_ = buffer_.aborted_;
  page.file_ranges_ = std::move(ranges_);
  page.isolation_ = request_.isolation;
  page.bytes = stored_bytes_;
  return page;
}

}  // namespace oncelog
