// Compares a target partition with its source, record by record.
//
// The offset map is built from the offsets that were read, so it is exact whatever markers and
// aborted batches interrupted runs have left in the target.
#pragma once

#include "tools/common/text.h"
#include "tools/migrate/offset_map.h"
#include "tools/migrate/source_log.h"
#include "tools/migrate/target_reader.h"

namespace oncelog::tools::migrate {

/// Reads the target up to `target_end` and finishes `map`. Errors: kDamaged for any difference.
Status read_back(const TargetReader& reader, const SourceLog& log, Offset target_end,
                 OffsetMap& map, Progress& progress);

}  // namespace oncelog::tools::migrate
