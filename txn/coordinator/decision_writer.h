// Stores the decision of a transaction. This part of the coordinator runs on the shard of the
// transaction log. If the partitions share that shard's journal, their markers join the same frame.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/types.h"

#include "txn/coordinator/marker_writer.h"
#include "txn/log/journal_order.h"

namespace oncelog {

/// A commit whose batches and list of partitions need not be durable yet.
struct UnsyncedCommit {
  std::vector<TopicPartition> partitions;  ///< those that the producer has written since its sync
  /// Whether a log still has all that the producer wrote to it. Runs on the log's shard. Null if
  /// the batches were appended in the message that decides the transaction.
  std::function<bool(const LogCore&)> has_batches;
  /// Set if nothing was decided. The producer must make its writes durable and then end as usual.
  bool needs_sync = false;

  /// Sets `needs_sync`, and returns the error for the request.
  Error refuse();
};

struct DecisionWrite {
  Buffer record;
  MarkerRequest marker;
  LogCores logs;  ///< of all partitions; empty unless they are all open on one shard
  std::shared_ptr<UnsyncedCommit> unsynced;  ///< null if the batches are durable
  /// The result: if the markers followed the decision, the partitions whose marker failed.
  std::optional<std::vector<TopicPartition>> unmarked = {};

  // Used by `write_decision`.
  ShardAppend::Then done = nullptr;
  std::size_t writes_left = 0;
  Status decided = {};
};

/// Succeeds if the decision is durable. Any driver may call it; `done` runs on the log's shard.
/// REQUIRES: `write->logs` is not empty.
void write_decision(const std::shared_ptr<LogCore>& log, std::shared_ptr<DecisionWrite> write,
                    ShardAppend::Then done);

}  // namespace oncelog
