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

/// Whether the disk of this seed gets transactions.
bool has_transactions(std::uint64_t seed);

/// Writes them under `directory`, and passes their events to `notify`. Returns any violations.
std::vector<std::string> write_transactions(const std::string& directory, std::uint64_t seed,
                                            TxnHistory::Listener notify);

struct TxnRecovery {
  std::shared_ptr<Io> io;
  std::string directory;
  std::uint64_t seed = 0;
  int steps = 0;  ///< further steps after recovery, before all ids get new producers
};
/// Recovers, compares the logs with `history`, and continues. That decides all unknown outcomes in
/// `history`.
TxnRunResult recover_transactions(const TxnRecovery& recovery, TxnHistory& history);

}  // namespace oncelog::torture::disk
