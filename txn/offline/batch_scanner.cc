// BatchScanner: the public form of SegmentScanner.
#include <array>
#include <utility>

#include "oncelog/partition_files.h"

#include "recovery/plan/tail_probe.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/segment_scanner.h"
#include "txn/offline/segment_view.h"

namespace oncelog {

struct BatchScanner::Impl {
  std::shared_ptr<File> file;
  ScanOptions options;
  Status at_end;                          // returned after the last batch
  std::optional<SegmentScanner> scanner;  // always set; replaced by skip_invalid
};

Result<Records> SegmentBatch::records(const DecompressLimits& limits) const {
  return read_records_of(bytes, limits);
}

BatchScanner::BatchScanner(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
BatchScanner::BatchScanner(BatchScanner&& other) noexcept = default;
BatchScanner& BatchScanner::operator=(BatchScanner&& other) noexcept = default;
BatchScanner::~BatchScanner() = default;

Result<BatchScanner> BatchScanner::open(FileSystem& files, const PartitionFile& segment,
                                        const BatchScanOptions& options) {
  for (const std::int64_t value : {segment.base_offset, options.end_position.value_or(0)}) {
    if (value >= 0) continue;
    return make_error(ErrorCode::kInvalidArgument,
                      "negative base offset or end position: " + std::to_string(value))
        .at(segment.path);
  }
  auto impl = std::make_unique<Impl>();
  ONCELOG_TRY_ASSIGN(const SegmentView viewed, view_segment(files, segment.path));
  ONCELOG_TRY_ASSIGN(impl->file, viewed.view.files().open(viewed.path, OpenMode::kRead));
  if (!options.end_position) impl->at_end = viewed.journal_corruption;
  impl->options.segment_base = segment.base_offset;
  impl->options.headers_only = options.headers_only;
  impl->options.end = options.end_position.value_or(-1);
  impl->scanner.emplace(*impl->file, impl->options);
  return BatchScanner(std::move(impl));
}

Result<std::optional<SegmentBatch>> BatchScanner::next() {
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, impl_->scanner->next());
  if (!batch) {
    const std::optional<InvalidBatch>& invalid_batch = impl_->scanner->invalid_batch();
    if (!invalid_batch || invalid_batch->kind == InvalidReason::kZeros) ONCELOG_TRY(impl_->at_end);
    return std::optional<SegmentBatch>();
  }
  return std::optional(SegmentBatch{batch->position, batch->header, batch->bytes});
}

std::optional<InvalidBytes> BatchScanner::invalid() const {
  const std::optional<InvalidBatch>& invalid_batch = impl_->scanner->invalid_batch();
  if (!invalid_batch) return std::nullopt;
  return InvalidBytes{invalid_batch->position, invalid_batch->expected_offset,
                      invalid_batch->kind == InvalidReason::kZeros, invalid_batch->what};
}

Result<std::int64_t> BatchScanner::skip_invalid() {
  const std::optional<InvalidBatch> invalid_batch = impl_->scanner->invalid_batch();
  if (!invalid_batch) return impl_->scanner->position();
  ScanOptions& options = impl_->options;
  options.end = impl_->scanner->end();
  const std::array<OpenSegment, 1> segment{{{options.segment_base, impl_->file, options.end}}};
  ONCELOG_TRY_ASSIGN(const TailProbe after,
                     probe_tail(segment, {*invalid_batch, kNoLeaderEpoch, -1}));
  options.begin =
      after.resume_position > invalid_batch->position ? after.resume_position : options.end;
  impl_->scanner.emplace(*impl_->file, options);
  return options.begin;
}

}  // namespace oncelog
