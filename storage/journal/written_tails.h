// Syncs the segments whose tails have been written, so that the journal can release their entries.
//
// The logs are synced in sets, which share one commit of the file system's own journal. A syncfs
// would also write every changed inode in place, in a burst that cannot be scheduled.
//
// During bursts, a set is not limited to a number of logs, and a syncfs that the ring needs
// anyway restarts its wait. A small ring then saves the syncs of each log. Dropping the sets there
// would not do: a large ring would stay full, and a restart would read up to twice as much.
//
// THREADS  the shard's driver only.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "storage/journal/background_pace.h"
#include "storage/journal/journal_log.h"

namespace oncelog {

class WrittenTails {
 public:
  /// The log has written `bytes` to its segment.
  void add(JournalLog& log, std::int64_t bytes);
  /// A sync of the log has ended, or none will.
  void on_synced(JournalLog& log) { std::erase(syncing_, &log); }
  /// A syncfs has covered what was written so far, except for logs that were busy with their own
  /// sync.
  void postpone() {
    bytes_ = 0;
    ticks_ = 0;
  }
  /// About every 50 ms.
  void tick() { ticks_ += filling_.empty() ? 0 : 1; }
  /// Starts the syncs that are due. The arguments count the scheduled writebacks so far; a set
  /// waits for those that began before it was complete.
  void run(std::int64_t writebacks_begun, std::int64_t writebacks_done, const BackgroundPace& pace);

 private:
  std::vector<JournalLog*> filling_;
  std::int64_t bytes_ = 0;  // of `filling_`
  int ticks_ = 0;           // since its first log
  std::deque<JournalLog*> due_;
  std::int64_t awaited_writebacks_ = 0;
  std::vector<JournalLog*> syncing_;
};

}  // namespace oncelog
