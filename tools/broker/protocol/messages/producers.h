// What operators ask about transactions: DescribeProducers, DescribeTransactions, ListTransactions,
// WriteTxnMarkers.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/messages/transactions.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct DescribeProducersRequest {
  std::vector<ByTopic<std::int32_t>> topics;
};
inline void describe(Wire& wire, DescribeProducersRequest& it) {
  wire.array(it.topics);
  wire.tags();
}

struct DescribeProducersResponse {
  struct Producer {
    ProducerId id = kNoProducerId;
    std::int32_t epoch = -1;
    Sequence last_sequence = kNoSequence;
    TimestampMs last_timestamp = kNoTimestamp;
    CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
    Offset txn_first_offset = kNoOffset;
  };
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    std::vector<Producer> producers;
  };
  std::vector<ByTopic<Partition>> topics;
};
inline void describe(Wire& wire, DescribeProducersResponse::Producer& it) {
  wire.int64(it.id);
  wire.int32(it.epoch);
  wire.int32(it.last_sequence);
  wire.int64(it.last_timestamp);
  wire.int32(it.coordinator_epoch);
  wire.int64(it.txn_first_offset);
  wire.tags();
}
inline void describe(Wire& wire, DescribeProducersResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.producers);
  wire.tags();
}
inline void describe(Wire& wire, DescribeProducersResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct DescribeTransactionsRequest {
  std::vector<std::string> transactional_ids;
};
inline void describe(Wire& wire, DescribeTransactionsRequest& it) {
  wire.array(it.transactional_ids);
  wire.tags();
}

struct DescribeTransactionsResponse {
  struct Transaction {
    KafkaError error = KafkaError::kNone;
    std::string transactional_id;
    std::string state;
    std::int32_t timeout_ms = 0;
    TimestampMs start_ms = 0;
    ProducerIdentity producer = {0, 0};
    std::vector<ByTopic<std::int32_t>> topics;
  };
  std::vector<Transaction> transactions;
};
inline void describe(Wire& wire, DescribeTransactionsResponse::Transaction& it) {
  wire.error(it.error);
  wire.string(it.transactional_id);
  wire.string(it.state);
  wire.int32(it.timeout_ms);
  wire.int64(it.start_ms);
  describe(wire, it.producer);
  wire.array(it.topics);
  wire.tags();
}
inline void describe(Wire& wire, DescribeTransactionsResponse& it) {
  describe_throttle(wire);
  wire.array(it.transactions);
  wire.tags();
}

struct ListTransactionsRequest {
  std::vector<std::string> states;       ///< empty: all
  std::vector<ProducerId> producer_ids;  ///< empty: all
  std::int64_t older_than_ms = -1;       ///< -1: all
};
inline void describe(Wire& wire, ListTransactionsRequest& it) {
  wire.array(it.states);
  wire.array(it.producer_ids);
  if (wire.version() >= 1) wire.int64(it.older_than_ms);
  wire.tags();
}

struct ListTransactionsResponse {
  struct Transaction {
    std::string transactional_id;
    ProducerId producer_id = kNoProducerId;
    std::string state;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<std::string> unknown_states;
  std::vector<Transaction> transactions;
};
inline void describe(Wire& wire, ListTransactionsResponse::Transaction& it) {
  wire.string(it.transactional_id);
  wire.int64(it.producer_id);
  wire.string(it.state);
  wire.tags();
}
inline void describe(Wire& wire, ListTransactionsResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.array(it.unknown_states);
  wire.array(it.transactions);
  wire.tags();
}

struct WriteTxnMarkersRequest {
  struct Marker {
    ProducerIdentity producer;
    bool commit = false;
    std::vector<ByTopic<std::int32_t>> topics;
    CoordinatorEpoch coordinator_epoch = 0;
    std::int8_t transaction_version = 0;  ///< 0 and 1: the protocol that keeps the epoch
  };
  std::vector<Marker> markers;
};
inline void describe(Wire& wire, WriteTxnMarkersRequest::Marker& it) {
  describe(wire, it.producer);
  wire.boolean(it.commit);
  wire.array(it.topics);
  wire.int32(it.coordinator_epoch);
  if (wire.version() >= 2) wire.int8(it.transaction_version);
  wire.tags();
}
inline void describe(Wire& wire, WriteTxnMarkersRequest& it) {
  wire.array(it.markers);
  wire.tags();
}

struct WriteTxnMarkersResponse {
  using Partition = AddPartitionsToTxnResponse::Partition;
  struct Marker {
    ProducerId producer_id = kNoProducerId;
    std::vector<ByTopic<Partition>> topics;
  };
  std::vector<Marker> markers;
};
inline void describe(Wire& wire, WriteTxnMarkersResponse::Marker& it) {
  wire.int64(it.producer_id);
  wire.array(it.topics);
  wire.tags();
}
inline void describe(Wire& wire, WriteTxnMarkersResponse& it) {
  wire.array(it.markers);
  wire.tags();
}

}  // namespace oncelog::tools::broker
