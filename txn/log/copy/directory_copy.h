// The destination of a copy of whole data directories. It stays open and locked while the logs are
// copied, and its checkpoints are written once. Until then, a marker file keeps it from being used.
//
// THREADS  one at a time; calls block.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"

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
  /// Copies the directories' own files, each from the first that has it, and removes that mark. It
  /// runs last, so that the copy knows every topic and producer id that its partitions contain.
  Status finish(const std::vector<MissingPartition>& missing);

 private:
  const std::vector<std::string> from_;
  const std::string to_;
  RestrictedFiles files_;
  std::unique_ptr<DataDir> data_dir_;
};

/// kAlreadyExists unless the directory is missing or empty.
Status require_empty_destination(FileSystem& files, const std::string& path);

}  // namespace oncelog
