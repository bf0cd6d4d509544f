// Reads the batches of a partition from its files, as a consumer would see them.
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>

#include "oncelog/inspect.h"

#include "storage/segment/log_walk.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/read/record_selection.h"
#include "txn/offline/offline_state.h"

namespace oncelog {

/// The first offset that `isolation` cannot read.
Offset visible_end(const PartitionOffsets& offsets, Isolation isolation);

/// The state of one call of PartitionInspector::read. Borrows the file system and the log.
class OfflineReader final : public BatchSource {
 public:
  OfflineReader(FileSystem& files, const OfflineLog& loaded, Isolation isolation);

  Result<Offset> scan(Offset from, Offset to, const VisitBatch& visit) override;

 private:
  struct Scan {
    Offset next = 0;
    Offset end = 0;
    std::int64_t bytes = 0;             ///< of the batches that it has passed
    std::optional<LogWalk> ahead = {};  ///< see `confirm_commit`
    Offset ahead_end = 0;               ///< of the batches that `ahead` has passed
    /// By producer, the first visible batch that `ahead` has passed since the producer's marker.
    std::unordered_map<ProducerId, Offset> unconfirmed = {};
  };
  enum class Stop : std::uint8_t {
    kSegmentEnd,
    kScanEnd,
    kBound,    ///< the next batch extends past `end()`
    kVisitor,  ///< the visitor returned false
  };
  Status load_aborted(Offset from);
  Result<Stop> read_segment(const LoadedSegment& segment, Scan& scan, const VisitBatch& visit);
  Status check_nothing_lost(Offset next, Offset to = kUnlimited) const;
  Status confirm_commit(const BatchHeader& header, Scan& scan) const;
  Status pass_ahead(const ScannedBatch& batch, const std::string& path, Scan& scan) const;
  bool is_aborted(const BatchHeader& header) const;

  FileSystem& files_;
  const OfflineLog& loaded_;
  const Isolation isolation_;
  Offset aborted_from_ = kUnlimited;  // `aborted_` covers the batches from here on
  /// Per producer: last offset (the marker's) to first offset. Empty unless read_committed.
  std::map<ProducerId, std::map<Offset, Offset>> aborted_;
};

/// See PartitionInspector::offset_for_time.
Result<std::optional<Offset>> find_offset_for_time(FileSystem& files, const OfflineLog& loaded,
                                                   TimestampMs timestamp);

}  // namespace oncelog
