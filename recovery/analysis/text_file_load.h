// Loads a partition's text files, distinguishing invalid content from a failed read.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/plan.h"

namespace oncelog {

/// Nothing if the file is missing, oversized or not a regular file; the last two are recorded in
/// the plan. Any other failure is returned: it says nothing about the content.
Result<std::optional<std::string>> load_partition_text(FileSystem& files, RecoveryPlan& plan,
                                                       std::string_view name);

/// Records that a text file is invalid. The log still opens.
void note_invalid_text(RecoveryPlan& plan, std::string_view name, Error error);

}  // namespace oncelog
