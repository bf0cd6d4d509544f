// The writing process: a store with several logs and a coordinator on a disk that gets full.
#pragma once

#include "oncelog/store.h"

#include "tools/torture/full/board.h"

namespace oncelog::torture::full {

/// Opens a store with the data directory and commit settings of `settings`, checks all that earlier
/// lives were promised, writes, and does what the board asks for until it is told to close. Exit
/// code; what is broken goes to the board.
int live(Board& board, const StoreOptions& settings);

}  // namespace oncelog::torture::full
