// Records of __transaction_state: a transactional id, and what its coordinator knows of it.
//
// FORMAT  Values of version 0 are plain. Those of version 1 are flexible, with three tagged fields
// of Kafka's and two of oncelog's (docs/transactions.md). A tombstone deletes the id.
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

/// The key of an id; `decode` gives kUnsupportedFormat for a key of another version, which a reader
/// of the log passes over, and kInvalidRecord for a broken one. REQUIRES: at most 32,767 bytes.
std::string encode_txn_log_key(std::string_view transactional_id);
Result<std::string> decode_txn_log_key(std::span<const std::byte> key);

struct TxnLogValue {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
    std::vector<TaggedField> unknown_fields = {};
    friend bool operator==(const Topic&, const Topic&) = default;
  };
  std::int16_t version = 1;  ///< 0: without what stands behind `start_ms`
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  std::int32_t timeout_ms = 0;
  TransactionState state = TransactionState::kEmpty;
  std::optional<std::vector<Topic>> topics =
      {};  ///< nothing in state kEmpty, else of the transaction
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
  friend bool operator==(const TxnLogValue&, const TxnLogValue&) = default;
};

/// REQUIRES: version 0 or 1, and topic names of at most 249 bytes.
std::string encode_txn_log_value(const TxnLogValue& value);
/// kUnsupportedFormat for a version that is not known: whoever needs the state must not go on
/// without it. kInvalidRecord for broken bytes.
Result<TxnLogValue> decode_txn_log_value(std::span<const std::byte> bytes);

}  // namespace oncelog
