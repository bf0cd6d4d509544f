// Fetch requests, result pages and the reusable fetch buffer.
//
// STABILITY  stable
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

/// When a fetch of file ranges reads them to check their CRCs.
enum class RangeCheck : std::uint8_t {
  kNever,
  /// When they come from the disk, and now and then while readers keep asking for the same offset.
  /// Base offsets, which no CRC covers, are always checked.
  kWhenInDoubt,
  kAlways,
};

/// Once a segment is known to be corrupt, fetches that may reach it make every check.
struct FetchRequest {
  Offset offset = 0;                 ///< first offset wanted
  std::int64_t bytes_max = 1 << 20;  ///< whole batches up to this many bytes
  bool at_least_one = true;          ///< return one batch even when it is larger
  Isolation isolation = Isolation::kReadUncommitted;
  bool verdicts = false;  ///< compute each batch's transaction verdict
  /// Verify each batch's CRC. A page ends before a corrupt batch, and a fetch that starts at it
  /// fails with kDamaged. Other batches stay readable.
  bool verify_crc = true;
  /// Return file ranges for sendfile; ignores `verify_crc`. A page below `Log::intact_start`
  /// can have `batches` instead.
  bool file_ranges_only = false;
  RangeCheck range_check = RangeCheck::kWhenInDoubt;  ///< only with `file_ranges_only`
  /// Treat a batch as corrupt if its leader epoch, which no CRC covers, contradicts the log's epoch
  /// history. Followers derive their own history from it. The first such fetch that meets an offset
  /// gap in a sealed segment also verifies that whole segment, which `try_fetch` cannot do.
  bool verify_epochs = false;
  /// If false, a page of batches that reaches a local legacy batch fails with kUnsupportedFormat
  /// instead of converting it. File ranges are never converted.
  bool convert_legacy = true;
  /// If `offset` is below `Log::file_end`, end the page there. File ranges for the later batches
  /// would need a temporary file.
  bool stop_at_file_end = false;
  /// End the page before the first batch that starts at or after this offset. The last batch may
  /// still have later records, and `next_offset` can be past it. The page is empty if this is not
  /// above `offset`.
  std::optional<Offset> end_offset = {};
};

/// The outcome of a batch's transaction at the time of the fetch.
enum class BatchVerdict : std::uint8_t {
  kNonTransactional,
  kCommitted,
  kAborted,
  kOpen,     ///< no marker yet
  kControl,  ///< a marker or another control batch: never shown to applications
};

/// An aborted transaction that overlaps a page. Consumers skip the producer's transactional batches
/// from `first_offset` to the abort marker.
struct AbortedRange {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  Offset last_offset = 0;  ///< of the abort marker
};

/// Consecutive bytes of one segment file, or of a temporary copy of batches past `Log::file_end`.
struct FileRange {
  std::shared_ptr<File> file;  ///< keeps the file open
  std::int64_t position = 0;
  std::int64_t bytes = 0;
};

/// Reusable memory for fetches: once it is large enough, a fetch does not allocate. It remembers
/// where the last page ended, so sequential fetches skip the index lookup. It pins no file or log
/// and may outlive both.
///
/// THREADS  one fetch at a time. Each fetch invalidates the previous page.
class FetchBuffer {
 public:
  FetchBuffer() = default;
  FetchBuffer(const FetchBuffer&) = delete;
  FetchBuffer& operator=(const FetchBuffer&) = delete;
  FetchBuffer(FetchBuffer&&) noexcept = default;
  FetchBuffer& operator=(FetchBuffer&&) noexcept = default;
  ~FetchBuffer() = default;

  /// The memory that the buffer holds.
  std::int64_t memory_bytes() const;

 private:
  friend class FetchPageBuilder;
  /// A batch boundary. The batch that starts there holds `offset` or begins above it.
  struct Place {
    std::uint64_t view = 0;  // identifies the log and its opening; 0: none
    std::uint64_t generation = 0;
    Offset offset = 0;
    Offset segment_base = 0;
    std::int64_t position = 0;  // in the segment's file
  };
  std::vector<std::byte> bytes_;  // as read from the files
  std::vector<Buffer> rebuilt_;   // batches that had to be re-encoded
  std::vector<RecordBatchView> batches_;
  std::vector<BatchVerdict> verdicts_;
  std::vector<AbortedRange> aborted_;
  Place end_;
};

/// The result of a fetch. It holds whole batches, so the first may start before the requested
/// offset. By default, `batches` has legacy batches (magic 0 and 1) converted to v2, with the same
/// offsets and records.
///
/// LIFETIME  borrows the FetchBuffer; file ranges pin their segments. May outlive the log, but not
/// the store.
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

  Offset next_offset = 0;  ///< the next offset to fetch; can advance on an empty page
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
/// kReadCommitted, aborted records. The result borrows the page and `storage`, which is replaced
/// and holds only decompressed bytes. To read committed records, fetch with kReadCommitted as well.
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
