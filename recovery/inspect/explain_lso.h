// Explains the last stable offset of a log that `load_read_only` loaded.
#pragma once

#include "oncelog/file_system.h"
#include "oncelog/lso_explanation.h"
#include "oncelog/result.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// REQUIRES: `high_watermark` is within the log. Fails only on read errors.
Result<LsoExplanation> explain_last_stable_offset(FileSystem& files, const LoadedLog& log,
                                                  Offset high_watermark);

}  // namespace oncelog
