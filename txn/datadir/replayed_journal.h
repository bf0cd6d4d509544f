// The journal that a crash has left, between its replay and its end.
//
// What it holds is in the logs' files again, but only in the page cache: the store serves, and the
// files are synced meanwhile. Another crash finds the journal and begins anew.
//
// INVARIANTS  J5 and J7 of storage/JOURNAL.md: the journal goes when all that it holds is durable
// without it, and until then no log is cut and no segment gets another's place.
// THREADS  any thread; `settle` and `abandon` block.
#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

class LeftJournal {
 public:
  /// `directory`: the data root.
  LeftJournal(FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  /// Once, before any log is opened. `unsynced`: JournalReplay::unsynced.
  void keep(std::vector<std::shared_ptr<File>> unsynced);
  bool is_there() const { return is_there_; }
  /// Syncs the files and removes the journal; returns at once when that is done. After a failed
  /// sync it fails for good: what the file lacks is in the journal, and the next opening replays
  /// it.
  Status settle();
  /// The store ends as if its process did: the journal stays if it is still there.
  void abandon();

 private:
  FileSystem& files_;
  const std::string directory_;
  std::atomic<bool> is_there_{false};
  std::atomic<bool> is_abandoned_{false};
  std::mutex mutex_;                             // held while one is synced and the journal removed
  std::vector<std::shared_ptr<File>> unsynced_;  // guarded by mutex_
  Status failure_;                               // guarded by mutex_
};

}  // namespace oncelog
