// Loads a partition read-only, while its writer may be running.
#pragma once

#include <memory>
#include <string>

#include "oncelog/inspect.h"

#include "txn/offline/offline_state.h"

namespace oncelog {

/// See PartitionInspector::open.
Result<std::shared_ptr<OfflineLog>> load_offline_log(FileSystem& files, const std::string& path,
                                                     const InspectOptions& options);

/// Sets the offsets from the log and its checkpoints, and adds to the log's report the records that
/// are missing below the high watermark or from the journal.
void apply_checkpoints(OfflineLog& loaded, const InspectOptions& options);

/// `confirm_segment` for each segment that still exists.
Status confirm_segments(const OfflineLog& loaded);

}  // namespace oncelog
