// For those who can pull a plug: a load that records elsewhere, and the check after the reboot.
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
  double seconds = 0;  ///< then it closes cleanly; 0: until the power goes
  /// Called a few times a second.
  std::function<void(std::uint64_t events, double seconds)> progress = nullptr;
};

/// Writes, with every question and answer in `acks`. An error: the load did not begin, or the
/// engine gave an answer that no promise allows.
Status write_for_power(const PowerWriteOptions& options, AckLink& acks);

struct PowerVerdict {
  struct LogVerdict {
    std::size_t submitted = 0;  ///< batches in the history
    std::size_t promised = 0;   ///< that must be there after a power cut, from the first on
    RecoveredLog recovered;
    std::size_t lost = 0;  ///< of the promised
  };
  std::vector<Violation> violations;
  std::vector<LogVerdict> logs;
  std::uint64_t acknowledged_checked = 0;
  CheckCounts checks;
};

/// Recovers `directory` and holds it against the record. An error: there is no directory.
Result<PowerVerdict> verify_after_power(const std::string& directory, const AckRecord& record);

}  // namespace oncelog::torture
