// The writing process: a store with several logs and a coordinator on a disk that gets full.
#pragma once

#include "oncelog/store.h"

#include "tools/torture/full/shared_state.h"

namespace oncelog::torture::full {

/// Opens a store with the data directory and commit settings of `settings`, and checks all earlier
/// acknowledgements. Then writes and follows `shared.wanted` until kClose. Returns the exit code,
/// and leaves any violation in `shared`.
int run_writer_process(SharedState& shared, const StoreOptions& settings);

}  // namespace oncelog::torture::full
