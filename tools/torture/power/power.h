// `torture power`: a workload that records its events elsewhere, and the check after the reboot.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/check.h"
#include "tools/torture/power/ack_link.h"
#include "tools/torture/power/ack_record.h"

namespace oncelog::torture {

struct PowerWriteOptions {
  std::string directory;  ///< missing or empty
  std::uint64_t seed = 1;
  double seconds = 0;  ///< then it closes cleanly; 0: until power is lost
  /// Called a few times a second.
  std::function<void(std::uint64_t events, double seconds)> progress = nullptr;
};

/// Records every request and response in `acks`. Fails if the workload cannot start, or if a
/// response violates a guarantee.
Status write_for_power(const PowerWriteOptions& options, AckLink& acks);

struct PowerVerdict {
  struct LogVerdict {
    std::size_t submitted = 0;   ///< batches in the history
    std::size_t guaranteed = 0;  ///< the first batches, which must survive a power loss
    RecoveredLog recovered;
    std::size_t lost = 0;  ///< of the guaranteed ones
  };
  std::vector<Violation> violations;
  std::vector<LogVerdict> logs;
  std::uint64_t acknowledged_checked = 0;
  CheckCounts checks;
};

/// Recovers `directory` and compares it with the record. Fails if there is no such directory.
Result<PowerVerdict> verify_after_power(const std::string& directory, const AckRecord& record);

}  // namespace oncelog::torture
