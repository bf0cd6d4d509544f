// The data directories that a store could not open, their errors, and the resulting restrictions.
//
// An unavailable directory is listed in `data_dirs`, but is unreadable or an empty mount point. It
// may hold logs that the others have not recorded, so no log can be created.
//
// An omitted directory is a member of the catalog that is not listed. Only the logs recorded for it
// are offline.
//
// THREADS  any thread. The mutex is never held across I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

/// The error for a data directory that the catalog expects at `path`.
Error missing_directory_error(const std::string& path);
/// The error for the log at `directory`, whose data directory is absent.
Error offline_log_error(const std::string& directory);

class UnavailableDirectories {
 public:
  struct Directory {
    std::string path;          ///< as listed
    std::string catalog_path;  ///< see catalog_path_of
    Error error;
  };

  void add(Directory directory);
  void erase(const std::string& catalog_path);
  std::vector<Directory> all() const;
  bool empty() const;
  /// kIo unless there is none.
  Status check_may_create_logs() const;

 private:
  mutable Mutex mutex_;
  std::vector<Directory> directories_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
