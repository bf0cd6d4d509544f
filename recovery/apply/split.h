// Splits a segment file with Kafka's replacement protocol (.cleaned, .swap, final name).
//
// INVARIANTS  the original is replaced only when every piece is durable as a .swap file. After a
// crash, oncelog and Kafka both either discard all pieces or finish the renames.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/plan.h"

namespace oncelog {

/// Durably replaces the segment with its pieces and deletes its indexes.
Status split_segment(FileSystem& files, const std::string& directory, const SplitPlan& split);

}  // namespace oncelog
