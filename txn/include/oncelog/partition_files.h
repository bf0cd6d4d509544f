// Reads individual segment, index and snapshot files as they are stored.
//
// Nothing here depends on the rest of the partition, so it also works on a log that cannot be
// loaded. For the log as recovery would see it, use oncelog/inspect.h.
//
// A segment includes its batches that are only in the data directory's journal, so it can be longer
// than its file, or have no file yet. See oncelog/journal_view.h to read many segments faster.
//
// THREADS  any thread. Calls block, take no lock and modify nothing. Besides the errors listed,
// every read can fail with kIo, or with kNotFound if a concurrent writer deleted the file.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_state.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"
#include "oncelog/verify.h"

namespace oncelog {

/// .log, .index, .timeindex, .txnindex and .snapshot.
enum class PartitionFileKind : std::uint8_t {
  kLog,
  kOffsetIndex,
  kTimeIndex,
  kTxnIndex,
  kSnapshot
};

/// Identifies a file. To read a file outside a partition directory, fill this in yourself.
struct PartitionFile {
  std::string path;
  Offset base_offset = 0;  ///< the number in the file name
  std::int64_t size = 0;   ///< bytes when it was listed; ignored by the readers below

  /// The last component of `path`.
  std::string name() const;
};

/// Lists the files of one kind by base offset, without .deleted, .cleaned and .swap files.
Result<std::vector<PartitionFile>> list_partition_files(FileSystem& files,
                                                        const std::string& directory,
                                                        PartitionFileKind kind);

struct IdentifiedFile {
  PartitionFile file;  ///< with an absolute path
  PartitionFileKind kind = PartitionFileKind::kLog;
  /// It belongs to the last segment of a partition whose data directory is in use.
  bool growing = false;
};

/// Identifies one file by its suffix, which .deleted, .cleaned or .swap may follow. A KRaft
/// snapshot (.checkpoint) has the format of a segment. If the name does not start with a 20-digit
/// offset, the base offset is that of the segment's first batch, or else 0. Errors:
/// - kInvalidArgument: the suffix is unknown, or the path is not a regular file.
Result<IdentifiedFile> identify_file(FileSystem& files, const std::string& path);

/// Verifies one file. An index is compared with its segment if that is next to it. No checkpoint is
/// used, so an incomplete last batch is an error unless the file is growing. Of the report's
/// `directory`, only `path` is set. Errors: those of `identify_file`.
Result<VerifyReport> verify_file(FileSystem& files, const std::string& path,
                                 const VerifyOptions& options = {});

/// A batch of any magic in a segment file.
struct SegmentBatch {
  std::int64_t position = 0;
  /// For magic 0 and 1, an equivalent header without a producer or leader epoch.
  BatchHeader header;
  std::span<const std::byte> bytes;  ///< valid until the next call on the scanner

  std::int64_t end() const { return position + header.size_bytes(); }
  /// Decodes the records, which may point into `bytes`. Errors:
  /// - kCorruptBatch: invalid compressed data, or the batch was scanned with `headers_only`.
  /// - the other errors of RecordReader.
  Result<Records> records(const DecompressLimits& limits = {}) const;
};

/// Bytes in a segment file that are not a valid batch.
struct InvalidBytes {
  std::int64_t position = 0;
  Offset expected_offset = 0;  ///< the lowest offset that a batch here could have
  bool zero_filled = false;    ///< the rest of the file is zeros, as in a preallocated segment
  std::string what;
};

struct BatchScanOptions {
  bool headers_only = false;                      ///< skip the records and the CRC check
  std::optional<std::int64_t> end_position = {};  ///< default: the file size at the first read
};

/// Streams the batches of one segment file, checking their length, CRC and offset order.
///
/// LIFETIME  the file system must outlive it. THREADS  one call at a time.
class BatchScanner {
 public:
  /// Errors: kInvalidArgument for a negative base offset or end position.
  static Result<BatchScanner> open(FileSystem& files, const PartitionFile& segment,
                                   const BatchScanOptions& options = {});
  BatchScanner(BatchScanner&& other) noexcept;
  BatchScanner& operator=(BatchScanner&& other) noexcept;
  BatchScanner(const BatchScanner&) = delete;
  BatchScanner& operator=(const BatchScanner&) = delete;
  ~BatchScanner();

  /// The next batch, or nothing at the end of the file or at invalid bytes. After an error, open a
  /// new scanner. Without an `end_position`, a log's last segment ends with kDamaged if the journal
  /// is corrupt, because acknowledged batches may be missing.
  Result<std::optional<SegmentBatch>> next();
  /// Set if `next` stopped before the end of the file.
  std::optional<InvalidBytes> invalid() const;
  /// Searches past the invalid bytes for a valid batch, and returns the position at which `next`
  /// continues: the end of the file if none is found. Does nothing unless `invalid()` is set.
  Result<std::int64_t> skip_invalid();

 private:
  struct Impl;
  explicit BatchScanner(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// The entries of an index file, unvalidated, with absolute offsets. Preallocated slots of zeros
/// after the last entry are omitted.
template <class Entry>
struct IndexContents {
  std::vector<Entry> entries;
  std::optional<std::int64_t> partial_entry_position;  ///< set if the file ends inside an entry
};

struct OffsetIndexRow {
  Offset offset = 0;
  std::int64_t position = 0;
};

struct TimeIndexRow {
  TimestampMs timestamp = kNoTimestamp;
  Offset offset = 0;
};

struct TxnIndexRow {
  std::int16_t version = 0;
  AbortedTxnInfo txn;
};

/// Errors: kDamaged if the file is larger than 2 GiB.
Result<IndexContents<OffsetIndexRow>> read_offset_index_file(FileSystem& files,
                                                             const PartitionFile& file);
Result<IndexContents<TimeIndexRow>> read_time_index_file(FileSystem& files,
                                                         const PartitionFile& file);
Result<IndexContents<TxnIndexRow>> read_txn_index_file(FileSystem& files,
                                                       const PartitionFile& file);

/// The producers in file order, each with at most its last batch.
/// Errors: kDamaged for an invalid version, CRC, size or entry.
Result<std::vector<ProducerInfo>> read_snapshot_file(FileSystem& files, const PartitionFile& file);

}  // namespace oncelog
