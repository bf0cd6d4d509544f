// Read-only inspection of a partition directory: offsets, producer and transaction state, records,
// and the cause of a stuck last stable offset (LSO). For raw batches, see partition_files.h.
//
//   ONCELOG_TRY_ASSIGN(const auto log, PartitionInspector::open(io->files(), "data/orders-0"));
//   ONCELOG_TRY_ASSIGN(const LsoExplanation lso, log.explain_lso());
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_options.h"
#include "oncelog/log_state.h"
#include "oncelog/lso_explanation.h"
#include "oncelog/partition_directory.h"
#include "oncelog/partition_files.h"
#include "oncelog/record_batch.h"
#include "oncelog/record_read.h"
#include "oncelog/recovery_report.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct OfflineLog;

struct InspectOptions {
  /// Overrides the checkpointed high watermark. Without either, the log end offset is used.
  std::optional<Offset> high_watermark = {};
  /// Loads a partition that Kafka wrote from its producer snapshots and indexes, as Kafka does.
  /// Below the recovery point, only segments with aborted transactions are then scanned. Corruption
  /// in the others is found only by a read that reaches it. Do not set it to copy, change or verify
  /// data.
  bool trusts_sealed_segments = false;
};

enum class HighWatermarkSource : std::uint8_t { kOption, kCheckpoint, kLogEnd };

struct PartitionOffsets {
  Offset log_start = 0;
  Offset last_stable = 0;
  Offset high_watermark = 0;  ///< clamped to the log's range
  Offset log_end = 0;
  HighWatermarkSource high_watermark_source = HighWatermarkSource::kLogEnd;
  /// The first offset in the directory. Only a tiered ReadOnlyLog has a lower `log_start`.
  Offset local_start = 0;
};

/// The files that recovery would use.
struct PartitionLayout {
  std::vector<PartitionFile> segments;   ///< by base offset; may include a completed .log.swap
  std::vector<PartitionFile> snapshots;  ///< by offset
  std::optional<Offset> sidecar_offset;  ///< the offset at which oncelog.sidecar was saved
};

/// The options that the settings stored in a partition directory put in force, as
/// `Store::stored_options` returns them. Returns nothing if it has none, as when Kafka wrote it.
/// Errors: kDamaged, kIo.
Result<std::optional<LogOptions>> read_stored_options(FileSystem& files,
                                                      const std::string& directory);

/// A partition as recovery would load it, computed in memory. It takes no lock and modifies
/// nothing, so a broker may be running. It has every record that was acknowledged before `open`,
/// even if only a journal holds it. For later appends, open a new inspector.
/// It describes the directory, and so only the local part of a tiered log; see
/// `read_manifest_copy`.
///
/// Calls that return a Result read files. Besides the errors listed, they can fail with kIo, or
/// with kNotFound if a concurrent writer deleted, truncated or replaced a file; open a new
/// inspector to continue.
///
/// LIFETIME  the file system must outlive it. THREADS  immutable, and cheap to copy. Calls block.
class PartitionInspector {
 public:
  /// Corrupt batches do not fail the call: see `recovery_report()`. Errors:
  /// - those of `find_partition`.
  /// - kDamaged: segments overlap.
  /// - kBusy: a truncation or compaction interrupted every attempt.
  /// - kUnsupportedFormat: a segment's offsets overflow its index; a repair splits it.
  static Result<PartitionInspector> open(FileSystem& files, const std::string& path,
                                         const InspectOptions& options = {});

  const PartitionDirectory& directory() const;
  const PartitionOffsets& offsets() const;
  /// What loading found. Loading may skip data that the sidecar covers; `verify_partition` reads
  /// all of it. `damage` also lists data that is missing below the checkpointed high watermark, and
  /// a corrupt journal.
  const RecoveryReport& recovery_report() const;
  /// Sorted by first offset.
  std::vector<OpenTxnInfo> open_transactions() const;
  std::vector<LeaderEpochInfo> leader_epochs() const;
  Result<PartitionLayout> layout() const;

  /// Producers and transactions at the log end. Like Kafka, it omits an expired producer, which a
  /// later snapshot lacks. Errors: kDamaged for a corrupt transaction index.
  Result<LogState> state() const;
  /// The same after only the batches that start below `end`. `segments` and the recovery point
  /// still describe the whole log. Errors:
  /// - kOffsetOutOfRange: `end` is below the log start offset or above the log end offset.
  /// - kDamaged, kInvalidRecord: a transaction index or marker is corrupt.
  Result<LogState> state_at(Offset end) const;

  Result<LsoExplanation> explain_lso() const;

  using RecordVisitor = oncelog::RecordVisitor;
  /// Streams the selected records, as a consumer with the given isolation level would receive them,
  /// and returns the offset from which to continue. Errors, possibly after some were visited:
  /// - kOffsetOutOfRange: `from` is below the log start offset or above the log end offset.
  /// - kDamaged: data in the range is corrupt or missing.
  /// - those of RecordReader.
  /// - kInvalidArgument: `visit` is null, or `end`, `count` or `last` is negative.
  Result<Offset> read(const RecordReadOptions& options, const RecordVisitor& visit) const;
  /// An error ends the read. The batch is valid only during the call.
  using BatchVisitor = std::function<Status(const RecordBatchView&)>;
  /// Streams the batches below the high watermark, including markers and those of open and aborted
  /// transactions. Errors: those of `read`, of `RecordBatchView::parse` and of `visit`.
  Status read_batches(const BatchVisitor& visit) const;
  /// The first record whose timestamp is at least `timestamp`, if any. Errors: those of `read`.
  Result<std::optional<Offset>> offset_for_time(TimestampMs timestamp) const;
  /// The offset from which `read` returns the last `count` records, or all if there are fewer.
  /// Errors: those of `read`, and kInvalidArgument if `count` is negative.
  Result<Offset> offset_of_last(std::int64_t count, Isolation isolation) const;

 private:
  friend class PartitionFollower;
  PartitionInspector(FileSystem& files, std::shared_ptr<const OfflineLog> loaded);

  FileSystem* files_;
  std::shared_ptr<const OfflineLog> loaded_;
};

}  // namespace oncelog
