// What the coordinator has in memory, and how it is read from the logs.
//
// FORMAT  One log per partition of __transaction_state, in Kafka's records (txn_log_records.h). One
// id is ours: under it stands, as its producer id, the end of the last block of producer ids that
// was reserved. A broker takes it for a transactional id that nobody uses.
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
#include "oncelog/types.h"

#include "txn/log/log_core.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

class StoreCore;

inline constexpr std::string_view kProducerIdsKey = "oncelog.producer-ids";

/// What is being done with a transactional id: one thing at a time, and whoever comes meanwhile
/// waits.
struct Change {
  /// With success: look again. With an error: give up, that is the answer.
  using Waiting = std::function<void(const Status&)>;
  std::vector<Waiting> waiting;

  // From the decision to its completion.
  std::vector<TopicPartition> unmarked;  ///< without marker, and none on its way
  std::size_t markers_in_flight = 0;
  bool blocked = false;  ///< it cannot go on now: somebody has to try again
};

struct KnownId {
  TxnLogValue record;     ///< the last one written; without producer id: none yet
  bool unsynced = false;  ///< `record` may not be durable
  ProducerEpoch replaced = kNoProducerEpoch;  ///< see `decide_init`
  std::int32_t partition = 0;                 ///< of the transaction log
  std::unique_ptr<Change> change;
};
/// Stays where it is in memory as long as `change` is there.
using NamedId = std::pair<const std::string, KnownId>;

/// One partition of the transaction log.
struct StateLog {
  std::shared_ptr<LogCore> log;
  std::unordered_map<std::string, KnownId> ids;
  Status failure;  ///< once it is no success the log has to be opened anew
};

struct LoadedState {
  std::vector<StateLog> logs;
  ProducerId last_producer_id = kNoProducerId;  ///< the highest that is named in them
  std::uint64_t random = 0;                     ///< for `ProducerIds::start`
};

/// Opens the partitions of the transaction log, creates missing ones, and reads all. Blocks. A
/// record that cannot be understood is kDamaged: half a state would let fenced producers in. A log
/// that `partitions` does not explain is kInvalidArgument.
Result<LoadedState> load_coordinator_state(StoreCore& store, std::int32_t partitions);

}  // namespace oncelog
