// Chains the scanners of a log's segments.
#include "tools/cli/migrate/batch_stream.h"

#include "tools/common/text.h"

namespace oncelog::tools::migrate {

Result<const SegmentBatch*> BatchStream::next() {
  while (true) {
    if (scanner_) {
      ONCELOG_TRY_ASSIGN(batch_, scanner_->next());
      if (batch_) return batch_->header.base_offset < log_.log_end ? &*batch_ : nullptr;
      ONCELOG_TRY(check_segment_end());
      scanner_.reset();
    }
    if (opened_ == log_.segments.size()) return nullptr;
    ONCELOG_TRY_ASSIGN(scanner_, BatchScanner::open(*log_.files, log_.segments[opened_++]));
  }
}

Status BatchStream::check_segment_end() const {
  const std::optional<InvalidBytes> invalid = scanner_->invalid();
  if (!invalid || invalid->expected_offset >= log_.log_end) return {};  // at most a torn write
  if (invalid->zero_filled && opened_ < log_.segments.size() &&
      log_.segments[opened_].base_offset == invalid->expected_offset)
    return {};
  return make_error(ErrorCode::kDamaged, text("the source is corrupt: {}", invalid->what))
      .at(segment().path, invalid->position)
      .with_offset(invalid->expected_offset);
}

Status BatchRecords::reset(const SegmentBatch& batch) {
  *this = {};
  if (batch.header.magic < 2) {
    ONCELOG_TRY_ASSIGN(legacy_, batch.records());
    return {};
  }
  ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch.bytes));
  ONCELOG_TRY_ASSIGN(reader_, RecordReader::open(view));
  return {};
}

Result<const RecordView*> BatchRecords::next() {
  if (!reader_)
    return legacy_index_ < legacy_.records.size() ? &legacy_.records[legacy_index_++] : nullptr;
  ONCELOG_TRY_ASSIGN(record_, reader_->next());
  if (record_) return &*record_;
  reader_.reset();
  return nullptr;
}

}  // namespace oncelog::tools::migrate
