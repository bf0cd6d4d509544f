// A partition that was loaded read-only, and its producer and transaction state.
#pragma once

#include <optional>
#include <vector>

#include "oncelog/inspect.h"

#include "recovery/inspect/partition_view.h"
#include "recovery/plan/recover.h"
#include "txn/offline/batch_cache.h"

namespace oncelog {

struct OfflineLog {
  PartitionDirectory directory;
  LoadedLog log;
  PartitionOffsets offsets;
  /// The given or checkpointed high watermark, not clamped to the log.
  std::optional<Offset> known_high_watermark;
  PartitionView view;        ///< through which `log` was loaded
  BatchCache appended = {};  ///< by a PartitionFollower
  Offset previous_end = 0;   ///< the log end at that follower's previous poll
};

ProducerInfo describe_producer(ProducerId producer_id, const ProducerEntry& entry);

/// kNotFound unless the segment still has its last batch header. The view then checks that header
/// with every read.
Status confirm_segment(FileSystem& files, const OfflineLog& loaded, const LoadedSegment& segment);
/// The same for a file that is already open.
Status confirm_segment(File& file, const SidecarSegment& summary);

/// The aborted transactions of the segments that end after `from`, in marker order.
Result<std::vector<AbortedTxnInfo>> aborted_transactions(FileSystem& files,
                                                         const OfflineLog& loaded, Offset from = 0);

/// See PartitionInspector::state and state_at.
Result<LogState> offline_state(FileSystem& files, const OfflineLog& loaded);
Result<LogState> offline_state_at(FileSystem& files, const OfflineLog& loaded, Offset at);

/// kOffsetOutOfRange below the log start offset or above the log end offset.
Status check_offset_in_log(const OfflineLog& loaded, Offset offset);

}  // namespace oncelog
