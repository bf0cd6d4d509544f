// The life of topics: CreateTopics, DeleteTopics, CreatePartitions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// A configuration's value by its name.
struct NamedValue {
  std::string name;
  std::optional<std::string> value;
};
inline void describe(Wire& wire, NamedValue& it) {
  wire.string(it.name);
  wire.nullable_string(it.value);
  wire.tags();
}

/// A topic identified by name or by id.
struct TopicReference {
  std::optional<std::string> name;
  TopicId id = {};
};
inline void describe(Wire& wire, TopicReference& it) {
  wire.nullable_string(it.name);
  wire.uuid(it.id);
  wire.tags();
}

struct CreateTopicsRequest {
  struct Assignment {
    std::int32_t partition = 0;
    std::vector<std::int32_t> brokers;
  };
  struct Topic {
    std::string name;
    std::int32_t partitions = -1;  ///< -1: as assigned, else the broker's default
    std::int16_t replicas = -1;    ///< -1: the same
    std::vector<Assignment> assignments;
    std::vector<NamedValue> configs;
  };
  std::vector<Topic> topics;
  std::int32_t timeout_ms = 60'000;
  bool validate_only = false;
};
inline void describe(Wire& wire, CreateTopicsRequest::Assignment& it) {
  wire.int32(it.partition);
  wire.array(it.brokers);
  wire.tags();
}
inline void describe(Wire& wire, CreateTopicsRequest::Topic& it) {
  wire.string(it.name);
  wire.int32(it.partitions);
  wire.int16(it.replicas);
  wire.array(it.assignments);
  wire.array(it.configs);
  wire.tags();
}
inline void describe(Wire& wire, CreateTopicsRequest& it) {
  wire.array(it.topics);
  wire.int32(it.timeout_ms);
  if (wire.version() >= 1) wire.boolean(it.validate_only);
  wire.tags();
}

struct CreateTopicsResponse {
  struct Config {
    std::string name;
    std::optional<std::string> value;
    bool read_only = false;
    std::int8_t source = -1;  ///< a ConfigSource
    bool sensitive = false;
  };
  struct Topic {
    std::string name;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    TopicId id = {};
    std::int32_t partitions = -1;
    std::int16_t replicas = -1;
    std::vector<Config> configs = {};
    KafkaError config_error = KafkaError::kNone;  ///< why `configs` is empty
  };
  std::vector<Topic> topics;
};
inline void describe(Wire& wire, CreateTopicsResponse::Config& it) {
  wire.string(it.name);
  wire.nullable_string(it.value);
  wire.boolean(it.read_only);
  wire.int8(it.source);
  wire.boolean(it.sensitive);
  wire.tags();
}
inline void describe(Wire& wire, CreateTopicsResponse::Topic& it) {
  wire.string(it.name);
  if (wire.version() >= 7) wire.uuid(it.id);
  wire.error(it.error);
  if (wire.version() >= 1) wire.nullable_string(it.message);
  if (wire.version() >= 5) {
    wire.int32(it.partitions);
    wire.int16(it.replicas);
    wire.array(it.configs);
  }
  wire.tags({{0, it.config_error != KafkaError::kNone,
              [&](Wire& field) { field.error(it.config_error); }}});
}
inline void describe(Wire& wire, CreateTopicsResponse& it) {
  if (wire.version() >= 2) describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct DeleteTopicsRequest {
  std::vector<std::string> topics;
  std::int32_t timeout_ms = 0;
  std::vector<TopicReference> targets = {};  ///< replaces `topics` from version 6
};
inline void describe(Wire& wire, DeleteTopicsRequest& it) {
  if (wire.version() <= 5) wire.array(it.topics);
  if (wire.version() >= 6) wire.array(it.targets);
  wire.int32(it.timeout_ms);
  wire.tags();
}

struct DeleteTopicsResponse {
  struct Topic {
    std::string name;  ///< empty for an unknown id
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    TopicId id = {};
  };
  std::vector<Topic> topics;
};
inline void describe(Wire& wire, DeleteTopicsResponse::Topic& it) {
  wire.string_or_null(it.name, 6);
  if (wire.version() >= 6) wire.uuid(it.id);
  wire.error(it.error);
  if (wire.version() >= 5) wire.nullable_string(it.message);
  wire.tags();
}
inline void describe(Wire& wire, DeleteTopicsResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

struct CreatePartitionsRequest {
  struct Topic {
    std::string name;
    std::int32_t partitions = 0;  ///< as many as there will be
    std::optional<std::vector<std::vector<std::int32_t>>> assignments;
  };
  std::vector<Topic> topics;
  std::int32_t timeout_ms = 0;
  bool validate_only = false;
};
inline void describe(Wire& wire, std::vector<std::int32_t>& brokers) {
  wire.array(brokers);
  wire.tags();
}
inline void describe(Wire& wire, CreatePartitionsRequest::Topic& it) {
  wire.string(it.name);
  wire.int32(it.partitions);
  wire.nullable_array(it.assignments);
  wire.tags();
}
inline void describe(Wire& wire, CreatePartitionsRequest& it) {
  wire.array(it.topics);
  wire.int32(it.timeout_ms);
  wire.boolean(it.validate_only);
  wire.tags();
}

struct CreatePartitionsResponse {
  struct Topic {
    std::string name;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
  };
  std::vector<Topic> topics;
};
inline void describe(Wire& wire, CreatePartitionsResponse::Topic& it) {
  wire.string(it.name);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.tags();
}
inline void describe(Wire& wire, CreatePartitionsResponse& it) {
  describe_throttle(wire);
  wire.array(it.topics);
  wire.tags();
}

}  // namespace oncelog::tools::broker
