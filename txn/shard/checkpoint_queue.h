// Schedules the writing of derived files for all logs of a shard.
//
// A few jobs run concurrently with their own fsyncs. When enough are
// waiting, they run as one batch with shared flushes. A job that fails in a batch is repeated
// alone, so no log fails because of another one's error. Jobs that only append to a file
// form batches of their own, which need no syncfs.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/shared_sync.h"
#include "storage/scheduler/io_scheduler.h"
#include "txn/shard/file_update.h"
#include "txn/shard/maintenance_queue.h"
#include "txn/shard/shard.h"

namespace oncelog {

class CheckpointQueue {
 public:
  /// Exactly one of `done` and `run_alone` is called.
  struct Job {
    const void* owner = nullptr;  ///< for `expedite`
    PlanUpdate plan;
    bool is_append = false;                   ///< the plan is expected to be one write in place
    std::function<Status()> finish;           ///< optional; runs on the executor after the update
    std::function<void(const Status&)> done;  ///< a batch ran `plan` and `finish`
    std::function<void(std::function<void()> ended)> run_alone;
    std::optional<Status> batch_result;  ///< used by the queue
  };

  /// A request to write the offset checkpoints. Exactly one of its functions is called.
  struct OffsetWrite {
    std::function<void(std::function<void(const Status&)> ended)> run;
    std::function<void()> on_written;  ///< by another request's `run`
  };

  /// Borrows all arguments.
  CheckpointQueue(Shard& shard, MaintenanceQueue& maintenance, SharedSync& shared)
      : shard_(shard), maintenance_(maintenance), shared_(shared) {}

  /// `data_dir` and `device` identify the data directory. Jobs run in any order.
  void add(const std::string& data_dir, std::uint64_t device, Job job);
  /// Whether an idle log may add a job now. While the device has commits, few may, because the
  /// syncfs of a batch cannot be scheduled. `scheduler` may be null.
  bool admits_idle_save(IoScheduler* scheduler);
  /// Starts the owner's waiting jobs now.
  void expedite(const void* owner);
  /// One write runs at a time, and serves the requests made before it began. These complete in one
  /// round, so their next jobs form one batch.
  void add_offset_write(const std::string& data_dir, OffsetWrite write);

 private:
  struct Directory {
    std::string path;
    std::uint64_t device = 0;
    std::list<Job> waiting;
    std::list<Job> batch;  // the executor uses it while it is not empty
    std::list<Job> waiting_appends;
    std::list<Job> appends;    // a batch too
    std::list<Job> to_repeat;  // failed in a batch; each runs again alone
    std::size_t running_alone = 0;
    bool is_scheduled = false;
    std::list<OffsetWrite> offset_writes;
    bool is_writing_offsets = false;
  };

  void schedule(Directory& directory);
  void dispatch(Directory& directory);
  void write_offsets(Directory& directory);
  void start_appends(Directory& directory);
  using ApplyPlans = std::function<std::vector<bool>(const std::vector<PlanUpdate>&)>;
  void start_batch(Directory& directory, std::list<Job>& batch, ApplyPlans apply);
  void end_batch(Directory& directory, std::list<Job>& batch);

  Shard& shard_;
  MaintenanceQueue& maintenance_;
  SharedSync& shared_;
  std::map<std::string, Directory> directories_;
  std::int64_t next_idle_save_ns_ = 0;
};

}  // namespace oncelog
