// One verification pass over a partition directory, with the checkpoints given by the caller.
#pragma once

#include <string>

#include "oncelog/verify.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// Leaves VerifyReport::directory empty. Fails only on read errors.
Result<VerifyReport> verify_partition(FileSystem& files, const std::string& directory,
                                      const CheckpointedState& checkpointed,
                                      const VerifyOptions& options = {});

/// Adds JournalFindings::corruption, if it is set, as an error.
void add_journal_finding(const Status& corruption, VerifyReport& report);

}  // namespace oncelog
