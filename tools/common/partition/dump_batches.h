// The batches and records of a partition for `dump`, read in a stream.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/partition_files.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/common/document.h"
#include "tools/common/partition/partition.h"
#include "tools/common/terminal.h"
#include "txn/internal/segment_file_scanner.h"

namespace oncelog::tools {

/// What `dump` leaves out.
struct DumpFilter {
  std::optional<ProducerId> producer_id;
  std::optional<Offset> from, to;                 ///< offsets, `to` exclusive
  std::optional<TimestampMs> from_time, to_time;  ///< record timestamps, `to_time` exclusive

  bool takes_batch(const BatchHeader& header) const;
  bool takes_record(const BatchHeader& header, const RecordView& record) const;
};

/// What was seen of one segment.
struct SegmentSummary {
  Offset base_offset = 0;
  std::int64_t size = 0;
  std::int64_t batches = 0;
  Offset next_offset = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  std::int64_t skipped_bytes = 0;  ///< which the three values before it do not cover
};

/// A place where reading had to stop or a batch that does not open.
struct UnreadablePlace {
  std::string file;
  std::int64_t position = 0;
  std::string what;
  Offset offset = 0;  ///< smallest offset that may have stood there
  bool zero_filled = false;
};

/// A partition directory, or one file in `directory`.
struct DumpSource {
  std::string directory;
  std::optional<IdentifiedFile> only = {};

  Result<std::vector<PartitionFile>> list(FileSystem& files, PartitionFileKind kind) const;
};

struct RecordFormat {
  std::string topic;  ///< selects the decoder; empty: the directory's topic
  bool text = false;  ///< keys, values and header values as text instead of base64
};

class BatchDump {
 public:
  /// The kinds of items that a walk prints.
  struct Items {
    bool batches = false;
    bool records = false;
  };

  BatchDump(FileSystem& files, DumpSource source, DumpFilter filter, RecordFormat format,
            Progress& progress);

  /// Lets a walk skip batches that the filter excludes by offset or time. `loaded` is null for a
  /// single file, and must otherwise outlive the walks.
  void use_indexes(const OfflineLog* loaded);

  /// Prints each batch and then its records, until the output fails. Continues after invalid bytes,
  /// I/O errors and batches that are too large to decode, and returns the first such error. Skips a
  /// segment that a concurrent writer deletes.
  Status walk(DocumentWriter& writer, Items items);

  /// Of the last walk.
  const std::vector<SegmentSummary>& segments() const { return segments_; }
  const std::vector<UnreadablePlace>& unreadable() const { return unreadable_; }

 private:
  Status walk_segment(const PartitionFile& log, DocumentWriter& writer, Items items);
  /// These return false once the output has failed.
  bool print_batch(const PartitionFile& log, const SegmentBatch& batch, DocumentWriter& writer,
                   Items items);
  bool print_record(const BatchHeader& header, const RecordView& record, DocumentWriter& writer);

  FileSystem& files_;
  DumpSource source_;
  RecordFormat format_;
  Progress& progress_;
  DumpFilter filter_;
  std::optional<BatchSelection> selection_;
  const OfflineLog* loaded_ = nullptr;
  std::vector<SegmentSummary> segments_;
  std::vector<UnreadablePlace> unreadable_;
  Status over_limit_;    // of the first batch that was too large to decode
  std::string headers_;  // of the current record, as JSON; its memory is reused
  bool wanted_ = true;
};

}  // namespace oncelog::tools
