// Writes logs as a killed process leaves them, and measures their recovery.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/recovery_report.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/common/json.h"

namespace oncelog::tools::bench {

struct CrashedLogs {
  std::string data_dir;          ///< data directory; created if missing
  int logs = 1;                  ///< topic "bench", partitions 0..logs-1
  std::int64_t saved_bytes = 0;  ///< of each log, below its last checkpoint
  std::int64_t tail_bytes = 0;   ///< of each log, after it
  std::int64_t batch_bytes = 10240;
  std::int64_t segment_bytes = std::int64_t{1} << 30;
  CommitStrategy commit = CommitStrategy::kPerLog;
};

/// Makes durable appends from sixteen idempotent producers, and does not close the store.
Status write_crashed_logs(const CrashedLogs& wanted);

struct OpenFigures {
  double seconds = 0;  ///< `Store::open` and `open_logs`
  std::int64_t logs = 0;
  std::int64_t bytes_scanned = 0;
  std::int64_t descriptors = 0;       ///< of the process, with all logs open
  std::int64_t resident_bytes = 0;    ///< of the process, with all logs open and idle
  std::vector<RecoveryPhase> phases;  ///< summed over the logs; several are opened at a time
};

enum class Sidecars : std::uint8_t {
  kKeep,    ///< they are restored after the recovery
  kRemove,  ///< before the recovery
};

/// Opens all logs of a data directory and does not close them, so the next open also recovers.
/// Sidecars are changed only while the directory is locked, and outside the measured time.
Result<OpenFigures> open_crashed_logs(const std::string& data_dir, CommitStrategy commit,
                                      Sidecars sidecars = Sidecars::kKeep);

/// Syncs the files under `directory` and evicts them from the page cache.
Status drop_cached(const std::string& directory);

/// The resident set size of this process.
std::int64_t resident_bytes();

}  // namespace oncelog::tools::bench
