// The coordinator's in-memory state, and how it is loaded from the transaction log.
//
// FORMAT  One log per partition of __transaction_state, with Kafka's records (txn_log_records.h).
// The key `kProducerIdsKey` is reserved: its producer id field holds the end of the last reserved
// block of producer ids. Kafka treats it as an unused transactional id.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/types.h"

#include "txn/log/log_core.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

class StoreCore;
struct UnsyncedCommit;

inline constexpr std::string_view kProducerIdsKey = "oncelog.producer-ids";

/// An operation in progress on a transactional id. Other requests for the id wait until it ends.
struct Change {
  /// Gets success if the request should be retried, or else the error to fail it with.
  using Waiter = std::function<void(const Status&)>;
  std::vector<Waiter> waiters;

  std::shared_ptr<UnsyncedCommit> unsynced;  ///< of the commit that is being decided, if any

  // Used from the decision until the transaction is complete.
  std::vector<TopicPartition> unmarked;  ///< partitions with no marker written or in flight
  std::size_t markers_in_flight = 0;
  bool blocked = false;  ///< a log is unavailable; `CoordinatorCore::complete` must run again
};

/// The state of a transactional id. Its address is stable while `change` is set.
struct TxnMetadata {
  std::string transactional_id;
  TxnLogValue record;     ///< the last one written; has no producer id before the first write
  bool unsynced = false;  ///< `record` may not be durable
  ProducerEpoch replaced = kNoProducerEpoch;  ///< see `decide_init`
  std::int32_t partition = 0;                 ///< of the transaction log
  std::unique_ptr<Change> change;
};

/// One partition of the transaction log.
struct StateLog {
  std::shared_ptr<LogCore> log;
  std::unordered_map<std::string, TxnMetadata> txns;  ///< by transactional id
  Status failure;                                     ///< after an error, the log must be reopened
};

struct LoadedState {
  std::vector<StateLog> logs;
  ProducerId last_producer_id = kNoProducerId;  ///< the highest one that the logs use or reserve
  std::uint64_t random = 0;                     ///< for `ProducerIds::start`
};

/// Opens the partitions of the transaction log, creates missing ones, and reads them all. Blocks.
/// Returns kDamaged for a record that cannot be decoded, because a partial state could admit fenced
/// producers, and kInvalidArgument if the stored logs do not match `partitions`.
Result<LoadedState> load_coordinator_state(StoreCore& store, const CoordinatorOptions& options);

}  // namespace oncelog
