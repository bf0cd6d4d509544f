// A view of a segment that reads only from memory. It loads what is missing through the I/O
// scheduler, or fails if the fetch must not wait.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>

#include "oncelog/fetch.h"

#include "storage/io/read_only_file.h"
#include "storage/scheduler/scheduled_files.h"
#include "txn/log/segment/log_segment.h"

namespace oncelog {

/// How a fetch treats bytes that are not in the page cache.
struct DiskAccess {
  enum class Mode : std::uint8_t {
    kLoadLarge,  ///< as kLoad, but small reads just block, because the check costs more than they
                 ///< do
    kLoad,
    kNoWait,
  };
  Mode mode = Mode::kLoadLarge;
  bool may_verify_ranges = false;  ///< with kNoWait; the work is otherwise left to another thread
  bool has_missed = false;
  bool may_download = true;  ///< false: in any mode, a fetch that needs the bucket misses

  bool may_wait() const { return mode != Mode::kNoWait; }
  /// Ends a fetch that must not wait.
  Error miss() {
    has_missed = true;
    return make_error(ErrorCode::kBusy, "would wait");
  }
};

/// LIFETIME  borrows its arguments.
class ResidentFile final : public ReadOnlyFile {
 public:
  /// The reader uses the first `size` bytes, and is expected to read `ahead` of them in a row.
  ResidentFile(const ReadableSegment& segment, UnverifiedBytes& unverified, std::int64_t size,
               std::int64_t ahead, DiskAccess& access)
      : segment_(segment), unverified_(unverified), size_(size), ahead_(ahead), access_(access) {}

  /// Makes sure that the range is in memory.
  Status require(std::int64_t position, std::int64_t bytes) {
    const std::int64_t stored =
        segment_.tail == nullptr ? size_ : std::min(size_, segment_.tail->stored_end());
    const std::int64_t end = std::min(position + bytes, stored);
    if (position >= end || (position >= begin_ && end <= end_)) return {};
    const std::int64_t length =
        std::clamp(end_ == 0 ? ahead_ : 0, end - position, stored - position);
    const std::shared_ptr<File> file =
        segment_.tail == nullptr ? segment_.file : segment_.tail->file();
    if (access_.may_wait())
      read_ahead(*file, position, length, stored, [&] { unverified_.reset(stored); });
    if (!file->is_resident(position, length)) {
      constexpr std::int64_t kReadAheadBytesMax = 512 << 10;
      unverified_.reset(stored);
      if (!access_.may_wait()) return access_.miss();
      load_range(*file, IoClass::kReads, position,
                 std::max(length, std::min(4 * length, kReadAheadBytesMax)));
    }
    if (end_ > 0 && position + length < begin_) return {};  // a look back keeps what is known
    const bool adjoins = end_ > 0 && position <= end_;
    begin_ = adjoins ? std::min(begin_, position) : position;
    end_ = std::max(end_, position + length);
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
  DiskAccess& access_;
  std::int64_t begin_ = 0;  // of the range that is known to be resident
  std::int64_t end_ = 0;
};

}  // namespace oncelog
