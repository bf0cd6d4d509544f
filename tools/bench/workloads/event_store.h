// The event-store workload on oncelog: a log per stream, driven from one event loop.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "oncelog/result.h"
#include "oncelog/store_options.h"

#include "tools/bench/measure/run_figures.h"
#include "tools/bench/workloads/event_script.h"

namespace oncelog::tools::bench {

struct EventStoreRun {
  std::array<RunFigures, kEventOperationNames.size()> figures = {};  ///< by EventOperation
  std::int64_t verified_events = 0;  ///< read from the reopened store
};

/// Raises the limit on open files. Errors: kInvalidArgument if it is still too low for the streams.
Status reserve_stream_descriptors(std::int64_t streams);

/// Runs all phases on a new store in the empty `directory`, reopens it and verifies every stream.
/// A wrong result is an error. REQUIRES: `work` has no problem.
Result<EventStoreRun> run_event_store(const std::string& directory, const EventStoreWork& work,
                                      CommitStrategy commit);

}  // namespace oncelog::tools::bench
