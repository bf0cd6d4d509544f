// Repairing a partition directory: a plan, which says what would be done, and its execution.
//
// The plan is that of recovery, made from every byte of the log whatever vouches for it, with all
// derived files that contradict the log taken as damaged. `apply` (recover.h) carries it out, so
// what a plan says and what is done cannot differ.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "index/text_files.h"
#include "recovery/inspect/name_fixes.h"
#include "recovery/inspect/verify.h"
#include "recovery/plan/recover.h"

namespace oncelog {

struct LogRepairOptions {
  /// Take bad durable bytes out, with all that follows them; they are kept in oncelog-damaged-*.
  /// Without it a log that has some is left as it is.
  bool cut = false;
  std::optional<Uuid> topic_id = {};  ///< for partition.metadata, when it says otherwise
};

struct Repair {
  VerifyReport found;                  ///< the directory as it is
  std::vector<FileRename> name_fixes;  ///< for `apply_name_fixes`, before `plan`
  RecoveryPlanPtr plan;                ///< for `apply`; null if the log is not to be modified
  std::vector<std::string> actions;    ///< what both would do, in order
  std::vector<VerifyFinding> left;     ///< errors that no action concerns
  bool needs_cut = false;              ///< `LogRepairOptions::cut` would do more
};

/// Reads only. Errors are those of reading.
Result<Repair> plan_log_repair(FileSystem& files, const std::string& directory,
                               const RootFacts& root, const LogRepairOptions& options);

}  // namespace oncelog
