// Ends a transaction in one partition. This part of the coordinator runs on the partition's shard,
// so that no append can come between reading the producer state and appending the marker.
#pragma once

#include <memory>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "txn/coordinator/commit_receipt.h"
#include "txn/log/log_core.h"
#include "txn/log/shard_append.h"

namespace oncelog {

struct MarkerRequest {
  ProducerIdentity producer;
  bool commit = false;
  CoordinatorEpoch coordinator_epoch = 0;
  TimestampMs now_ms = kNoTimestamp;
  std::vector<ProducerIdentity> interrupted = {};    ///< of the transactional id's record
  int transaction_version = 1;                       ///< used only by `ClusterPartitions`
  std::shared_ptr<CommitReceipt> receipt = nullptr;  ///< optional; gets the marker's offset
};

/// Succeeds if the marker is durable, or if the producer has no transaction that it would end.
/// Any driver may call it; `done` runs on the log's shard.
void write_marker(const std::shared_ptr<LogCore>& log, MarkerRequest request,
                  ShardAppend::Then done);

}  // namespace oncelog
