// The empty directory that keeps Kafka from starting while oncelog writes to a data directory, and
// after that was interrupted. See docs/internals/recovery.md#keeping-kafka-out.
//
// Every writable open creates it, also that of an offline command, and the sync that precedes the
// journal's replay makes it durable. On a full disk it uses the reserve. If that fails too, the
// store still opens, and creates the guard when it next writes the offset checkpoints.
//
// A clean close removes it (`DataDirSet::close`). If the open found a guard or a journal, an
// earlier writer was interrupted, and the close also requires these:
//
//   - Every log of the data directory was recovered and closed cleanly. A corrupt log therefore
//     keeps the guard until it is repaired or removed.
//   - All data directories are online, and __transaction_state lists every open transaction of an
//     interrupted epoch, so that Kafka can end it (txn/store/interrupted_parts.h). A cluster's
//     directory is exempt, because the cluster's coordinators end its transactions.
//
// THREADS  any thread, one at a time. Calls block.
#pragma once

#include <atomic>
#include <span>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "txn/datadir/reserve.h"

namespace oncelog {

/// Whether the listing of a data directory has a guard or a journal.
bool shows_interruption(std::span<const DirEntry> entries);

class RecoveryGuard {
 public:
  RecoveryGuard(FileSystem& files, std::string data_dir)
      : files_(files), data_dir_(std::move(data_dir)) {}

  /// Call with the listing at startup.
  void load(std::span<const DirEntry> entries) { was_found_ = shows_interruption(entries); }
  /// An earlier writer was interrupted, so any log may need recovery.
  bool was_found() const { return was_found_; }

  /// The caller syncs the data directory. A full disk only postpones it, so that a store can open
  /// and free space.
  Status create(Reserve& reserve);
  bool is_postponed() const { return is_postponed_; }
  void create_if_postponed();
  /// The caller syncs the data directory.
  Status remove();

 private:
  Status make();

  FileSystem& files_;
  const std::string data_dir_;
  bool was_found_ = false;
  std::atomic<bool> is_postponed_{false};
};

}  // namespace oncelog
