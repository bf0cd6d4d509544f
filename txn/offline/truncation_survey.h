// Describes the records and transaction markers that a repair is about to remove.
#pragma once

#include <optional>

#include "oncelog/repair.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// Reads the data after the truncation point. Empty if the plan removes no data.
Result<std::optional<RepairTruncation>> survey_truncation(FileSystem& files,
                                                          const RecoveryPlan& plan);

}  // namespace oncelog
