// One verification pass over a partition directory, with the checkpoints given by the caller.
#pragma once

#include <functional>
#include <string>

#include "oncelog/record_batch.h"
#include "oncelog/verify.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// Returns an error, whose message becomes a finding, for a data record with invalid contents.
using ContentCheck = std::function<Status(const RecordView&)>;

/// Leaves VerifyReport::directory empty. Fails only on read errors.
Result<VerifyReport> verify_partition(FileSystem& files, const std::string& directory,
                                      const CheckpointedState& checkpointed,
                                      const VerifyOptions& options = {},
                                      const ContentCheck& check_content = nullptr);

/// Adds JournalFindings::corruption, if it is set, as an error.
void add_journal_finding(const Status& corruption, VerifyReport& report);

}  // namespace oncelog
