// The state machine of a transactional id, as pure functions.
//
// STATES  The state is that of the id's last record. Every transition writes a record.
//
//   Empty, Complete*     -- init --> Empty
//   Empty, Complete*     -- add ---> Ongoing         -- add --> Ongoing
//   Ongoing              -- end ---> PrepareCommit   -- all markers written --> CompleteCommit
//                                    PrepareAbort    -- all markers written --> CompleteAbort
//
//   In transaction version 2, an abort also moves Empty and Complete* to PrepareAbort, which only
//   bumps the epoch.
//
// EPOCHS  The record holds the current epoch. A request with any other epoch is fenced.
//   init            +1
//   end, version 2  +1, so that a delayed request cannot become part of the next transaction
//   fence           +1 in addition, so that the fenced producer's request cannot pass as a retry
//   Producers get epochs 0 to 32766, and then a new producer id. 32767 is reserved for the markers
//   and fences that end the last epoch.
//
// TWO-PHASE COMMIT  Here "prepared" is Kafka's word for decided. After `Producer::prepare` a
// transaction is "in doubt": Ongoing, but closed to writes. A producer that takes it over gets a
// new producer id, which waits in `next_producer_id` because the markers need the old one.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/types.h"

#include "txn/records/txn_log_records.h"

namespace oncelog {

inline constexpr ProducerEpoch kProducerEpochMax = 32766;  ///< the highest that a producer gets

inline ProducerIdentity identity_of(const TxnLogValue& record) {
  return {record.producer_id, record.producer_epoch};
}
/// Whether the transaction is decided but not yet complete.
bool is_prepared(TransactionState state);
bool is_complete(TransactionState state);
std::vector<TopicPartition> partitions_of(const TxnLogValue& record);

// ---- init_producer
enum class InitStep : std::uint8_t {
  kNextEpoch,
  kNewProducerId,  ///< the current producer id has no epochs left
  kRepeat,         ///< a retry of a request that succeeded: return the current identity
  kAbortFirst,     ///< a transaction is open: fence its producer, then decide again
};
/// `replaced` is the epoch that the last successful `init_producer` passed in `expected`, or -1 if
/// it passed none or that is unknown. Fails with kProducerFenced.
/// REQUIRES: `record` is not prepared.
Result<InitStep> decide_init(const TxnLogValue& record, ProducerEpoch replaced,
                             const std::optional<ProducerIdentity>& expected);
TxnLogValue initialised(const TxnLogValue& record, const ProducerIdentity& next,
                        std::int32_t timeout_ms, TimestampMs now_ms);

// ---- add_partitions, verify
/// Fails with kInvalidProducerIdMapping, kProducerFenced, or kInvalidArgument for an unknown
/// transaction version.
Status check_producer(const TxnLogValue& record, const TransactionalProducer& producer);
/// As `check_producer`, and fails with kInvalidTxnState if the transaction is in doubt.
Status check_writer(const TxnLogValue& record, const TransactionalProducer& producer);
bool has_partition(const TxnLogValue& record, const TopicPartition& partition);
bool has_partitions(const TxnLogValue& record, const std::vector<TopicPartition>& partitions);
/// REQUIRES: `record` is not prepared.
TxnLogValue with_partitions(const TxnLogValue& record,
                            const std::vector<TopicPartition>& partitions, int transaction_version,
                            TimestampMs now_ms);

/// Returns the record of `Producer::prepare`. REQUIRES: `record` is not prepared.
TxnLogValue in_doubt(const TxnLogValue& record, TimestampMs now_ms);

// ---- end
enum class EndStep : std::uint8_t {
  kDecide,
  kRepeat,  ///< a retry of the stored decision: return the current identity
};
/// Fails with kInvalidTxnState, or as `check_producer`. REQUIRES: `record` is not prepared.
Result<EndStep> decide_end(const TxnLogValue& record, const TransactionalProducer& producer,
                           bool commit);

struct Decision {
  bool commit = false;
  int transaction_version = 2;
  bool fences = false;  ///< the producer did not request this abort, and must not continue
  /// The producer's next id, if `needs_producer_id`.
  ProducerId next_producer_id = kNoProducerId;
};
/// Whether no epoch is left for the producer's next transaction.
bool needs_producer_id(const TxnLogValue& record, const Decision& decision);
/// Returns the PrepareCommit or PrepareAbort record, whose producer id and epoch the markers carry.
/// REQUIRES: `record` is not prepared.
TxnLogValue prepared(const TxnLogValue& record, const Decision& decision, TimestampMs now_ms);
/// Returns the completion record. REQUIRES: `record` is prepared.
TxnLogValue completed(const TxnLogValue& record, TimestampMs now_ms);
/// The producer's identity once the transaction is complete. REQUIRES: `record` is prepared.
ProducerIdentity next_identity(const TxnLogValue& record);

// ---- time
bool is_timed_out(const TxnLogValue& record, TimestampMs now_ms);
/// Whether the id has no open transaction and was not updated for `expiration_ms`. An id with a
/// committed token is never idle, because its application will ask for that outcome.
bool is_idle(const TxnLogValue& record, std::int64_t expiration_ms, TimestampMs now_ms);
/// Whether time alone can make the id idle.
bool can_expire(const TxnLogValue& record);

}  // namespace oncelog
