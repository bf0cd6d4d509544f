// Finds the logs in a store's data directories, and the leftovers of interrupted operations.
//
// THREADS  the thread that opens the store.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/datadir/data_dir.h"
#include "txn/datadir/partition_directory.h"

namespace oncelog {

class StartupScan {
 public:
  /// Appends warnings to `notes`, which must outlive it.
  StartupScan(Io& io, std::vector<std::string>& notes) : io_(io), notes_(notes) {}

  /// Classifies the entries of a data directory and modifies nothing. kAlreadyExists if a partition
  /// has two directories and no interrupted move explains that.
  Status add(DataDir& root, const std::vector<DirEntry>& entries);
  /// Cleans up in the data directories that have not failed. Errors become warnings.
  void remove_leftovers();
  const std::map<TopicPartition, LogLocation>& logs() const { return logs_; }

 private:
  struct Leftover {
    const DataDir* root = nullptr;
    std::string path;
  };
  Result<bool> is_move_destination(const std::string& directory) const;
  bool is_obsolete(DirectoryState state, const std::string& directory) const;
  Status add_log(const TopicPartition& name, const LogLocation& found);
  Status mark_stray(const TopicPartition& name, const LogLocation& source);

  Io& io_;
  std::vector<std::string>& notes_;
  int roots_ = 0;
  std::map<TopicPartition, LogLocation> logs_;
  std::vector<Leftover> directories_;  // deleted logs and incomplete copies
  std::vector<Leftover> temporary_files_;
  std::vector<std::pair<TopicPartition, LogLocation>> move_sources_;
};

}  // namespace oncelog
