// BatchScanner: the public form of SegmentFileScanner.
#include <utility>

#include "oncelog/partition_files.h"

#include "storage/format/legacy_batch.h"
#include "txn/internal/segment_file_scanner.h"

namespace oncelog {

struct BatchScanner::Impl {
  SegmentFileScanner scanner;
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
  ONCELOG_TRY_ASSIGN(SegmentFileScanner scanner, SegmentFileScanner::open(files, segment, options));
  return BatchScanner(std::make_unique<Impl>(std::move(scanner)));
}

Result<std::optional<SegmentBatch>> BatchScanner::next() {
  return impl_->scanner.next();
}

std::optional<InvalidBytes> BatchScanner::invalid() const {
  return impl_->scanner.invalid();
}

Result<std::int64_t> BatchScanner::skip_invalid() {
  return impl_->scanner.skip_invalid();
}

}  // namespace oncelog
