// What a data directory's catalog says about a partition that is to be copied.
#pragma once

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// kInvalidArgument if the catalog calls the directory a leftover of a move or a deletion. Other
/// errors are those of `load_catalog`. REQUIRES: the partition has a name.
Status require_not_obsolete(FileSystem& files, const PartitionDirectory& partition);

}  // namespace oncelog
