// Plans the repair of a partition directory.
//
// The plan is a recovery plan built from a scan of every byte, including those that the sidecar
// covers. Derived files that contradict the log are treated as corrupt. `apply` (recover.h)
// executes it, so the listed actions are exactly those performed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "index/text_files.h"
#include "recovery/inspect/verify.h"
#include "recovery/legacy/name_fixes.h"
#include "recovery/plan/recover.h"

namespace oncelog {

struct LogRepairOptions {
  /// Truncate the log at corrupt durable data, saving the removed bytes in oncelog-damaged-*.
  /// Otherwise a corrupt log is not modified.
  bool truncate = false;
  std::optional<Uuid> topic_id = {};  ///< written to partition.metadata if that differs
  bool is_compacted = false;          ///< see RecoverOptions
};

struct Repair {
  VerifyReport found;                    ///< the findings before the repair
  std::vector<FileRename> name_fixes;    ///< for `apply_name_fixes`, before `plan`
  RecoveryPlanPtr plan;                  ///< for `apply`; null if the log is not to be modified
  std::vector<std::string> actions;      ///< what both would do, in order
  std::vector<VerifyFinding> remaining;  ///< errors that no action fixes
  bool needs_truncation = false;         ///< the plan was refused, and `truncate` would allow it
};

/// Changes no file. Fails only on read errors.
Result<Repair> plan_log_repair(FileSystem& files, const std::string& directory,
                               const CheckpointedState& checkpointed,
                               const LogRepairOptions& options);

}  // namespace oncelog
