// Periodic work on a data directory: writes its offset checkpoints, allocates its reserve, and
// reports when it becomes full, has space again or fails.
//
// A directory has failed when its own files could not be written several times in a row. That is
// tried as soon as one of its logs has failed, or one of its checkpoints. A log whose file is bad
// while the rest can be written fails alone. A lack of descriptors or memory never counts.
// THREADS  the driver of the directory's first shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "oncelog/store.h"

#include "txn/datadir/data_dir.h"
#include "txn/shard/shard.h"
#include "txn/store/event_sink.h"

namespace oncelog {

class DirectoryWatch {
 public:
  DirectoryWatch(DataDir& root, Shard& shard, const EventSink& events);
  DirectoryWatch(const DirectoryWatch&) = delete;
  DirectoryWatch& operator=(const DirectoryWatch&) = delete;
  ~DirectoryWatch() = default;

  void tick();
  /// Touches no directory any more when `then` is called.
  void stop(std::function<void()> then);

 private:
  void report_space();
  void write_checkpoints();
  void look_after();
  void run(std::function<Status()> work, std::function<void(Status)> then);
  void end_probe(const Status& probed);

  DataDir& root_;
  Shard& shard_;
  Clock& clock_;
  const EventSink& events_;
  bool is_full_ = false;
  bool is_busy_ = false;
  bool is_suspect_ = false;
  std::size_t failed_probes_ = 0;  // in a row
  std::int64_t next_ns_;
  std::int64_t next_checkpoint_ns_ = 0;
  std::function<void()> when_idle_;
  bool is_stopped_ = false;
};

}  // namespace oncelog
