// What a transactional id may do next: the coordinator's rules, without any I/O.
//
// STATES  what the id's last record says; every arrow is a record
//
//   Empty, Complete*     -- init --> Empty
//   Empty, Complete*     -- add ---> Ongoing         -- add --> Ongoing
//   Ongoing              -- end ---> PrepareCommit   -- a marker everywhere --> CompleteCommit
//                                    PrepareAbort    -- a marker everywhere --> CompleteAbort
//
//   With version 2 Empty and Complete* go to PrepareAbort too: an abort of nothing, for its epoch.
//
// EPOCHS  The current epoch is that of the record; whoever comes with another one is fenced.
//   init            one more
//   end, version 2  one more, so that nothing of a transaction fits into the next
//   fence           one more than that: the fenced producer's call must not look like a retry
//   0..32766 are given to producers. Then comes a new producer id; 32767 is left for the markers
//   and the fences of the last epoch.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/types.h"

#include "txn/records/txn_log_records.h"

namespace oncelog {

inline constexpr ProducerEpoch kProducerEpochMax = 32766;  ///< that a producer is given

inline ProducerIdentity identity_of(const TxnLogValue& record) {
  return {record.producer_id, record.producer_epoch};
}
/// Decided, and not complete.
bool is_prepared(TransactionState state);
bool is_complete(TransactionState state);
std::vector<TopicPartition> partitions_of(const TxnLogValue& record);

// ---- init_producer
enum class InitStep : std::uint8_t {
  kNextEpoch,
  kNewProducerId,  ///< the epochs of the current one are used up
  kRepeat,         ///< it has happened: answer the current identity
  kAbortFirst,     ///< a transaction is open: fence its producer, then ask again
};
/// `replaced` is the epoch that the last `init_producer` took over from who had it, -1 when
/// unknown. kProducerFenced. REQUIRES: not prepared.
Result<InitStep> decide_init(const TxnLogValue& record, ProducerEpoch replaced,
                             const std::optional<ProducerIdentity>& expected);
TxnLogValue initialised(const TxnLogValue& record, const ProducerIdentity& next,
                        std::int32_t timeout_ms, TimestampMs now_ms);

// ---- add_partitions, verify
/// kInvalidProducerIdMapping, kProducerFenced; kInvalidArgument for an unknown protocol version.
Status check_producer(const TxnLogValue& record, const TransactionalProducer& producer);
bool has_partition(const TxnLogValue& record, const TopicPartition& partition);
bool has_partitions(const TxnLogValue& record, const std::vector<TopicPartition>& partitions);
/// REQUIRES: not prepared.
TxnLogValue with_partitions(const TxnLogValue& record,
                            const std::vector<TopicPartition>& partitions, int transaction_version,
                            TimestampMs now_ms);

// ---- end
enum class EndStep : std::uint8_t {
  kDecide,
  kRepeat,  ///< it was decided so before: answer the current identity
};
/// kInvalidTxnState, and as `check_producer`. REQUIRES: not prepared.
Result<EndStep> decide_end(const TxnLogValue& record, const TransactionalProducer& producer,
                           bool commit);

struct Decision {
  bool commit = false;
  int transaction_version = 2;
  bool fences = false;  ///< not asked for by the producer, which must not go on
  /// Which one follows the current one, when `needs_producer_id`.
  ProducerId next_producer_id = kNoProducerId;
};
/// Whether no epoch is left for the producer's next transaction.
bool needs_producer_id(const TxnLogValue& record, const Decision& decision);
/// The markers carry its producer id and epoch.
TxnLogValue prepared(const TxnLogValue& record, const Decision& decision, TimestampMs now_ms);
/// REQUIRES: prepared.
TxnLogValue completed(const TxnLogValue& record, TimestampMs now_ms);
/// Who the producer will be when it is complete. REQUIRES: prepared.
ProducerIdentity next_identity(const TxnLogValue& record);

// ---- time
bool is_timed_out(const TxnLogValue& record, TimestampMs now_ms);
/// Not used for `expiration_ms`, and nothing is open.
bool is_idle(const TxnLogValue& record, std::int64_t expiration_ms, TimestampMs now_ms);

}  // namespace oncelog
