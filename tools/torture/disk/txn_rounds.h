// Disks that are written by transactions over several logs, with their coordinator.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"

#include "tools/torture/txn/txn_history.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture::disk {

/// Whether those of this seed are.
bool has_transactions(std::uint64_t seed);

/// Writes them below `directory`. `tell`: as TxnHistory has it. Returns broken promises.
std::vector<std::string> write_transactions(const std::string& directory, std::uint64_t seed,
                                            TxnHistory::Tell tell);

struct TxnRecovery {
  std::shared_ptr<Io> io;
  std::string directory;
  std::uint64_t seed = 0;
  int steps = 0;  ///< what is done then with the ids, besides taking all of them over
};
/// Opens what a power cut left, holds it against `history`, and goes on. `history` is settled then.
TxnRunResult recover_transactions(const TxnRecovery& recovery, TxnHistory& history);

}  // namespace oncelog::torture::disk
