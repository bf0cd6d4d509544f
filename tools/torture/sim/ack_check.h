// Checks that a batch that was acknowledged as durable is durable on the simulated disk.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/sim_disk.h"

#include "tools/torture/check/history.h"

namespace oncelog::torture {

/// Looks up the batch of a kAcknowledged event in its log's segments and the shared journal, at the
/// time of the response. Returns kAckBeforeSync if a power loss could still remove it. Ignores
/// acknowledgements that are not durable or are below the log start.
std::optional<Violation> check_synced(const SimDisk& disk,
                                      const std::vector<std::string>& data_dirs,
                                      const History::Log& log, const Event& response,
                                      CheckCounts& checks);

}  // namespace oncelog::torture
