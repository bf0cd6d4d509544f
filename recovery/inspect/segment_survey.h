// Verifies the segments of a partition one by one, for a log that cannot be analyzed as a whole.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/verify.h"

namespace oncelog {

/// Reports the contents and invalid batches of all segments, and each pair that overlaps. Derived
/// files are not checked, because there is no single log to compare them with. `cause` is the
/// kDamaged error of the analysis; it is listed unless an overlap explains it.
Result<VerifyReport> survey_segments(FileSystem& files, const std::string& directory,
                                     const Error& cause, const VerifyOptions& options);

}  // namespace oncelog
