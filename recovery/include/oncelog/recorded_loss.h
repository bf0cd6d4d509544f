// Losses of committed records that were found when a log was opened.
//
// A log that lacks records below its checkpointed high watermark still opens. Opening it replaces
// the checkpoint, so the loss is first recorded in the partition directory. `verify_partition` and
// every later open report it until it is accepted.
//
// The changelog of a `Table` has also lost records if it starts above the offset that the table has
// accepted, if it was truncated, or if its directory was missing and was created again. The last
// has kNoOffset for both offsets. `Table::open` fails until the losses are accepted.
//
// A corrupt or missing journal can affect any log. That loss is recorded in the data directory,
// with kNoOffset for both offsets, and `Store::open` reports it until it is accepted.
//
// THREADS  any thread. Calls block and take no lock.
//
// STABILITY  stable
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct RecordedLoss {
  Offset first_offset = 0;  ///< offsets at the end of a log may have been assigned again since
  Offset last_offset = 0;
  /// In the directory: "oncelog-lost-<first>-<last>", "oncelog-lost-journal-*",
  /// "oncelog-table-start-<first>" or "oncelog-recreated".
  std::string file;
};
/// Describes the loss for people; the wording may change between releases.
std::string to_string(const RecordedLoss& loss);

/// The losses of a partition or data directory that have not been accepted, by offset. Errors:
/// - kNotFound, kIo: the directory cannot be listed.
Result<std::vector<RecordedLoss>> list_recorded_losses(FileSystem& files,
                                                       const std::string& directory);

/// Durably removes the recorded losses of a directory, and returns them. The metrics of
/// an open log include them until it is reopened. Errors:
/// - kNotFound, kIo: the directory cannot be listed or modified.
Result<std::vector<RecordedLoss>> accept_recorded_losses(FileSystem& files,
                                                         const std::string& directory);

}  // namespace oncelog
