// Lists and classifies a partition directory through the seam. Internal to recovery.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/classify.h"
#include "recovery/plan/plan.h"
#include "recovery/plan/tail_probe.h"

namespace oncelog {

/// `classify` on what is there; replacements are scanned with their CRCs. Errors, besides those of
/// reading: kDamaged when something that is no file hides a segment, kUnsupportedFormat when a
/// replacement is too large to be a segment.
Result<DirectoryPlan> classify_directory(FileSystem& files, const std::string& directory);

/// kUnsupportedFormat when a .log file of that size can be no segment. To be asked before it is
/// read: a sparse file may claim any size.
Status check_segment_size(const FileStat& stat, const std::string& path);

std::vector<OpenSegment> opened_segments(const RecoveryPlan& plan);

}  // namespace oncelog
