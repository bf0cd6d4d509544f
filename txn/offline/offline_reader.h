// Reads the records of a partition from its files, as a consumer would see them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>

#include "oncelog/inspect.h"

#include "storage/segment/segment_scanner.h"
#include "txn/offline/offline_state.h"

namespace oncelog {

/// The state of one call of PartitionInspector::read. Borrows the file system and the log.
class OfflineReader {
 public:
  using Visit = PartitionInspector::RecordVisitor;
  OfflineReader(FileSystem& files, const OfflineLog& loaded, Isolation isolation);

  Result<Offset> read(Offset from, const Visit& visit);
  /// Advances `next` past the records that it has used, and returns whether to continue.
  using VisitBatch = std::function<Result<bool>(const ScannedBatch&, Offset& next)>;
  Result<Offset> read_batches(Offset from, const VisitBatch& visit);
  Result<Offset> offset_of_last(std::int64_t count);

 private:
  enum class Stop : std::uint8_t {
    kEnd,      ///< the segment ended
    kBound,    ///< the next batch extends past `bound_`
    kVisitor,  ///< the visitor returned false
  };
  Result<Stop> read_segment(const LoadedSegment& segment, Offset& next, const VisitBatch& visit);
  Status check_nothing_lost(Offset next, Offset end = INT64_MAX) const;
  Result<bool> read_batch(const ScannedBatch& batch, Offset& next, const Visit& visit) const;
  bool is_aborted(const BatchHeader& header) const;

  FileSystem& files_;
  const OfflineLog& loaded_;
  const Isolation isolation_;
  const Offset bound_;  // the first offset that is not visible
  /// Per producer: last offset (the marker's) to first offset. Empty unless read_committed.
  std::map<ProducerId, std::map<Offset, Offset>> aborted_;
};

/// See PartitionInspector::offset_for_time.
Result<std::optional<Offset>> find_offset_for_time(FileSystem& files, const OfflineLog& loaded,
                                                   TimestampMs timestamp);

}  // namespace oncelog
