// Keeps two logs from using one directory, in which they would overwrite each other's batches.
//
// The lock of a data directory covers the partition directories that are really in it. A symbolic
// link or a mount can lead elsewhere, so such a directory gets a lock of its own, which costs a
// descriptor. It is held until the log is deleted or the store closes, because even the journal
// entries of a closed log may be replayed into it. Every way to share a directory is refused:
//
//   first user         second user        refused because
//   a link             a link             the directory is locked
//   a link             the real name      the directory is locked; this user only tests the lock
//   the real name      a link             the link leads into a locked data directory
//   the name "a-0"     the name "A-0"     the data directory does not list the second name
//
// THREADS  any thread; all functions block.
#pragma once

#include <map>
#include <memory>
#include <span>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "storage/io/unique_fd.h"
#include "txn/datadir/partition_directory.h"

namespace oncelog {

class DirectoryClaims {
 public:
  /// Call it before a file in the directory is changed. A missing directory needs no claim.
  /// Errors: kLocked, naming both paths; a shortage of descriptors.
  Status claim(FileSystem& files, const LogLocation& location);
  /// Also refuses a link if another link in these data directories leads to the same place, even if
  /// that log has not been opened.
  Status claim_as_only_link(FileSystem& files, const LogLocation& location,
                            std::span<const std::unique_ptr<DataDir>> data_dirs);
  /// Unlocks the directories whose logs were deleted or moved.
  void release_unused(FileSystem& files);
  void release_all();

 private:
  struct Claim {
    FileStat directory;
    UniqueFd lock;
  };

  Mutex mutex_;
  std::map<std::string, Claim> linked_ ONCELOG_GUARDED_BY(mutex_);  // by the link's path
};

/// For a path that exists, although the store has no log of that name. kAlreadyExists if it is the
/// directory of another log, as on a file system that ignores letter case.
Status check_own_name(FileSystem& files, const DataDir& data_dir, const TopicPartition& name);

}  // namespace oncelog
