// Producers and their transactions: InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline void describe(Wire& wire, ProducerIdentity& it) {
  wire.int64(it.id);
  wire.int16(it.epoch);
}

/// Appends a partition to `topics`. Add the partitions of one topic consecutively.
inline void add_partition(std::vector<ByTopic<std::int32_t>>& topics, const TopicPartition& name) {
  if (topics.empty() || topics.back().topic != name.topic) topics.push_back({name.topic, {}});
  topics.back().partitions.push_back(name.partition);
}

struct InitProducerIdRequest {
  std::optional<std::string> transactional_id;
  std::int32_t timeout_ms = 0;
  ProducerIdentity producer;  ///< who it was until now; -1: nobody
};
inline void describe(Wire& wire, InitProducerIdRequest& it) {
  wire.nullable_string(it.transactional_id);
  wire.int32(it.timeout_ms);
  if (wire.version() >= 3) describe(wire, it.producer);
  wire.tags();
}

struct InitProducerIdResponse {
  KafkaError error = KafkaError::kNone;
  ProducerIdentity producer;
};
inline void describe(Wire& wire, InitProducerIdResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  describe(wire, it.producer);
  wire.tags();
}

struct AddPartitionsToTxnRequest {
  std::string transactional_id;
  ProducerIdentity producer;
  std::vector<ByTopic<std::int32_t>> topics;
  bool verify_only = false;  ///< check that the partitions are in the transaction; add none
};
inline void describe(Wire& wire, AddPartitionsToTxnRequest& it) {
  wire.string(it.transactional_id);
  describe(wire, it.producer);
  if (wire.version() >= 4) wire.boolean(it.verify_only);
  wire.array(it.topics);
  wire.tags();
}

struct AddPartitionsToTxnResponse {
  struct Partition {
    std::int32_t partition = 0;
    KafkaError error = KafkaError::kNone;
  };
  std::vector<ByTopic<Partition>> topics;
  std::string transactional_id = {};
};
inline void describe(Wire& wire, AddPartitionsToTxnResponse::Partition& it) {
  wire.int32(it.partition);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, AddPartitionsToTxnResponse& it) {
  if (wire.version() <= 3) describe_throttle(wire);
  if (wire.version() >= 4) wire.string(it.transactional_id);
  wire.array(it.topics);
  wire.tags();
}

/// AddPartitionsToTxn in any version. Before version 4 it has exactly one transaction.
struct AddPartitionsBatchRequest {
  static constexpr std::int16_t kBrokersFrom = 4;  ///< clients send only earlier versions

  std::vector<AddPartitionsToTxnRequest> transactions;
};
inline void describe(Wire& wire, AddPartitionsBatchRequest& it) {
  if (wire.version() <= 3) return describe(wire, sole_element(it.transactions));
  wire.array(it.transactions);
  wire.tags();
}

struct AddPartitionsBatchResponse {
  std::vector<AddPartitionsToTxnResponse> transactions;
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, AddPartitionsBatchResponse& it) {
  if (wire.version() <= 3) return describe(wire, sole_element(it.transactions));
  describe_throttle(wire);
  wire.error(it.error);
  wire.array(it.transactions);
  wire.tags();
}

struct AddOffsetsToTxnRequest {
  std::string transactional_id;
  ProducerIdentity producer;
  std::string group;
};
inline void describe(Wire& wire, AddOffsetsToTxnRequest& it) {
  wire.string(it.transactional_id);
  describe(wire, it.producer);
  wire.string(it.group);
  wire.tags();
}

struct AddOffsetsToTxnResponse {
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, AddOffsetsToTxnResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.tags();
}

struct EndTxnRequest {
  std::string transactional_id;
  ProducerIdentity producer;
  bool commit = false;
};
inline void describe(Wire& wire, EndTxnRequest& it) {
  wire.string(it.transactional_id);
  describe(wire, it.producer);
  wire.boolean(it.commit);
  wire.tags();
}

struct EndTxnResponse {
  KafkaError error = KafkaError::kNone;
  ProducerIdentity producer = {};  ///< for the next transaction
};
inline void describe(Wire& wire, EndTxnResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  if (wire.version() >= 5) describe(wire, it.producer);
  wire.tags();
}

}  // namespace oncelog::tools::broker
