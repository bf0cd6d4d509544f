// Whether what was answered as synced is on the simulated disk for good.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/sim_disk.h"

#include "tools/torture/check/history.h"

namespace oncelog::torture {

/// Looks up the batch of a kAcknowledged event, at the moment of the answer, in the segment files
/// of its log and the shared journal. kAckBeforeSync when some power cut could still take it. An
/// answer that promises no sync, and one about what lies below the log start, is right.
std::optional<Violation> check_synced(const SimDisk& disk,
                                      const std::vector<std::string>& data_dirs,
                                      const History::Log& log, const Event& answer,
                                      CheckCounts& checks);

}  // namespace oncelog::torture
