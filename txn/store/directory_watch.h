// Periodic work on a store's data directories: writes their offset checkpoints, allocates their
// reserves, and notifies the logs when one becomes full, has space again or fails.
//
// A directory has failed when its own files could not be written several times in a row. That is
// tried as soon as one of its logs has failed, or one of its checkpoints. A log whose file is bad
// while the rest can be written fails alone. A lack of descriptors or memory never counts.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/store.h"

#include "txn/datadir/data_dir.h"
#include "txn/log/log_core.h"
#include "txn/shard/shard.h"
#include "txn/store/event_sink.h"
#include "txn/store/log_registry.h"

namespace oncelog {

class DirectoryWatch {
 public:
  /// `shard` need not be made yet.
  DirectoryWatch(Shard& shard, Clock& clock, const EventSink& events);
  DirectoryWatch(const DirectoryWatch&) = delete;
  DirectoryWatch& operator=(const DirectoryWatch&) = delete;
  ~DirectoryWatch() = default;

  void add(DataDir& root);
  /// Whether a directory got full since the last time.
  bool tick(const LogRegistry& logs);
  /// Touches no directory any more when `then` is called.
  void stop(std::function<void()> then);

 private:
  struct Watched {
    explicit Watched(DataDir& watched) : root(watched) {}
    DataDir& root;
    bool is_full = false;
    bool is_busy = false;
    std::size_t failed_logs = 0;
    std::size_t failed_probes = 0;  // in a row
    bool is_suspect = false;
    std::int64_t next_ns = 0;
    std::int64_t next_checkpoint_ns = 0;
    std::uint64_t failure_events = 0;  // of the store, when the logs were last scanned
  };
  bool tell_of_space(Watched& one, const LogRegistry& logs);
  void look_for_failures(Watched& one, const LogRegistry& logs);
  void write_checkpoints(Watched& one);
  void look_after(Watched& one);
  void run(Watched& one, std::function<Status()> work, std::function<void(Status)> then);
  void end_probe(Watched& one, const Status& probed);

  Shard& shard_;
  Clock& clock_;
  const EventSink& events_;
  std::vector<std::unique_ptr<Watched>> watched_;
  std::size_t busy_ = 0;
  std::function<void()> when_idle_;
  bool is_stopped_ = false;
};

}  // namespace oncelog
