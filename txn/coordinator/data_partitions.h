// The partitions that transactions write to, as the coordinator reaches them: in its own store
// (local_partitions.h), or through the embedder (cluster_partitions.h).
//
// THREADS  the control shard's driver.
#pragma once

#include <cstdint>
#include <memory>

#include "oncelog/types.h"

#include "txn/coordinator/marker_writer.h"
#include "txn/coordinator/pending_work.h"
#include "txn/log/journal_order.h"

namespace oncelog {

class DataPartitions {
 public:
  DataPartitions() = default;
  DataPartitions(const DataPartitions&) = delete;
  DataPartitions& operator=(const DataPartitions&) = delete;
  virtual ~DataPartitions() = default;

  virtual bool exists(const TopicPartition& partition) const = 0;
  /// The partition's log, if it is open and the only replica. The coordinator may then inspect its
  /// producers, sync it, and share a journal with it. Otherwise null.
  virtual std::shared_ptr<LogCore> sole_log(const TopicPartition& partition) const = 0;
  virtual LogCores sole_logs() const = 0;
  /// `then` gets success if the partition needs no further marker, and kNotCoordinator if another
  /// coordinator has taken over. It may run at once. `sender` is the transaction log's partition.
  virtual void send_marker(std::int32_t sender, const TopicPartition& partition,
                           const MarkerRequest& marker, Then then) = 0;
  /// Stops retrying the sender's markers. Their `then` may never run.
  virtual void cancel_markers(std::int32_t sender) = 0;
};

}  // namespace oncelog
