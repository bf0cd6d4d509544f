// Decides a log's start offset from the data directory's checkpoint file and the log's sidecar.
//
// `delete_records` can store the start in the sidecar alone, and leave Kafka's file to a later
// write. The higher of the two therefore counts. But Kafka leaves the sidecar unchanged when it
// truncates a log below its start, so the sidecar counts only while it describes the segments and
// no other writer has opened the log.
//
// A start at the base of the first segment shows no deletion. A log also starts there if its
// earlier segments are lost or in Kafka's tiered storage, and those can return.
//
// If Kafka has tiered a log, its entry in the checkpoint file is below its first segment. The log
// is served from its first segment, but keeps that entry and the leader epochs from there on,
// because Kafka deletes the remote segments of epochs that it cannot find. Copies and moves keep
// both. Only retention, `delete_records`, a full truncation and turning tiering off raise the
// entry. Local retention would too, so tiering cannot be turned on until the entry has reached the
// first segment.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/plan/recover.h"
#include "recovery/plan/sidecar_match.h"

namespace oncelog {

/// The entry that log-start-offset-checkpoint should have, if it has `entry`. `compared` is the
/// result of `compare_sidecar` for `segments`.
std::optional<Offset> log_start_of(std::optional<Offset> entry, const SidecarFindings& compared,
                                   std::span<const OpenSegment> segments);

/// The same for a log that has not been analysed. It reads the sidecar, and lists the segments only
/// if that has a higher start. Fails only on I/O errors.
Result<std::optional<Offset>> read_log_start(FileSystem& files, const std::string& directory,
                                             const CheckpointedState& checkpointed);

}  // namespace oncelog
