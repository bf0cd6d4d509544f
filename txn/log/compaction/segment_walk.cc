// Walking over segments with their transactions.
#include "txn/log/compaction/segment_walk.h"

#include <limits>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/codec.h"
#include "storage/format/legacy_batch.h"
#include "storage/io/background_thread.h"
#include "storage/scheduler/scheduled_files.h"

namespace oncelog {
namespace {

/// The bytes to process between yields of the CPU: some tens of microseconds of work.
constexpr std::int64_t kYieldBytes = 32 << 10;

/// Returns the type of a control batch: empty if it has no record, kUnknown if it cannot be read.
std::optional<ControlType> type_of(const ScannedBatch& batch) {
  if (batch.header.record_count == 0) return std::nullopt;
  const Result<Records> records = read_records_of(batch.bytes);
  if (!records.ok() || records->records.empty()) return ControlType::kUnknown;
  const Result<ControlType> type = decode_control_type(records->records.front().key);
  return type.ok() ? *type : ControlType::kUnknown;
}

}  // namespace

SegmentWalk::SegmentWalk(std::shared_ptr<const SegmentList> list, std::size_t first)
    : list_(std::move(list)), segment_(first) {}

void SegmentWalk::enter_next_segment() {
  ++segment_;
  first_ = false;
  reader_.reset();
}

Offset SegmentWalk::unconfirmed_end() const {
  if (!reader_) return kNoOffset;
  const std::optional<SegmentFault>& fault = reader_->fault();
  return fault ? fault->unconfirmed_end : kNoOffset;
}

Status SegmentWalk::open() {
  ONCELOG_ASSERT(segment_ < list_->segments.size());
  const LogSegment& segment = *list_->segments[segment_];
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, segment.file());
  file_ = schedule_file(file, IoClass::kCompaction);
  ONCELOG_TRY(add_aborted());
  reader_.emplace(*file_, segment.summary());
  return {};
}

/// Registers the aborted transactions that begin in the current segment or, for the first segment,
/// before it. An index entry is stored with its marker, which may be in any later segment.
Status SegmentWalk::add_aborted() {
  const std::vector<std::shared_ptr<LogSegment>>& segments = list_->segments;
  const Offset base = segments[segment_]->base_offset();
  const Offset end = segment_ + 1 < segments.size() ? segments[segment_ + 1]->base_offset()
                                                    : std::numeric_limits<Offset>::max();
  for (std::size_t i = list_->next_with_aborted(segment_, end); i < segments.size();
       i = list_->next_with_aborted(i + 1, end)) {
    ONCELOG_TRY_ASSIGN(const ReadableSegmentPtr open, segments[i]->open(true));
    open->indexes->txn->for_each_overlap(base, end, [&](const AbortedTxn& txn) {
      if (first_ || txn.first_offset >= base) txns_.add_aborted(txn);
    });
  }
  return {};
}

Result<std::optional<WalkedBatch>> SegmentWalk::next() {
  if (!reader_) ONCELOG_TRY(open());
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, reader_->next());
  if (!batch) return std::optional<WalkedBatch>{};
  bytes_since_yield_ += batch->header.size_bytes();
  if (bytes_since_yield_ >= kYieldBytes) {
    yield_cpu();
    bytes_since_yield_ = 0;
  }
  WalkedBatch out{*batch};
  if (batch->header.is_control()) {
    const CleanedTxns::Marker marker = txns_.add_control(batch->header, type_of(*batch));
    out.dead = marker.dead;
    if (marker.entry) entries_.push_back(*marker.entry);
  } else {
    out.aborted = txns_.add_data(batch->header);
  }
  return std::optional<WalkedBatch>(out);
}

Result<RecordBatchView> SegmentWalk::view(const ScannedBatch& batch) {
  if (batch.header.magic == 2) return RecordBatchView::parse(batch.bytes);
  const Codec codec = codec_from_bits(batch.header.codec_bits()).value_or(Codec::kNone);
  ONCELOG_TRY_ASSIGN(converted_, convert_legacy(batch.header, batch.bytes, codec));
  return RecordBatchView::parse(converted_.bytes());
}

}  // namespace oncelog
