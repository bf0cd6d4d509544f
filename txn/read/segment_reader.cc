// Reading a segment's batches in place, and the ways around what is not normal.
#include "txn/read/segment_reader.h"

#include <algorithm>
#include <utility>

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"

namespace oncelog {
namespace {

constexpr std::int64_t kHeaderBytes = kBatchHeaderBytes;
/// Reading less than this costs as much.
constexpr std::int64_t kReadBytesMin = 2048;
/// Up to here it is cheaper to read what lies before the wanted batch than to go from header to
/// header.
constexpr std::int64_t kLeadBytesMax = 16 << 10;
/// One read: a page of the usual size. Smaller ones are slower, and of larger ones the processor's
/// caches would have lost the beginning when CRCs are checked.
constexpr std::int64_t kPieceBytes = (1 << 20) + kLeadBytesMax;
constexpr std::int64_t kHeaderChunkBytes = 4096;

/// REQUIRES: a header's bytes.
std::int64_t size_of(std::span<const std::byte> batch) {
  const auto length = load_be<std::int32_t>(batch, batch_field::kBatchLength.offset);
  return std::int64_t{length} + std::int64_t{kBatchLogOverheadBytes};
}

/// Finds where the first batch that reaches an offset begins, whatever the index says: an entry
/// that does not lead to a batch costs a scan from the start, never an answer.
class BatchLocator {
 public:
  BatchLocator(const LogSegment& segment, const ReadableSegment& open, std::int64_t size)
      : segment_(segment), file_(*open.file), index_(*open.indexes->offset), size_(size) {}

  /// -1: no batch of this segment reaches `offset`. kDamaged when it may have been where bytes are
  /// bad.
  Result<std::int64_t> find(Offset offset) const {
    const std::int64_t hint = index_.lookup(offset).position;
    if (hint > 0) {
      ONCELOG_TRY_ASSIGN(const Found found, scan(hint, offset));
      const bool is_astray = found.position == hint && found.base_offset > offset;
      if (found.position >= 0 && !is_astray) return found.position;
      const bool reaches_offset = segment_.next_offset() > offset;
      if (!reaches_offset && !found.bad_spot) return -1;
    }
    return scan_all(offset);
  }

 private:
  struct Found {
    std::int64_t position = -1;  // -1: none
    Offset base_offset = 0;
    std::optional<BadSpot> bad_spot;
  };

  /// From the start, over damage with the help of the index.
  Result<std::int64_t> scan_all(Offset offset) const {
    ONCELOG_TRY_ASSIGN(Found found, scan(0, offset));
    while (found.position < 0 && found.bad_spot) {
      const BadSpot bad = *found.bad_spot;
      const std::optional<OffsetIndexEntry> behind = index_.first_from_position(bad.position + 1);
      bool lost = !behind;
      if (behind) {
        ONCELOG_TRY_ASSIGN(found, scan(behind->position, offset));
        lost = found.position == behind->position && found.base_offset > offset;
      }
      if (lost) {
        return make_error(ErrorCode::kDamaged, bad.what)
            .at(file_.path(), bad.position)
            .with_offset(bad.expected_offset);
      }
    }
    return found.position;
  }

  Result<Found> scan(std::int64_t begin, Offset offset) const {
    ScanOptions options;
    options.begin = begin;
    options.end = size_;
    options.segment_base = segment_.base_offset();
    options.headers_only = true;
    options.chunk_bytes = std::size_t{kHeaderChunkBytes};
    SegmentScanner scanner(file_, options);
    while (true) {
      ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
      if (!batch) return Found{-1, 0, scanner.bad_spot()};
      if (batch->header.last_offset() >= offset) {
        return Found{batch->position, batch->header.base_offset, {}};
      }
    }
  }

