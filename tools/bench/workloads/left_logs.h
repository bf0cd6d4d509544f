// Logs as a process leaves them that was killed, and what it takes to open them.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/recovery_report.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/common/json.h"

namespace oncelog::tools::bench {

struct LeftLogs {
  std::string root;              ///< data directory; made when missing
  int logs = 1;                  ///< topic "left", partitions 0..logs-1
  std::int64_t saved_bytes = 0;  ///< of each log, below its last checkpoint
  std::int64_t tail_bytes = 0;   ///< of each log, since
  std::int64_t batch_bytes = 10240;
  std::int64_t segment_bytes = std::int64_t{1} << 30;
  CommitStrategy commit = CommitStrategy::kPerLog;
};

/// Writes the logs with durable appends by sixteen idempotent producers and goes away as a killed
/// process does: nothing is closed.
Status leave_logs(const LeftLogs& wanted);

struct Opened {
  double seconds = 0;  ///< `Store::open` and `open_logs`
  std::int64_t logs = 0;
  std::int64_t bytes_scanned = 0;
  std::int64_t descriptors = 0;       ///< of the process, with all logs open
  std::int64_t resident_bytes = 0;    ///< of the process, with all logs open and idle
  std::vector<RecoveryPhase> phases;  ///< summed over the logs; several are opened at a time
};

/// Opens all logs of a data directory and goes away again without closing them, so that they can be
/// opened once more.
Result<Opened> open_left_logs(const std::string& root, CommitStrategy commit);

/// Writes back and drops what the page cache holds of the files in `directory`, and below.
Status drop_cached(const std::string& directory);

/// Memory of this process that is there, in bytes.
std::int64_t resident_bytes();

/// Lifts the limit on open files as far as the process may.
void allow_many_files();

}  // namespace oncelog::tools::bench
