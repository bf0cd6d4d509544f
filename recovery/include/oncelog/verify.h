// Offline verification: checks every batch of a partition, and checks its indexes, producer
// snapshots and leader epoch checkpoint against the batches.
//
// THREADS  any thread. Calls block, take no lock and modify nothing, so a broker may be running.
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/recovery_report.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

enum class Severity : std::uint8_t {
  kNote,   ///< harmless, or expected after a crash and fixed by recovery, such as a torn write
  kError,  ///< durable or committed data is corrupt or missing, or Kafka cannot load the log
};
/// "note" or "error".
std::string_view to_string(Severity severity) noexcept;

struct VerifyFinding {
  std::string file;            ///< name within the directory; empty if about the whole log
  std::int64_t position = -1;  ///< byte position in that file, or -1
  Offset offset = kNoOffset;   ///< record offset, or -1
  Severity severity = Severity::kError;
  std::string what;  ///< for people; the wording may change between releases
};
/// "file at byte N, offset M: what".
std::string to_string(const VerifyFinding& finding);

struct VerifyOptions {
  bool deep = false;  ///< also decompress compressed batches and check their records
  std::int64_t index_interval_bytes = 4096;     ///< the topic's index.interval.bytes, >= 0
  std::int64_t segment_index_bytes = 10485760;  ///< the topic's segment.index.bytes, >= 4
  std::size_t findings_max = 1000;              ///< applies to errors and to notes separately
  /// Called on the calling thread with the size of each batch that was checked.
  std::function<void(std::int64_t bytes)> on_progress = {};
};

struct VerifyReport {
  PartitionDirectory directory;         ///< with the checkpoints that the log was checked against
  std::vector<VerifyFinding> findings;  ///< in the order found
  std::uint64_t errors_dropped = 0;     ///< errors not listed because of `findings_max`
  std::uint64_t notes_dropped = 0;
  std::int64_t segments = 0;
  std::int64_t batches = 0;
  std::int64_t records = 0;  ///< from batch headers, including control records
  std::int64_t bytes = 0;    ///< size of the valid batches
  std::int64_t index_entries = 0;
  std::int64_t snapshots = 0;
  Offset log_start = 0;
  Offset log_end = 0;
  RecoveryReport recovery;  ///< what opening the log would find
  /// Offsets that are corrupt or missing although they were durable or below the high watermark.
  std::int64_t affected_records = 0;
  /// Compressed batches whose records were not decoded, because `deep` was not set.
  std::int64_t compressed_batches_skipped = 0;
  /// Batches with a valid CRC that are too large to decode. Each is a note, not an error.
  std::int64_t batches_over_limit = 0;

  bool has_errors() const;
};

/// Verifies the partition directory at `path`. Corruption is a finding, not a failure of the call:
/// check `has_errors()`. Includes the batches that are only in a journal, and reports a corrupt
/// journal. In __consumer_offsets and __transaction_state, reports each record that the coordinator
/// cannot decode. Restarts if a concurrent writer deletes a segment. Errors:
/// - those of `find_partition`.
/// - kInvalidArgument: an option is out of range.
/// - kIo: a file of the partition, or a checkpoint file, cannot be read.
Result<VerifyReport> verify_partition(FileSystem& files, const std::string& path,
                                      const VerifyOptions& options = {});

/// Partitions with a high watermark or recovery point above 0 in a data directory's checkpoints,
/// but no directory. Kafka can leave such entries after a deletion. Unreadable checkpoints are
/// ignored.
std::vector<TopicPartition> find_absent_partitions(FileSystem& files, const std::string& data_dir);

/// Whether decoding failed on one of DecompressLimits, which is no evidence of corruption.
bool exceeds_decode_limit(const Error& error);

/// Checks a data directory's meta.properties and format version. A missing file is valid. Errors:
/// - kDamaged: a file is malformed, so the data directory cannot be opened.
/// - kUnsupportedFormat: a later release has opened the directory.
/// - kIo: a file cannot be read.
Status verify_meta_properties(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog
