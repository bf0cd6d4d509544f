// The partitions of a consumer that may have records, and its wait for any of them.
//
// INVARIANTS  A partition is inactive only while its log holds a long poll at or below its
// position. The log's shard activates it before the append is acknowledged, so no poll misses that
// record. THREADS  any. The logs' callbacks share this object, and may outlive the consumer.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "txn/client/assigned_partition.h"

namespace oncelog {

using AssignedPartitions = std::vector<std::unique_ptr<AssignedPartition>>;

class ActivePartitions : public std::enable_shared_from_this<ActivePartitions> {
 public:
  explicit ActivePartitions(Isolation isolation) : isolation_(isolation) {}

  /// Call it for a new partition, and for one whose position was moved.
  void activate(std::size_t index);
  std::size_t count() const;
  /// The first active partition from `index` on, wrapping around. REQUIRES: there is one.
  std::size_t next(std::size_t index) const;
  /// A fetch found nothing at the partition's position.
  void on_drained(std::size_t index, const AssignedPartition& partition);
  /// Has each log call `signal` when it has data past the position.
  void watch_all(const AssignedPartitions& partitions);
  void cancel_watches(const AssignedPartitions& partitions);

  /// Ends the current or next `wait` or `when`.
  void signal();
  void clear_signal();
  /// `reply` must only queue its callback. An earlier one is completed.
  void when(std::function<void(Status)> reply);
  /// Returns an error if a log has failed and can get no more records.
  Status wait(std::int64_t timeout_ns);
  /// Ends each `wait` until `take_interruption`.
  void interrupt();
  bool take_interruption();

 private:
  struct Watch {
    WaitId id = 0;  // of the long poll; 0: none
    Offset offset = kNoOffset;
    bool is_registered = false;  // the log has taken it, and had no data

    bool covers(Offset position) const { return id != 0 && offset <= position; }
  };

  void watch(std::size_t index, const AssignedPartition& partition);
  void on_registered(std::size_t index, WaitId id);
  void on_completed(std::size_t index, WaitId id, const Status& status);
  void signal_locked();

  const Isolation isolation_;
  mutable std::mutex mutex_;  // guards all below
  std::condition_variable changed_;
  std::set<std::size_t> active_;
  std::vector<Watch> watches_;  // by partition
  Status failure_;
  bool is_signalled_ = false;
  bool is_interrupted_ = false;
  std::function<void(Status)> reply_;
};

}  // namespace oncelog
