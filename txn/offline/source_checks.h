// What a data directory's catalog and journals say about a partition that is to be copied.
#pragma once

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// kInvalidArgument if the catalog calls the directory a leftover of a move or a deletion. Other
/// errors are those of `load_catalog`. REQUIRES: the partition has a name.
Status require_not_obsolete(FileSystem& files, const PartitionDirectory& partition);

/// kDamaged if a journal left by a crash has records of the partition at or above `log_end`, the
/// end of its segments. Other errors are I/O errors. REQUIRES: the partition has a name.
Status check_against_journals(FileSystem& files, const PartitionDirectory& partition,
                              Offset log_end);

}  // namespace oncelog
