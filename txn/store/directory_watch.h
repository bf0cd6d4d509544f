// Periodic work on a data directory: writes its offset checkpoints, allocates its reserve, and
// reports when it becomes full, has space again or fails.
//
// A directory has failed when several consecutive probes cannot write its own files. Probing starts
// when one of its logs or a checkpoint write fails. If a probe succeeds, only that log is offline.
// A shortage of descriptors or memory never counts as a failure.
// THREADS  the driver of the directory's first shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "oncelog/store.h"

#include "txn/datadir/data_dir.h"
#include "txn/log/state/failure_streak.h"
#include "txn/shard/shard.h"
#include "txn/store/event_sink.h"

namespace oncelog {

class DirectoryWatch {
 public:
  DirectoryWatch(DataDir& data_dir, Shard& shard, const EventSink& events);
  DirectoryWatch(const DirectoryWatch&) = delete;
  DirectoryWatch& operator=(const DirectoryWatch&) = delete;
  ~DirectoryWatch() = default;

  void tick();
  /// Reports that the disk has become full or has space again. Each tick does this too.
  void report_space();
  /// Calls `then` once no work on the directory is running. None starts afterwards.
  void stop(std::function<void()> then);

 private:
  void report_full(bool is_full);
  void write_checkpoints();
  bool has_demand_risen() const;
  void probe_or_refill();
  void report_refill(const Status& refilled);
  void run(std::function<Status()> work, std::function<void(Status)> then);
  void report_write(const Status& written);
  void end_probe(const Status& probed);

  DataDir& data_dir_;
  Shard& shard_;
  Clock& clock_;
  const EventSink& events_;
  bool is_full_ = false;  // as last reported, as is the next
  std::uint64_t times_full_ = 0;
  bool is_busy_ = false;
  bool is_suspect_ = false;
  std::size_t failed_probes_ = 0;  // consecutive
  FailureStreak refill_failures_;
  FailureStreak write_failures_;
  std::int64_t next_ns_;
  // The whole reserve at the last refill. The first one waits for `next_ns_`.
  std::int64_t demanded_bytes_ = INT64_MAX;
  std::int64_t demanded_spares_ = INT64_MAX;
  std::int64_t next_checkpoint_ns_ = 0;
  std::function<void()> when_idle_;
  bool is_stopped_ = false;
};

}  // namespace oncelog
