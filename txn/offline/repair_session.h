// Holds a data directory's lock during a repair and keeps its checkpoints consistent with the logs.
//
// INVARIANTS  The clean-shutdown marker is durably absent while a log is partly modified.
// THREADS  one thread.
#pragma once

#include <memory>
#include <string>

#include "oncelog/partition_directory.h"

#include "recovery/inspect/repair.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

class RepairSession {
 public:
  static Result<RepairSession> lock(FileSystem& files, const std::string& data_dir);

  /// REQUIRES: the partition has a name.
  Status execute(const PartitionDirectory& partition, Repair repair);
  /// Writes the checkpoints and restores the marker. Without it, a broker would truncate the other
  /// logs that are still corrupt. REQUIRES: no `execute` failed.
  Status finish();

 private:
  RepairSession(FileSystem& files, std::unique_ptr<DataDir> directory);

  FileSystem* files_;
  std::unique_ptr<DataDir> directory_;
  bool has_begun_ = false;
};

}  // namespace oncelog
