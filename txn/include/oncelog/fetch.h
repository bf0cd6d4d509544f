// Reading a log: requests, pages, and the buffer that a reader keeps.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/record_batch.h"
#include "oncelog/types.h"

namespace oncelog {

struct FetchRequest {
  Offset offset = 0;                 ///< first offset wanted
  std::int64_t bytes_max = 1 << 20;  ///< whole batches up to this many bytes
  bool at_least_one = true;          ///< return one batch even when it is larger
  Isolation isolation = Isolation::kReadUncommitted;
  bool verdicts = false;  ///< compute each batch's transaction verdict
  /// Verify each batch's CRC. A page ends before a corrupt batch, and a fetch that starts at it
  /// fails with kDamaged. Other batches stay readable.
  bool verify_crc = true;
  bool file_ranges_only = false;  ///< leave the bytes in the files (sendfile); no CRC is checked
};

/// What became of the transaction that a batch belongs to, as far as the log knows now.
enum class BatchVerdict : std::uint8_t {
  kNonTransactional,
  kCommitted,
  kAborted,
  kOpen,     ///< no marker yet
  kControl,  ///< a marker or another control batch: never shown to applications
};

/// An aborted transaction that overlaps a page: skip transactional batches of the producer from
/// `first_offset` to its abort marker (FETCH.md 4).
struct AbortedRange {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  Offset last_offset = 0;  ///< of the abort marker
};

/// Consecutive bytes of one segment file.
struct FileRange {
  std::shared_ptr<File> file;  ///< keeps the file open
  std::int64_t position = 0;
  std::int64_t bytes = 0;
};

/// Memory that a reader keeps between fetches: once it has grown to the size of its pages a fetch
/// allocates nothing. It also knows where its last page ended, so that a reader who goes on there
/// is served without a look at an index. Pins no file and no log, and may outlive both.
///
/// THREADS  one fetch at a time. A page borrows it: the next fetch into it ends the page.
class FetchBuffer {
 public:
  FetchBuffer() = default;
  FetchBuffer(const FetchBuffer&) = delete;
  FetchBuffer& operator=(const FetchBuffer&) = delete;
  FetchBuffer(FetchBuffer&&) noexcept = default;
  FetchBuffer& operator=(FetchBuffer&&) noexcept = default;
  ~FetchBuffer() = default;

 private:
  friend class FetchPageBuilder;
  /// A batch border: behind it the next batch holds `offset` or begins above it.
  struct Place {
    std::uint64_t view = 0;  // of which log, in which opening; 0: none
    std::uint64_t generation = 0;
    Offset offset = 0;
    Offset segment_base = 0;
    std::int64_t position = 0;  // in the segment's file
  };
  std::vector<std::byte> bytes_;  // as read from the files
  std::vector<Buffer> rebuilt_;   // batches that had to be made anew
  std::vector<RecordBatchView> batches_;
  std::vector<BatchVerdict> verdicts_;
  std::vector<AbortedRange> aborted_;
  Place end_;
};

/// What a fetch returned. Whole batches only; the first may begin below the offset asked for.
/// Legacy batches (magic 0/1) are given as v2 batches with the same offsets and records. Without
/// `verify_crc` the CRC is left to who consumes them, as in a broker.
///
/// LIFETIME  borrows the FetchBuffer; file ranges pin their segments. May outlive the log, not the
/// store.
class FetchPage {
 public:
  std::span<const RecordBatchView> batches() const { return batches_; }
  /// One per batch when `verdicts` was asked for, else empty.
  std::span<const BatchVerdict> verdicts() const { return verdicts_; }
  /// kReadCommitted: transactions aborted within the page's range, by first offset; else empty.
  std::span<const AbortedRange> aborted() const { return aborted_; }
  /// With `file_ranges_only`: the locations of the batches, in order; else empty. A page pins at
  /// most 8 segment files, so it may end before `bytes_max` is reached.
  std::span<const FileRange> file_ranges() const { return file_ranges_; }
  /// The isolation level that the page was fetched with.
  Isolation isolation() const { return isolation_; }

  Offset next_offset = 0;  ///< fetch here next; moves on even when nothing is to be delivered
  Offset log_start = 0;
  Offset high_watermark = 0;
  Offset last_stable_offset = 0;
  Offset log_end = 0;
  std::int64_t bytes = 0;         ///< sum of the batches' sizes as stored
  std::int64_t bytes_needed = 0;  ///< without `at_least_one`: size of a first batch too large

 private:
  friend class FetchPageBuilder;
  std::span<const RecordBatchView> batches_;
  std::span<const BatchVerdict> verdicts_;
  std::span<const AbortedRange> aborted_;
  std::vector<FileRange> file_ranges_;
  Isolation isolation_ = Isolation::kReadUncommitted;
};

/// A record that an application may see.
struct VisibleRecord {
  const RecordBatchView* batch = nullptr;
  RecordView record;
};

/// Decodes a page for an application. Omits control records, records below `from` and, with
/// kReadCommitted, aborted records. The result borrows the page and `storage`, which is replaced.
/// To read committed records, fetch with kReadCommitted as well.
///
/// Errors:
/// - kInvalidArgument: `isolation` is kReadCommitted, the page was fetched at another level, and it
///   has data at or past the last stable offset, or transactional data without verdicts.
/// - kMessageTooLarge: the page exceeds `limits.page_bytes_max`; fetch fewer bytes.
/// - Those of `read_records`, with the batch's offset.
Result<std::vector<VisibleRecord>> visible_records(const FetchPage& page, Offset from,
                                                   Isolation isolation,
                                                   std::vector<Records>& storage,
                                                   const DecompressLimits& limits = {});

}  // namespace oncelog
