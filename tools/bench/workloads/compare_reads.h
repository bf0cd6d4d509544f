// oncelog's side of the read workloads of `bench compare`. LogPeer.java has Kafka's side.
//
// Each function writes and syncs one segment in an empty directory, and returns MB per second.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/bench/workloads/fill_log.h"

namespace oncelog::tools::bench {

/// Fetches the cached log repeatedly, 1 MiB at a time, and verifies the CRCs.
Result<double> measure_log_fetch(const std::string& directory, const FillShape& shape,
                                 std::int64_t run_ms, CommitStrategy commit);
/// Opens the log after an unclean shutdown. Fails unless recovery scanned all of it.
Result<double> measure_log_recovery(const std::string& directory, const FillShape& shape,
                                    CommitStrategy commit);

}  // namespace oncelog::tools::bench
