// The fast path that parses a segment's batches in place, and the scan for file ranges and all
// else.
#include "txn/log/read/segment_reader.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"

namespace oncelog {
namespace {

constexpr std::int64_t kHeaderBytes = kBatchHeaderBytes;
/// A smaller read would be no faster.
constexpr std::int64_t kReadBytesMin = 2048;
/// Up to this distance, reading all bytes before the wanted batch is cheaper than reading only
/// their headers.
constexpr std::int64_t kLeadBytesMax = 16 << 10;
/// The size of one read: a typical page. Smaller reads are slower, and larger ones no longer fit in
/// the CPU cache when their CRCs are checked.
constexpr std::int64_t kReadBytesMax = (1 << 20) + kLeadBytesMax;
constexpr std::int64_t kHeaderChunkBytes = 4096;
/// The largest read for the headers of file ranges. The scanner adds up to 64 bytes to align it.
constexpr std::int64_t kHeaderRunBytes = (64 << 10) - 64;
/// From this size on, a small read for each header costs less than copying the batches.
constexpr std::int64_t kLargeBatchBytes = 6 << 10;
/// How far before the wanted batch the one question to the page cache may begin.
constexpr std::int64_t kLookBackBytesMax = 64 << 10;

/// REQUIRES: `batch` holds at least a header.
std::int64_t size_of(std::span<const std::byte> batch) {
  ONCELOG_ASSERT(std::ssize(batch) >= kHeaderBytes);
  const auto length = load_be<std::int32_t>(batch, batch_field::kBatchLength.offset);
  return std::int64_t{length} + std::int64_t{kBatchLogOverheadBytes};
}

}  // namespace

SegmentReader::SegmentReader(const LogSegment& segment, const FetchRequest& request, Offset stop,
                             FetchPageBuilder& page)
    : segment_(segment),
      request_(request),
      stop_(stop),
      end_offset_(end_offset_of(request)),
      page_(page),
      size_(segment.size()),
      expected_(segment.base_offset()) {}

Result<SegmentRead> SegmentReader::read(std::optional<std::int64_t> begin) {
  if (!page_.has_room_for_file()) {
    result_.full = true;
    return result_;
  }
  ONCELOG_TRY_ASSIGN(open_, page_.open(segment_, !begin));
  limit_read_ahead();
  const bool checks_cache = checks_residency(begin);
  const ByteSpan expected = checks_cache ? expected_reads(begin) : ByteSpan();
  file_ = checks_cache ? &resident_.emplace(*open_, segment_.unverified(), size_, expected.bytes,
                                            page_.access())
                       : open_->file.get();
  if (open_->indexes != nullptr) result_.fault = open_->indexes->fault;
  verifies_ = request_.verify_crc;
  if (request_.file_ranges_only) {
    if (resident_) ONCELOG_TRY(resident_->require(expected.position, expected.bytes));
    const std::int64_t position = first_position(begin);
    ONCELOG_TRY(decide_range_check(position, wanted_from(position)));
  }
  const std::size_t first = page_.count();
  Result<SegmentRead> read = read_batches(begin);
  if (read.ok() && request_.verify_epochs && !read->fault && has_gap_from(first)) {
    ONCELOG_TRY(confirm_offsets());
    read->fault = result_.fault;
  }
  if (read.ok() && request_.file_ranges_only && verifies_ && first_position_ >= 0)
    segment_.unverified().remove(first_position_, read->position);
  return read;
}

/// Reads ahead no further than the header of the batch that follows the end offset in the index. A
/// reader that has its position does not load the index for that.
void SegmentReader::limit_read_ahead() {
  if (!request_.end_offset || open_->indexes == nullptr) return;
  if (const auto last = open_->indexes->offset->range_of(end_offset_).last)
    read_ahead_end_ = *last + kHeaderBytes;
}

/// A position at or shortly before the first batch of the page.
std::int64_t SegmentReader::first_position(std::optional<std::int64_t> begin) const {
  return begin ? *begin : open_->indexes->offset->range_of(request_.offset).begin;
}

/// The bytes that the read will probably need, so that the page cache is asked about them once.
/// For file ranges, they include those of the search for the first batch.
SegmentReader::ByteSpan SegmentReader::expected_reads(std::optional<std::int64_t> begin) const {
  const std::int64_t first = first_position(begin);
  ByteSpan span{first, std::clamp<std::int64_t>(wanted_from(first), 0, size_) + kLeadBytesMax};
  if (begin || !request_.file_ranges_only) return span;
  const OffsetIndex& index = *open_->indexes->offset;
  const std::int64_t lead = index.range_of(request_.offset).last.value_or(size_) - first;
  span.bytes +=
      std::clamp<std::int64_t>(lead + kHeaderChunkBytes - kLeadBytesMax, 0, kLookBackBytesMax);
  const std::int64_t back =
      first - BatchLocator::first_hint(index, request_.offset, checks_offsets()).position;
  return back <= kLookBackBytesMax ? ByteSpan{first - back, span.bytes + back} : span;
}

bool SegmentReader::checks_residency(std::optional<std::int64_t> begin) const {
  constexpr std::int64_t kLargeBytes = 128 << 10;
  if (page_.access().mode != DiskAccess::Mode::kLoadLarge) return true;
  if (request_.file_ranges_only && request_.range_check == RangeCheck::kWhenInDoubt) return true;
  return room() >= kLargeBytes && size_ - first_position(begin) >= kLargeBytes;
}

/// Whether this is the wanted batch, and may have moved up to the requested offset. Only the batch
/// before it shows that gap.
bool SegmentReader::needs_previous_batch(const BatchHeader& header) const {
  return request_.verify_epochs && header.last_offset() >= request_.offset &&
         segment_.unconfirmed_summary().has_value();
}

/// Whether an offset gap precedes a batch of the page, starting with that at index `first`, or the
/// batch that ended the page. A lowered base offset can leave a gap only after its batch.
bool SegmentReader::has_gap_from(std::size_t first) const {
  Offset next = std::min(std::max(request_.offset, segment_.base_offset()), previous_end_);
  for (std::size_t i = first; i < page_.count(); ++i) {
    if (page_.header(i).base_offset > next) return true;
    next = page_.header(i).next_offset();
  }
  return page_.count() > first && std::max(result_.withheld_from, unfitting_offset_) > next;
}

/// A corrupt base offset can move a batch within a gap, and a follower would keep it there. Only
/// the header chain shows that, so a sealed segment is read once in full.
Status SegmentReader::confirm_offsets() {
  const std::optional<SidecarSegment> summary = segment_.unconfirmed_summary();
  if (!summary) return {};
  if (!page_.access().may_wait()) return page_.access().miss();
  const std::shared_ptr<File> file = schedule_file(open_->file, IoClass::kReads);
  VerifiedReader reader(*file, *summary);
  Status matched = reader.finish();
  result_.fault = reader.fault();
  if (!matched.ok() && !result_.fault) return matched;
  if (!result_.fault || result_.fault->unconfirmed_end == kNoOffset)
    segment_.set_offsets_confirmed();
  return {};
}

/// Decides whether these bytes of file ranges need a CRC check. Call it before a read fills the
/// page cache.
Status SegmentReader::decide_range_check(std::int64_t first, std::int64_t bytes) {
  verifies_ = request_.range_check == RangeCheck::kAlways;
  decided_end_ = size_;
  const std::int64_t stored =
      open_->tail == nullptr ? size_ : std::min(size_, open_->tail->stored_end());
  if (request_.range_check == RangeCheck::kWhenInDoubt && first < stored) {
    const std::int64_t end = first + std::clamp<std::int64_t>(bytes, 1, stored - first);
    ONCELOG_ASSERT(resident_.has_value());
    ONCELOG_TRY(resident_->require(first, end - first));
    verifies_ = segment_.unverified().overlaps(first, end);
    decided_end_ = end;
  }
  DiskAccess& access = page_.access();
  if (verifies_ && !access.may_wait() && !access.may_verify_ranges) return access.miss();
  return {};
}

Result<SegmentRead> SegmentReader::read_batches(std::optional<std::int64_t> begin) {
  const bool in_place = !request_.file_ranges_only;
  if (!begin && in_place) {
    const OffsetIndex::Range range = open_->indexes->offset->range_of(request_.offset);
    const std::int64_t first = skip_to_tail(range.begin);
    ONCELOG_TRY_ASSIGN(const bool done,
                       walk(first, std::max(first, range.last.value_or(size_)), true));
    if (done) return result_;
    if (result_.position >= 0) return scan(position_);
  }
  if (begin) {
    expected_ = std::max(segment_.base_offset(), request_.offset);
  } else {
    ONCELOG_TRY_ASSIGN(const BatchLocator::Location found,
                       locator().find(*open_->indexes->offset, request_.offset));
    if (found.position < 0) return result_;
    begin = found.position;
    expected_ = found.base_offset;
    previous_end_ = found.previous_end;
  }
  if (in_place) {
    ONCELOG_TRY_ASSIGN(const bool done, walk(*begin, *begin, false));
    if (done) return result_;
    begin = position_;
  }
  return scan(*begin);
}

/// Moves a start position to the tail in memory if that has the wanted offset, which saves a read.
std::int64_t SegmentReader::skip_to_tail(std::int64_t position) const {
  if (open_->tail == nullptr) return position;
  const std::int64_t tail = open_->tail->stored_end();
  if (tail <= position || tail >= size_) return position;
  const Result<Offset> first = locator().offset_at(tail);
  return first.ok() && *first <= request_.offset ? tail : position;
}

/// The fast path: adds valid v2 batches. Returns false if the slow path must continue at
/// `position_`. With `is_hint`, `begin` comes from the index; if it proves wrong, this returns
/// false and has added nothing.
Result<bool> SegmentReader::walk(std::int64_t begin, std::int64_t near, bool is_hint) {
  position_ = begin;
  near_ = near;
  if (begin == 0) previous_end_ = segment_.base_offset();
  restart_buffer();
  while (position_ < size_) {
    if (page_.count() > 0 && room() < kHeaderBytes) {
      result_.full = true;
      return true;
    }
    ONCELOG_TRY_ASSIGN(const std::span<const std::byte> bytes, next_bytes());
    if (bytes.empty()) return false;
    const std::int64_t size = size_of(bytes);
    std::optional<RecordBatchView> batch;
    BatchHeader partial;
    if (std::ssize(bytes) >= size) {
      ONCELOG_TRY_ASSIGN(batch, RecordBatchView::parse(bytes));
    } else {
      ONCELOG_TRY_ASSIGN(partial, decode_header(bytes));
    }
    const BatchHeader& header = batch ? batch->header() : partial;
    // Before the wanted offset, a gap may also come from a corrupt header that was skipped.
    const bool is_bad_hint =
        is_hint && page_.count() == 0 && position_ > 0 &&
        (((position_ == begin || verifies()) && header.base_offset > request_.offset) ||
         (position_ == begin && needs_previous_batch(header)));
    switch (is_bad_hint ? Action::kFallBack : classify(header)) {
      case Action::kFallBack:
        return false;
      case Action::kStop:
        if (verifies() && page_.count() == 0) return false;  // the header may be corrupt
        result_.withheld_from = header.base_offset;
        result_.stopped = true;
        return true;
      case Action::kFull:
        unfitting_offset_ = header.base_offset;
        result_.full = true;
        if (page_.count() == 0) result_.bytes_needed = size;
        return true;
      case Action::kSkip:
        advance_past(header);
        previous_end_ = expected_;
        continue;
      case Action::kAdd:
        break;
    }
    near_ = position_;
    if (!batch) {
      ONCELOG_TRY_ASSIGN(const bool is_filled, fill(size));
      if (!is_filled) return false;
      continue;
    }
    if (verifies() && !is_intact(*batch)) return false;
    page_.add(*batch);
    advance_past(header);
    result_.position = position_;
    if (room() < 0) {  // the batch exceeded `bytes_max`
      result_.full = true;
      return true;
    }
  }
  const bool reaches_offset = segment_.next_offset() > request_.offset;
  return !is_hint || result_.position >= 0 || !reaches_offset;
}

/// Verifies the batch at `position_`. After a read error the slow path decides.
bool SegmentReader::is_intact(const RecordBatchView& batch) const {
  if (!batch.crc_matches()) return false;
  const BatchHeader& header = batch.header();
  if (header.base_offset == expected_) return true;
  const std::size_t end = memory_at_ + batch.bytes().size();
  const Result<Offset> successor = end + sizeof(Offset) <= memory_end_
                                       ? load_be<Offset>(memory_, end)
                                       : locator().offset_at(position_ + header.size_bytes());
  return successor.ok() && !is_displaced(header, expected_, *successor);
}

/// Returns the buffered bytes from `position_` on, at least a header. Empty if they cannot be a v2
/// batch.
Result<std::span<const std::byte>> SegmentReader::next_bytes() {
  const std::span<const std::byte> nothing;
  const std::int64_t rest = size_ - position_;
  if (rest < kHeaderBytes) return nothing;
  ONCELOG_TRY_ASSIGN(const bool is_filled, fill(kHeaderBytes));
  if (!is_filled) return nothing;
  const std::span<const std::byte> bytes = memory_.subspan(memory_at_, memory_end_ - memory_at_);
  const auto length = load_be<std::int32_t>(bytes, batch_field::kBatchLength.offset);
  const bool is_v2 = load_be<std::int8_t>(bytes, batch_field::kMagic.offset) == 2;
  return is_v2 && length >= kBatchLengthMin && size_of(bytes) <= rest ? bytes : nothing;
}

/// Buffers at least `bytes` from `position_` on, and reads ahead as far as the page has room.
/// Returns false if the file ends first.
Result<bool> SegmentReader::fill(std::int64_t bytes) {
  const auto have = [this] { return static_cast<std::int64_t>(memory_end_ - memory_at_); };
  if (have() >= bytes) return true;
  const std::int64_t rest = size_ - position_;
  const std::int64_t lead = std::max<std::int64_t>(near_ - position_, 0);
  const std::int64_t wanted =
      lead > kLeadBytesMax
          ? kHeaderChunkBytes
          : lead + std::clamp<std::int64_t>(wanted_from(position_ + lead), 0, rest);
  const std::int64_t goal = std::min(rest, std::max({bytes, wanted, kReadBytesMin}));
  while (have() < bytes) {
    const std::int64_t piece = std::max(bytes, std::min(goal, have() + kReadBytesMax)) - have();
    const std::size_t end = memory_end_ + static_cast<std::size_t>(piece);
    memory_ = page_.memory(end, memory_at_ + static_cast<std::size_t>(goal));
    ONCELOG_TRY_ASSIGN(
        const std::size_t got,
        file_->read_at(position_ + have(), memory_.subspan(memory_end_, end - memory_end_)));
    if (got == 0) return false;
    memory_end_ += got;
  }
  return true;
}

SegmentReader::Action SegmentReader::classify(const BatchHeader& header) const {
  if (fault_of(header, segment_.base_offset(), expected_) != HeaderFault::kNone) {
    return Action::kFallBack;
  }
  if (header.last_offset() < request_.offset) return Action::kSkip;
  if (is_withheld(header)) return Action::kStop;
  const bool is_forced = page_.count() == 0 && request_.at_least_one;
  return header.size_bytes() <= room() || is_forced ? Action::kAdd : Action::kFull;
}

/// Advances past a batch. A skipped batch need not be completely buffered.
void SegmentReader::advance_past(const BatchHeader& header) {
  expected_ = header.next_offset();
  position_ += header.size_bytes();
  memory_at_ += static_cast<std::size_t>(header.size_bytes());
  if (memory_at_ > memory_end_) restart_buffer();
}

/// Restarts buffering after the page's batches, with the alignment of the file position. The
/// kernel's copy is a third faster when source and destination are aligned alike.
void SegmentReader::restart_buffer() {
  constexpr std::size_t kAlignment = FetchPageBuilder::kMemoryAlignment;
  const std::size_t used = page_.memory_used();
  memory_at_ = used + (static_cast<std::size_t>(position_) - used) % kAlignment;
  memory_end_ = memory_at_;
}

/// Makes `range_file_` a file that has `batch`.
Status SegmentReader::choose_range_file(const ScannedBatch& batch) {
  if (resident_) ONCELOG_TRY(resident_->require(batch.position, batch.header.size_bytes()));
  if (batch.end() <= range_file_end_) return {};
  const std::int64_t stored_end =
      open_->tail == nullptr ? TailFile::kAllStored : open_->tail->stored_end();
  if (batch.end() <= stored_end) {
    range_file_end_ = stored_end;
    ONCELOG_TRY_ASSIGN(range_file_, segment_.file_for_page(stop_));
    return {};
  }
  range_file_end_ =
      std::max(batch.end(), batch.position + std::min(room(), size_ - batch.position));
  ONCELOG_TRY_ASSIGN(range_file_, segment_.mirror().cover(*file_, batch.position, range_file_end_));
  return {};
}

SegmentScanner SegmentReader::scanner_at(std::int64_t begin) const {
  ScanOptions options;
  options.begin = begin;
  options.end = size_;
  options.segment_base = segment_.base_offset();
  options.expected_offset = expected_;
  options.check_crc = verifies();
  options.headers_only = request_.file_ranges_only && !verifies();
  options.chunk_bytes = static_cast<std::size_t>(
      std::clamp<std::int64_t>(std::min(wanted_from(begin), size_ - begin), 1024, 1 << 20));
  if (options.headers_only) options.chunk_bytes = std::size_t{kHeaderChunkBytes};
  return {*file_, options};
}

/// Extends the page's last file range over the batches in the scanner's buffer, as far as
/// `scan` would add them without a further decision. Most batches of a page pass through this loop.
Status SegmentReader::extend_range(SegmentScanner& scanner) {
  const std::int64_t begin = scanner.position();
  const bool checks_gaps = verifies() || checks_offsets();
  std::int64_t left = std::min(room(), range_file_end_ - begin);
  if (!verifies()) left = std::min(left, decided_end_ - begin);
  Offset expected = expected_;
  scanner.advance_in_buffer([&](const BatchHeader& header, std::span<const std::byte> buffered) {
    const std::int64_t size = header.size_bytes();
    if (size > left || is_withheld(header)) return false;
    if (checks_gaps && header.base_offset != expected) {
      const auto end = static_cast<std::size_t>(size);
      if (buffered.size() < end + sizeof(Offset) ||
          is_displaced(header, expected, load_be<Offset>(buffered, end)))
        return false;
    }
    page_.add_to_range(header);
    left -= size;
    expected = header.next_offset();
    return true;
  });
  if (!verifies()) {
    // The page's mean size decides, because small markers often lie between large batches.
    const bool are_large =
        page_.stored_bytes() >= static_cast<std::int64_t>(page_.count()) * kLargeBatchBytes;
    const std::int64_t ahead_max = (are_large ? kHeaderChunkBytes : kHeaderRunBytes) - kHeaderBytes;
    const auto ahead = std::clamp<std::int64_t>(wanted_from(scanner.position()), 0, ahead_max);
    scanner.set_chunk_bytes(static_cast<std::size_t>(kHeaderBytes + ahead));
  }
  if (scanner.position() == begin) return {};
  if (resident_) ONCELOG_TRY(resident_->require(begin, scanner.position() - begin));
  page_.add_range(range_file_, begin, scanner.position() - begin);
  expected_ = expected;
  result_.position = scanner.position();
  return {};
}

/// Adds batches through the scanner, starting at the batch boundary `begin`.
Result<SegmentRead> SegmentReader::scan(std::int64_t begin) {
  std::optional<SegmentScanner> scanner(scanner_at(begin));
  while (true) {
    ONCELOG_TRY_ASSIGN(const BatchLocator::Step step, locator().next(*scanner));
    const std::optional<ScannedBatch>& batch = step.batch;
    if (!batch) {
      if (!step.corruption) return result_;
      const Error error = locator().error_of(*step.corruption);
      if (page_.count() == 0) return error;
      // Return the valid batches. The next fetch fails.
      if (!result_.fault) result_.fault = SegmentFault{step.corruption->kind, error};
      result_.stopped = true;
      return result_;
    }
    if (is_withheld(batch->header)) {
      result_.withheld_from = batch->header.base_offset;
      result_.stopped = true;
      return result_;
    }
    const bool fits = batch->header.size_bytes() <= room();
    if (!fits && (page_.count() > 0 || !request_.at_least_one)) {
      unfitting_offset_ = batch->header.base_offset;
      result_.full = true;
      if (page_.count() == 0) result_.bytes_needed = batch->header.size_bytes();
      return result_;
    }
    if (request_.file_ranges_only && !verifies() && batch->end() > decided_end_) {
      ONCELOG_TRY(decide_range_check(batch->position, batch->header.size_bytes()));
      if (verifies()) {
        scanner.emplace(scanner_at(batch->position));
        continue;
      }
    }
    expected_ = batch->header.next_offset();
    if (request_.file_ranges_only) ONCELOG_TRY(choose_range_file(*batch));
    ONCELOG_TRY(page_.add(*batch, range_file_));
    if (first_position_ < 0) first_position_ = batch->position;
    result_.position = batch->end();
    if (!fits) {
      result_.full = true;
      return result_;
    }
    if (request_.file_ranges_only) ONCELOG_TRY(extend_range(*scanner));
  }
}

}  // namespace oncelog
