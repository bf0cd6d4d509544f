// Builds the derived files of a copy from its batches, for a source whose state is not in memory.
#pragma once

#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "txn/log/checkpoint/final_files.h"
#include "txn/log/copy/copy_source.h"

namespace oncelog {

/// Runs recovery on the copy of `source` in `directory`. That checks every batch and rebuilds the
/// indexes of sealed segments. Returns the remaining files, as closing the log would write them.
/// kDamaged if the batches are corrupt or incomplete; the segments are then unchanged. Blocks.
Result<FinalFiles> derive_final_files(FileSystem& files, const std::string& directory,
                                      const SourceLog& source);

}  // namespace oncelog
