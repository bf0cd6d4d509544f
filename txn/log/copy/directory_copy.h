// The destination of a copy of whole data directories. It stays open and locked while the logs are
// copied, and its checkpoints are written once. Until then, a marker file keeps it from being used.
//
// INVARIANTS  A log gets its name only after its files are durable, so even an unfinished copy has
// no partial log.
// THREADS  one at a time; calls block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"

#include "storage/io/shared_sync.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/copy/restricted_files.h"

namespace oncelog {

class DataDirCopy {
 public:
  /// Borrows `files`.
  DataDirCopy(FileSystem& files, std::vector<std::string> from, std::string to);

  /// Creates the destination if it is missing, and durably marks it as unfinished. kAlreadyExists
  /// unless it is empty.
  Status begin();
  /// REQUIRES: `begin` has succeeded.
  DataDir& data_dir() { return *data_dir_; }
  /// For the files that belong to no log.
  FileSystem& files() { return files_; }

  /// Makes this many logs share a syncfs, if that is reliable here and worth it. Call it after
  /// `begin`, and before the first log is written.
  void share_syncs(std::size_t logs);
  /// If so, the files of a log need no sync before `add_log`.
  bool shares_syncs() const { return batch_.has_value(); }
  /// Renames the finished copy of a log from `staging` to `path`. With shared syncs, `place_logs`
  /// does that.
  Status add_log(std::string staging, std::string path, std::int64_t bytes);
  /// The size of the logs that wait for `place_logs`.
  std::int64_t waiting_bytes() const { return waiting_bytes_; }
  /// Makes the waiting logs durable, and then renames them. After an error, abandon the copy.
  Status place_logs();

  /// Copies the directories' own files, each from the first that has it, and removes that mark. It
  /// runs last, so that the copy knows every topic and producer id that its partitions contain.
  /// REQUIRES: no log waits for `place_logs`.
  Status finish(const std::vector<MissingPartition>& missing);

 private:
  struct WaitingLog {
    std::string staging;
    std::string path;
  };

  const std::vector<std::string> from_;
  const std::string to_;
  RestrictedFiles files_;
  std::unique_ptr<DataDir> data_dir_;
  SharedSync shared_sync_{files_};
  std::optional<SharedSync::Batch> batch_;
  std::vector<WaitingLog> waiting_;
  std::int64_t waiting_bytes_ = 0;
};

/// kAlreadyExists unless the directory is missing or empty.
Status require_empty_destination(FileSystem& files, const std::string& path);

}  // namespace oncelog
