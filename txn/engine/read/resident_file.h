// A view of a segment that fails a read instead of waiting for the disk.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>

#include "oncelog/fetch.h"

#include "storage/io/read_only_file.h"
#include "txn/engine/segment/log_segment.h"

namespace oncelog {

/// Forbids a fetch to wait, and receives the reason if it therefore fails.
struct NoWait {
  bool may_verify_ranges = false;  ///< checking their CRCs would start read-ahead on this thread
  /// The bytes to read into the page cache. Without a file, only a blocking fetch can continue.
  std::optional<FileRange> missing = {};

  Error miss(FileRange range = {}) {
    missing = std::move(range);
    return make_error(ErrorCode::kBusy, "would wait");
  }
};

/// LIFETIME  borrows its arguments.
class ResidentFile final : public ReadOnlyFile {
 public:
  /// The reader uses the first `size` bytes, and is expected to read `ahead` of them in a row.
  ResidentFile(const ReadableSegment& segment, UnverifiedBytes& unverified, std::int64_t size,
               std::int64_t ahead, NoWait& mode)
      : segment_(segment), unverified_(unverified), size_(size), ahead_(ahead), mode_(mode) {}

  /// Fails unless the range is in memory.
  Status require(std::int64_t position, std::int64_t bytes) {
    const std::int64_t stored =
        segment_.tail == nullptr ? size_ : std::min(size_, segment_.tail->stored_end());
    const std::int64_t end = std::min(position + bytes, stored);
    if (position >= end || (position >= begin_ && end <= end_)) return {};
    const std::int64_t length =
        std::clamp(end_ == 0 ? ahead_ : 0, end - position, stored - position);
    std::shared_ptr<File> file = segment_.tail == nullptr ? segment_.file : segment_.tail->file();
    if (!file->is_resident(position, length)) {
      unverified_.reset(stored);  // the next attempt finds the bytes cached
      return mode_.miss({std::move(file), position, length});
    }
    if (end_ == 0 || position < begin_ || position > end_) begin_ = position;
    end_ = position + length;
    return {};
  }

  Result<std::size_t> read_at(std::int64_t position, std::span<std::byte> into) override {
    ONCELOG_TRY(require(position, std::ssize(into)));
    return segment_.file->read_at(position, into);
  }
  Result<FileStat> stat() override { return segment_.file->stat(); }
  const std::string& path() const noexcept override { return segment_.file->path(); }

 private:
  const ReadableSegment& segment_;
  UnverifiedBytes& unverified_;
  const std::int64_t size_;
  const std::int64_t ahead_;
  NoWait& mode_;
  std::int64_t begin_ = 0;  // of the range that is known to be resident
  std::int64_t end_ = 0;
};

}  // namespace oncelog
