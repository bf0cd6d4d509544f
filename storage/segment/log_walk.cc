// Runs a SegmentScanner over each file in turn.
#include "storage/segment/log_walk.h"

#include <utility>

namespace oncelog {

LogWalk::LogWalk(FileSystem& files, std::vector<LogFile> log, const Options& options)
    : files_(files), log_(std::move(log)), options_(options) {
  while (next_index_ + 1 < log_.size() && log_[next_index_ + 1].base_offset <= options_.from)
    ++next_index_;
}

bool LogWalk::enter_next_file() {
  scanner_.reset();
  open_.reset();
  if (next_index_ >= log_.size()) return false;
  index_ = next_index_++;
  return true;
}

Result<std::optional<ScannedBatch>> LogWalk::next() {
  invalid_batch_.reset();
  for (;;) {
    if (!scanner_) {
      if (!enter_next_file()) return std::optional<ScannedBatch>();
      ONCELOG_TRY_ASSIGN(open_, files_.open(file().path, OpenMode::kRead));
      ScanOptions scan;
      scan.segment_base = file().base_offset;
      scan.begin = std::exchange(options_.begin, 0);
      scan.end = file().end;
      scan.headers_only = options_.headers_only;
      scan.chunk_bytes = options_.chunk_bytes;
      scanner_.emplace(*open_, scan);
    }
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner_->next());
    if (batch) {
      if (batch->header.last_offset() < options_.from) continue;
      return batch;
    }
    const std::optional<InvalidBatch> invalid = scanner_->invalid_batch();
    scanner_.reset();
    if (!invalid || invalid->kind == InvalidReason::kZeros) continue;
    invalid_batch_ = invalid;
    return std::optional<ScannedBatch>();
  }
}

}  // namespace oncelog
