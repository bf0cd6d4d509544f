// The records of __transaction_state. The key is a transactional id, and the value is its state.
//
// FORMAT  Values of version 0 are plain. Those of version 1 are flexible, with four tagged fields
// of Kafka's and these three of oncelog's. A tombstone deletes the id.
//   16000  one byte, only for the library's `Producer`: 1 if it defers syncs, and otherwise 0
//   16001  the interrupted transactions, each as a producer id (8) and an epoch (2)
//   16002  the token of the last prepared transaction, and of the last one that committed, in the
//          same form; -1 for none
// A transaction is prepared if its record is Ongoing, with the id and epoch of the first token. The
// identity of a producer that has taken it over is in Kafka's tags 1 and 3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/transaction_state.h"
#include "oncelog/types.h"

#include "storage/format/message.h"

namespace oncelog {

inline constexpr std::string_view kTransactionLogTopic = "__transaction_state";
/// The timeout of a two-phase producer, as in Kafka. It never expires.
inline constexpr std::int32_t kTwoPhaseTimeoutMs = INT32_MAX;
/// A coordinator without replication issues ids from here on. Kafka counts from 0.
inline constexpr ProducerId kFirstLocalProducerId = ProducerId{1} << 40;

/// REQUIRES: at most 32,767 bytes.
std::string encode_txn_log_key(std::string_view transactional_id);
/// Returns the transactional id. Fails with kUnsupportedFormat for an unknown version, which
/// readers of the log skip, and kInvalidRecord for malformed bytes.
Result<std::string> decode_txn_log_key(std::span<const std::byte> key);

struct TxnLogValue {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
    std::vector<TaggedField> unknown_fields = {};
    friend bool operator==(const Topic&, const Topic&) = default;
  };
  std::int16_t version = 1;  ///< version 0 stores no field after `start_ms`
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  std::int32_t timeout_ms = 0;
  TransactionState state = TransactionState::kEmpty;
  std::optional<std::vector<Topic>> topics = {};  ///< the transaction's partitions; none in kEmpty
  TimestampMs last_update_ms = kNoTimestamp;
  TimestampMs start_ms = kNoTimestamp;
  ProducerId previous_producer_id = kNoProducerId;
  ProducerId next_producer_id = kNoProducerId;
  std::int16_t client_transaction_version = 0;
  std::vector<TaggedField> unknown_fields = {};
  /// The producer may write to a partition before the record that adds it is durable.
  bool defers_sync = false;
  /// Uncommitted transactions whose partition list a power loss may have shortened, oldest first.
  std::vector<ProducerIdentity> interrupted = {};
  ProducerEpoch next_producer_epoch = kNoProducerEpoch;  ///< of `next_producer_id`; none means 0
  /// The last transaction that `Producer::prepare` stored, and the last of those that committed.
  ProducerIdentity prepared_token = {};
  ProducerIdentity committed_token = {};
  /// The producer is a `Producer` without `defers_sync`. Other clients have neither flag.
  bool syncs_at_once = false;

  /// Whether the open transaction is prepared in the sense of two-phase commit: not yet decided.
  bool is_in_doubt() const {
    return state == TransactionState::kOngoing &&
           prepared_token == ProducerIdentity{producer_id, producer_epoch};
  }
  friend bool operator==(const TxnLogValue&, const TxnLogValue&) = default;
};

/// REQUIRES: version 0 or 1, and in version 0 topic names of at most 32,767 bytes.
std::string encode_txn_log_value(const TxnLogValue& value);
/// An upper bound on its size, whatever the producer ids, epochs and state.
std::size_t txn_log_value_bytes_max(const TxnLogValue& value);
/// Fails with kUnsupportedFormat for an unknown version, and kInvalidRecord for malformed bytes. A
/// reader that needs the state must not skip such a record.
Result<TxnLogValue> decode_txn_log_value(std::span<const std::byte> bytes);

}  // namespace oncelog
