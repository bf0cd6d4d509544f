// Creates the directories of new logs, with shared flushes.
//
// Each is built inside a `-delete` directory, which oncelog and Kafka remove at startup, and moved
// out once its contents are durable. A crash therefore leaves no log without its topic id, settings
// and sidecar. Kafka reads the files of a `-delete` directory, but not those of its subdirectories,
// so they may be torn. Logs that are created together share one such directory, because each name
// that a large data directory gains or loses costs a write request.
//
// Without a controller, a topic's partition count is its highest partition plus one. So the highest
// new partition of each topic is durable before the others get their names. An interruption then
// leaves a gap, and not what looks like a complete topic with fewer partitions.
//
// THREADS  any thread; blocks.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "index/text_files.h"
#include "storage/base/thread_annotations.h"
#include "storage/io/shared_sync.h"
#include "txn/datadir/data_dir.h"

namespace oncelog {

struct NewDirectory {
  TopicPartition name;
  std::size_t call = 0;         ///< a highest partition decides only for the others of its own call
  DataDir* data_dir = nullptr;  ///< null only if `status` is an error already
  Uuid topic_id = {};
  std::vector<std::byte> settings = {};  ///< the contents of its settings file; empty: none
  std::int64_t unsynced_bytes_max = kUnsyncedUnlimited;  ///< for its sidecar
  bool is_tiered = false;
  bool awaits_bucket = false;  ///< see RemoteState
  bool is_replica = false;     ///< it is created even if the highest partition is not
  std::string path = {};       ///< its latest path
  bool is_placed = false;      ///< it has its final name, durably only if `status` is ok
  Status status = {};
};

/// A few callers work concurrently with their own fsyncs. When enough directories are waiting, one
/// of their callers creates them all with shared flushes.
class DirectoryCreator {
 public:
  /// Borrows both.
  DirectoryCreator(Io& io, SharedSync& shared) : io_(io), shared_(shared) {}

  /// Sets the last three fields of each entry. REQUIRES: no log has any of the names.
  void create(std::vector<NewDirectory>& directories) ONCELOG_EXCLUDES(mutex_);

 private:
  struct Caller {
    std::vector<NewDirectory>* directories = nullptr;
    bool is_taken = false;  // into a group
    bool is_done = false;
  };
  /// Returns whose directories `caller` has to create: none if another caller has done that.
  std::vector<Caller*> wait_for_turn(Caller& caller) ONCELOG_EXCLUDES(mutex_);
  bool can_share(const std::vector<NewDirectory>& directories) const;

  Io& io_;
  SharedSync& shared_;
  Mutex mutex_;
  std::condition_variable changed_;
  std::vector<Caller*> waiting_ ONCELOG_GUARDED_BY(mutex_);
  std::size_t running_alone_ ONCELOG_GUARDED_BY(mutex_) = 0;
  bool is_group_running_ ONCELOG_GUARDED_BY(mutex_) = false;
};

}  // namespace oncelog
