// The peers in the many-log workload. Each commits `in_flight` appends with one synced write.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/bench/workloads/many_logs.h"

namespace oncelog::tools::bench {

// Each runs in a temporary directory under `parent`.

/// One journal write and flush per group, and no segments. Only this peer supports `work.rate`.
Result<RunFigures> run_journal_limit(const std::string& parent, const ManyLogsWork& work);
/// The same journal, and a second copy of each batch in the file of its log.
Result<RunFigures> run_two_copy(const std::string& parent, const ManyLogsWork& work);
Result<RunFigures> run_rocksdb_groups(const std::string& parent, const ManyLogsWork& work);
Result<RunFigures> run_raft_engine(const std::string& program, const std::string& parent,
                                   const ManyLogsWork& work);

/// The absolute path of the program built from bench/raft-engine. Unless `given` names it, looks
/// next to this program and in PATH.
///
/// Errors:
/// - kInvalidArgument: `given` is not an executable file.
/// - kUnsupported: nothing was given or found.
Result<std::string> find_raft_engine(const std::string& given);

}  // namespace oncelog::tools::bench
