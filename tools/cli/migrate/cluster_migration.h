// Moves a source into a running cluster: check, create, copy, compare, set group offsets.
//
// Each step can be repeated, and all state is in the target. A transient failure is therefore
// handled like a restart of the command.
#pragma once

#include <cstdint>

#include "oncelog/io.h"

#include "tools/cli/migrate/target_plan.h"

namespace oncelog::tools::migrate {

struct MigrationResult {
  std::int64_t copied_records = 0;  ///< not copied by earlier runs
  std::int64_t copy_ms = 0;
  std::int64_t compare_ms = 0;
  bool compared = false;  ///< false if earlier runs verified every partition
};

/// Errors:
/// - kPolicyViolation: `findings` has refusals, or a group is active in the target.
/// - kDamaged: the comparison found a difference.
/// - kBusy, kProducerFenced, kIo: the cluster failed a request. A later call resumes.
Result<MigrationResult> migrate_to_cluster(Io& io, const Source& source,
                                           const TargetOptions& options, Findings& findings);

}  // namespace oncelog::tools::migrate
