// Checks all guarantees of a store's logs after a crash.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/store.h"

#include "tools/torture/check/history.h"
#include "tools/torture/check/violation.h"

namespace oncelog::torture {

struct CheckOptions {
  Crash crash = Crash::kPower;
  /// One bit for each log that an injected fault corrupted. Such a log may fail to open with
  /// kDamaged, or report the corruption. If it does neither, all guarantees apply.
  std::uint32_t damaged = 0;
  /// Snapshots, indexes or the sidecar were lost or corrupted, with any state that only they held.
  bool derived_lost = false;
  /// The logs belong to a running store with nothing in flight, and were not just recovered.
  bool running = false;
};

struct CheckResult {
  std::vector<Violation> violations;
  CheckCounts checks;
  std::vector<RecoveredLog> logs;          ///< by log number
  std::uint64_t acknowledged_checked = 0;  ///< records that had to survive, and did
  bool open_txn = false;                   ///< coverage: some log had an open transaction
  std::size_t segments_most = 0;           ///< coverage: of the log with the most
};

/// Compares open logs, one per log of the history, with it. `logs[n]` is null where the log was
/// refused with `errors[n]`. Reads everything, changes nothing.
///
/// Holds the memory that checks need, so that many checks allocate little. THREADS  one at a time.
class RecoveryCheck {
 public:
  CheckResult run(const std::vector<std::shared_ptr<Log>>& logs, const std::vector<Error>& errors,
                  const History& history, const CheckOptions& options);

 private:
  FetchBuffer buffer_;
  Replay replay_;
  Replay shorter_;
};

/// The same for a single check.
CheckResult check_recovered(const std::vector<std::shared_ptr<Log>>& logs,
                            const std::vector<Error>& errors, const History& history,
                            const CheckOptions& options);

}  // namespace oncelog::torture
