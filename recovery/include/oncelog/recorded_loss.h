// Losses of committed records, which keep a log from opening until someone accepts them.
//
// Opening a log fails with kDamaged in these cases. `Error::path` is the directory to pass to
// `accept_recorded_losses`, and `oncelog recover --accept-loss` does the same.
//
// - It lacks records below its checkpointed high watermark. The first open records that in the
//   partition directory. If they were known to be durable, the log is corrupt instead, and needs a
//   repair.
// - The offset checkpoints show that it has had records, but it has no directory. A new log
//   shows there once it has been closed or rolled, or the offset checkpoints have been written.
// - A journal of its data directory was corrupt or missing, which can affect any log there. No log
//   can be created there either. The file oncelog-lost-journal-* has the suffix .corrupt, .missing,
//   or .orphaned if a partition was removed before the replay.
// - The journal has batches that no longer fit the log. They are saved in oncelog-damaged-* files,
//   which no command imports.
//
// A recorded loss is an error of `oncelog verify` and `oncelog checkpoint`, and a kDamaged event at
// every open. Moves and backups keep it.
//
// A replica (Visibility::kEmbedder) opens regardless, because it can fetch the records again, and
// `Log::integrity` reports its loss. Readers, backups and `Store::delete_log` work too.
//
// The changelog of a `Table` has also lost records if it was truncated, or if it starts above the
// offset that the table has accepted. Only `Table::open` fails for the latter. A requested
// truncation of any other log is not a loss, and neither is erasing every key through the table.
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
  Offset first_offset = 0;  ///< both are kNoOffset if the range is unknown
  Offset last_offset = 0;
  /// In the directory: "oncelog-lost-<first>-<last>", "oncelog-lost-journal-*",
  /// "oncelog-table-start-<first>", "oncelog-recreated" or the name of a missing partition.
  std::string file;
};
/// Describes the loss for people; the wording may change between releases.
std::string to_string(const RecordedLoss& loss);

/// The losses that the files of a partition or data directory record, by offset. A missing
/// partition has no such file. Errors:
/// - kNotFound, kIo: the directory cannot be listed.
Result<std::vector<RecordedLoss>> list_recorded_losses(FileSystem& files,
                                                       const std::string& directory);

/// Durably accepts the losses of a partition directory, which may be missing, and returns them. For
/// a data directory it accepts those of its journals and its missing partitions, which count as
/// deleted. The store may be open. The metrics of an open replica include its losses until it is
/// reopened. Errors:
/// - kNotFound, kIo: the directory cannot be listed or modified.
Result<std::vector<RecordedLoss>> accept_recorded_losses(FileSystem& files,
                                                         const std::string& directory);

}  // namespace oncelog
