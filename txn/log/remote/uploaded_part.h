// Lets recovery, repair and offline readers take into account what a closed log has in the bucket.
//
// If an uploaded segment is corrupt or missing, the local part starts after it, as if retention had
// run. The earlier segments leave too, because it may have held their abort markers. None is
// deleted, because the bucket is not asked whether it still has them.
// THREADS  any thread; calls block, and change no file.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/remote.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// The log's copy of its manifest, or nothing if the log is not tiered. In place of a lost, invalid
/// or foreign copy, it returns an empty one at offset 0. Errors: I/O errors.
Result<std::optional<RemoteManifest>> read_uploaded_part(FileSystem& files,
                                                         const std::string& directory,
                                                         const TopicPartition& name);

/// Repeats `analyse_log`, which must use `checkpointed`, with a higher `set_aside_below` while it
/// finds damage that the bucket makes up for. The plan's last note then describes that. The caller
/// applies the plan, and then stores `checkpointed.log_start`.
Result<RecoveryPlanPtr> skip_uploaded_damage(
    FileSystem& files, const std::string& directory, const TopicPartition& name,
    CheckpointedState& checkpointed, const std::function<Result<RecoveryPlanPtr>()>& analyse_log);

}  // namespace oncelog