  const LogSegment& segment_;
  File& file_;
  const OffsetIndex& index_;
  const std::int64_t size_;
};

}  // namespace

SegmentReader::SegmentReader(const LogSegment& segment, const FetchRequest& request, Offset stop,
                             FetchPageBuilder& page)
    : segment_(segment),
      request_(request),
      stop_(stop),
      page_(page),
      size_(segment.size()),
      expected_(segment.base_offset()) {}

Result<SegmentRead> SegmentReader::read(std::optional<std::int64_t> begin) {
  ONCELOG_TRY_ASSIGN(open_, segment_.open(!begin));
  const bool in_place = !request_.file_ranges_only;
  if (!begin && in_place) {
    const OffsetIndex::Range range = open_->indexes->offset->range_of(request_.offset);
    ONCELOG_TRY_ASSIGN(const bool done, walk(range.begin, range.last.value_or(size_), true));
    if (done) return result_;
    if (result_.position >= 0) return scan(position_);
  }
  if (!begin) {
    ONCELOG_TRY_ASSIGN(begin, BatchLocator(segment_, *open_, size_).find(request_.offset));
    if (*begin < 0) return result_;
  }
  if (in_place) {
    ONCELOG_TRY_ASSIGN(const bool done, walk(*begin, *begin, false));
    if (done) return result_;
    begin = position_;
  }
  return scan(*begin);
}

/// Takes what is normal. False when something else stands at `position_`. Where to begin may be a
/// hint: when it proves wrong the answer is false, too, and nothing was taken.
Result<bool> SegmentReader::walk(std::int64_t begin, std::int64_t near, bool is_hint) {
  position_ = begin;
  near_ = near;
  expected_ = segment_.base_offset();
  take_memory();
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
    const bool is_astray =
        is_hint && position_ == begin && begin > 0 && header.base_offset > request_.offset;
    switch (is_astray ? Judgement::kUnusual : judge(header)) {
      case Judgement::kUnusual:
        return false;
      case Judgement::kStop:
        result_.stopped = true;
        return true;
      case Judgement::kFull:
        result_.full = true;
        if (page_.count() == 0) result_.bytes_needed = size;
        return true;
      case Judgement::kSkip:
        pass(header);
        continue;
      case Judgement::kTake:
        break;
    }
    near_ = position_;
    if (!batch) {
      ONCELOG_TRY_ASSIGN(const bool is_there, fill(size));
      if (!is_there) return false;
      continue;
    }
    if (request_.verify_crc && !batch->crc_matches()) return false;
    page_.add(*batch);
    pass(header);
    result_.position = position_;
    if (room() < 0) {  // larger than asked for
      result_.full = true;
      return true;
    }
  }
  const bool reaches_offset = segment_.next_offset() > request_.offset;
  return !is_hint || begin == 0 || result_.position >= 0 || !reaches_offset;
}

/// What is in memory of the batch at `position_`, its header at least. Empty when no batch v2 can
/// be there.
Result<std::span<const std::byte>> SegmentReader::next_bytes() {
  const std::span<const std::byte> nothing;
  const std::int64_t rest = size_ - position_;
  if (rest < kHeaderBytes) return nothing;
  ONCELOG_TRY_ASSIGN(const bool is_there, fill(kHeaderBytes));
  if (!is_there) return nothing;
  const std::span<const std::byte> bytes = memory_.subspan(memory_at_, memory_end_ - memory_at_);
  const auto length = load_be<std::int32_t>(bytes, batch_field::kBatchLength.offset);
  const bool is_v2 = load_be<std::int8_t>(bytes, batch_field::kMagic.offset) == 2;
  return is_v2 && length >= kBatchLengthMin && size_of(bytes) <= rest ? bytes : nothing;
}

