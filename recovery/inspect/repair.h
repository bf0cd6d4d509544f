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
#include "recovery/inspect/verify.h"
#include "recovery/plan/recover.h"

namespace oncelog {

struct RepairOptions {
  /// Take bad durable bytes out, with all that follows them; they are kept in oncelog-damaged-*.
  /// Without it a log that has some is left as it is.
  bool cut = false;
  std::optional<Uuid> topic_id = {};  ///< for partition.metadata, when it says otherwise
};

struct Repair {
  VerifyReport found;                ///< the directory as it is
  RecoveryPlanPtr plan;              ///< for `apply`; null when no plan can be made
  std::vector<std::string> actions;  ///< what `apply` would do to it, in that order
  std::vector<VerifyFinding> left;   ///< errors that no action concerns
  bool needs_cut = false;            ///< `RepairOptions::cut` would do more
};

/// Reads only. Errors are those of reading.
Result<Repair> plan_repair(FileSystem& files, const std::string& directory, const RootFacts& root,
                           const RepairOptions& options);

}  // namespace oncelog
