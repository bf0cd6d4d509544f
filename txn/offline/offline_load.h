// Loads a partition read-only, while its writer may be running.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "oncelog/inspect.h"

#include "txn/offline/offline_state.h"

namespace oncelog {

/// What a load does with a producer that a later snapshot omits, unless its transaction is open.
enum class ExpiredProducers : std::uint8_t {
  kDropped,  ///< as by Kafka, which starts from its newest snapshot
  kKept,
};

/// The options of `load_read_only` for an inspection.
RecoverOptions inspection_options(FileSystem& files, const std::string& path,
                                  ExpiredProducers expired);

/// See PartitionInspector::open.
Result<std::shared_ptr<OfflineLog>> load_offline_log(
    FileSystem& files, const std::string& path, const InspectOptions& options,
    ExpiredProducers expired = ExpiredProducers::kDropped);

/// Sets the offsets from the log and its checkpoints, and adds to the log's report the records that
/// are missing below the high watermark or from the journal.
void apply_checkpoints(OfflineLog& loaded, const InspectOptions& options);

/// `confirm_segment` for each segment that still exists.
Status confirm_segments(const OfflineLog& loaded);

}  // namespace oncelog
