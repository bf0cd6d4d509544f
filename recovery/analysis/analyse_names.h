// Lists and classifies a partition directory. Internal to recovery.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/classify.h"
#include "recovery/plan/plan.h"
#include "recovery/plan/tail_probe.h"

namespace oncelog {

/// Runs `classify` on the directory's entries, checking the CRCs of replacement segments. Errors,
/// besides I/O errors: kDamaged if a special file has a segment's name; kUnsupportedFormat if a
/// replacement is too large to be a segment.
Result<DirectoryPlan> classify_directory(FileSystem& files, const std::string& directory);

/// kUnsupportedFormat if a .log file is too large to be a segment. Call before reading it, because
/// a sparse file can have any size.
Status check_segment_size(const FileStat& stat, const std::string& path);

std::vector<OpenSegment> opened_segments(const RecoveryPlan& plan);

}  // namespace oncelog
