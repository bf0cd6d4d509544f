// Reads files whose mode forbids it, without root.
//
// A workload may create a file with mode 0, as dpkg does, or lock a directory. The tester's user
// owns them, so it adds the permissions that it needs, and then restores the modes. For root,
// nothing is changed. A concurrent `stat` in the workload can see the added permission.
#pragma once

#include <sys/stat.h>

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::crash_test {

/// Opens a file for reading, and follows links. Sets `errno` if the result is invalid.
/// REQUIRES: no other process changes the file's mode during the call.
UniqueFd open_as_owner(const std::string& path);

/// Lists a directory tree. While this object exists, the files can be read, and the directories can
/// also be searched and changed. Ignores sockets, and follows no symbolic link.
/// REQUIRES: without root, no other process renames an entry or changes its mode in that time.
class UnlockedDirectory {
 public:
  explicit UnlockedDirectory(std::string directory);
  UnlockedDirectory(const UnlockedDirectory&) = delete;
  UnlockedDirectory& operator=(const UnlockedDirectory&) = delete;
  ~UnlockedDirectory();

  /// An error if the list is incomplete.
  const Status& status() const { return status_; }
  /// Relative and sorted, without ".".
  const std::vector<std::string>& paths() const { return paths_; }
  /// The status of an entry or of ".", with its own mode. Null if there is no such entry.
  const struct stat* find(const std::string& path) const;
  /// Removes the added permissions from a copy of the directory.
  Status lock_copy(const std::string& copy) const;

 private:
  Status add_entry(const std::string& path);
  void unlock(const std::string& path, mode_t permissions);

  const std::string directory_;
  std::vector<std::string> paths_;
  std::map<std::string, struct stat> entries_;
  std::deque<std::string> unlocked_;  // each before its directory
  Status status_;
};

}  // namespace oncelog::crash_test
