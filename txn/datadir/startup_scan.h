// Lists the partition directories in a store's data directories, and removes the leftovers of
// interrupted operations.
//
// THREADS  the thread that opens the store.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/datadir/data_dir.h"
#include "txn/datadir/partition_directory.h"

namespace oncelog {

/// kUnsupportedFormat if a state file among `entries` is intact, but has an unknown version. This
/// covers the broker's files, which are read only after the store has changed the directory. Other
/// faults are left to the file's reader.
Status check_state_versions(FileSystem& files, const std::string& data_dir,
                            const std::vector<DirEntry>& entries);

/// Whether a listing shows no sign of use as a data directory, like an empty mount point.
bool is_blank_listing(const std::vector<DirEntry>& entries);
/// kNotFound if all of the directories are missing or blank.
Status check_store_exists(FileSystem& files, const std::vector<std::string>& data_dirs);

class StartupScan {
 public:
  /// The data directories that have a partition directory of each name.
  using Found = std::map<TopicPartition, std::vector<DataDir*>>;

  /// Appends warnings to `notes`, which must outlive it.
  StartupScan(Io& io, std::vector<std::string>& notes) : io_(io), notes_(notes) {}

  /// Classifies the entries of a data directory and modifies nothing.
  void add(DataDir& data_dir, const std::vector<DirEntry>& entries);
  /// Cleans up in the data directories that have not failed. Errors become warnings.
  void remove_leftovers();
  const Found& partitions() const { return partitions_; }
  /// Whether the partition has a directory there, including one that is being deleted or moved.
  bool has_directory(const DataDir& data_dir, const TopicPartition& name) const;

 private:
  struct Leftover {
    DataDir* data_dir = nullptr;
    std::string path;
    TopicPartition name = {};  // of a directory
  };
  bool is_leftover(DirectoryState state, const std::string& directory) const;
  void erase_checkpoints(const Leftover& directory);

  Io& io_;
  std::vector<std::string>& notes_;
  std::vector<DataDir*> data_dirs_;
  Found partitions_;
  std::map<const DataDir*, std::set<TopicPartition>> names_;
  std::map<const DataDir*, std::vector<std::string>> truncated_;  // a suffix may have cut the topic
  std::vector<Leftover> directories_;  // deleted logs and incomplete copies
  std::vector<Leftover> kept_;  // in maintenance, the logs that an interrupted writer had deleted
  std::vector<Leftover> temporary_files_;
};

}  // namespace oncelog
