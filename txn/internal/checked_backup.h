// A backup for a program that also reports the losses in its source, and must not load each
// partition twice for that.
//
// THREADS  any thread; blocks.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"

namespace oncelog {

/// As the `back_up_data_directory` of oncelog/partition_copy.h, with the same errors. Adds to
/// `intact` the source path of each partition that it has loaded, and in which a PartitionInspector
/// would have reported no corruption or loss. A partition that it does not add may be intact too.
Result<DataDirectoryCopy> back_up_data_directory(Io& io, const std::string& path,
                                                 const std::string& data_dir,
                                                 const CopyOptions& options,
                                                 const std::vector<ExpectedPartition>& expected,
                                                 std::set<std::string>& intact);

}  // namespace oncelog
