// Compares a target partition with its source, record by record.
//
// The offset map is built from the offsets that were read, so it is exact whatever markers and
// aborted batches interrupted runs have left in the target.
#pragma once

#include "tools/cli/migrate/offset_map.h"
#include "tools/cli/migrate/partition_progress.h"
#include "tools/cli/migrate/source_log.h"
#include "tools/cli/migrate/target_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {

/// Reads the target up to the end of the copy and finishes `map`. Returns whether a transaction
/// marker precedes any record. Errors: kDamaged for any difference.
Result<bool> read_back(const TargetReader& reader, const SourceLog& log,
                       const PartitionProgress& copied, OffsetMap& map, Progress& progress);

/// Advances `copied` over the records that a run without transactions wrote after it last stored
/// its progress. Errors: kAlreadyExists if the target has any other record before `target_end`.
Status catch_up(const TargetReader& reader, const SourceLog& log, Offset target_end,
                PartitionProgress& copied);

}  // namespace oncelog::tools::migrate