/// Brings `bytes` from `position_` on into memory, and with them what the page has room for. False
/// when the file ends before.
Result<bool> SegmentReader::fill(std::int64_t bytes) {
  const auto have = [this] { return static_cast<std::int64_t>(memory_end_ - memory_at_); };
  if (have() >= bytes) return true;
  const std::int64_t rest = size_ - position_;
  const std::int64_t lead = std::max<std::int64_t>(near_ - position_, 0);
  const std::int64_t wanted =
      lead > kLeadBytesMax ? kHeaderChunkBytes : lead + std::clamp<std::int64_t>(room(), 0, rest);
  const std::int64_t goal = std::min(rest, std::max({bytes, wanted, kReadBytesMin}));
  while (have() < bytes) {
    const std::int64_t piece = std::max(bytes, std::min(goal, have() + kPieceBytes)) - have();
    const std::size_t end = memory_end_ + static_cast<std::size_t>(piece);
    memory_ = page_.memory(end, memory_at_ + static_cast<std::size_t>(goal));
    ONCELOG_TRY_ASSIGN(
        const std::size_t got,
        open_->file->read_at(position_ + have(), memory_.subspan(memory_end_, end - memory_end_)));
    if (got == 0) return false;
    memory_end_ += got;
  }
  return true;
}

SegmentReader::Judgement SegmentReader::judge(const BatchHeader& header) const {
  if (fault_of(header, segment_.base_offset(), expected_) != HeaderFault::kNone) {
    return Judgement::kUnusual;
  }
  if (header.last_offset() < request_.offset) return Judgement::kSkip;
  if (header.last_offset() >= stop_) return Judgement::kStop;
  const bool goes_anyway = page_.count() == 0 && request_.at_least_one;
  return header.size_bytes() <= room() || goes_anyway ? Judgement::kTake : Judgement::kFull;
}

/// Goes on behind a batch. One that was not taken need not be in memory as a whole.
void SegmentReader::pass(const BatchHeader& header) {
  expected_ = header.next_offset();
  position_ += header.size_bytes();
  memory_at_ += static_cast<std::size_t>(header.size_bytes());
  if (memory_at_ > memory_end_) take_memory();
}

/// Goes on reading behind the page's batches. The kernel copies from its pages in two
/// thirds of the time when both sides are aligned alike.
void SegmentReader::take_memory() {
  constexpr std::size_t kAlignment = FetchPageBuilder::kMemoryAlignment;
  const std::size_t used = page_.memory_used();
  memory_at_ = used + (static_cast<std::size_t>(position_) - used) % kAlignment;
  memory_end_ = memory_at_;
}

/// Takes whatever the scanner can make of the bytes, from a batch border on.
Result<SegmentRead> SegmentReader::scan(std::int64_t begin) {
  std::shared_ptr<File> file = open_->file;
  ScanOptions options;
  options.begin = begin;
  options.end = size_;
  options.segment_base = segment_.base_offset();
  options.check_crc = request_.verify_crc && !request_.file_ranges_only;
  options.headers_only = request_.file_ranges_only;
  options.chunk_bytes = static_cast<std::size_t>(
      std::clamp<std::int64_t>(std::min(room(), size_ - begin), 1024, 1 << 20));
  if (request_.file_ranges_only) {
    options.chunk_bytes = std::size_t{kHeaderChunkBytes};
    ONCELOG_TRY_ASSIGN(file, segment_.file_for_page(stop_));
  }
  SegmentScanner scanner(*file, options);
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) {
      if (!scanner.bad_spot()) return result_;
      if (page_.count() > 0) {  // what lies before it is good; the next fetch meets it first
        result_.stopped = true;
        return result_;
      }
      return make_error(ErrorCode::kDamaged, scanner.bad_spot()->what)
          .at(file->path(), scanner.position())
          .with_offset(scanner.next_offset());
    }
    if (batch->header.last_offset() >= stop_) {
      result_.stopped = true;
      return result_;
    }
    const bool fits = batch->header.size_bytes() <= room();
    if (!fits && (page_.count() > 0 || !request_.at_least_one)) {
      result_.full = true;
      if (page_.count() == 0) result_.bytes_needed = batch->header.size_bytes();
      return result_;
    }
    ONCELOG_TRY(page_.add(*batch, file));
    result_.position = batch->end();
    if (!fits) {
      result_.full = true;
      return result_;
    }
  }
}

}  // namespace oncelog
