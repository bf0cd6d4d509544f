// Configurations: DescribeConfigs, AlterConfigs, IncrementalAlterConfigs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/topics.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// Only topics, brokers and groups have a configuration here.
enum class ConfigResource : std::int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32
};

/// Where a value comes from.
enum class ConfigSource : std::int8_t {
  kTopic = 1,
  kDynamicBroker = 2,
  kDynamicDefault = 3,
  kBroker = 4,
  kDefault = 5,
  kGroup = 8
};

struct DescribeConfigsRequest {
  struct Resource {
    std::int8_t type = 0;
    std::string name;
    std::optional<std::vector<std::string>> keys;  ///< null: all
  };
  std::vector<Resource> resources;
  bool synonyms = false;
  bool documentation = false;
};
inline void describe(Wire& wire, DescribeConfigsRequest::Resource& it) {
  wire.int8(it.type);
  wire.string(it.name);
  wire.nullable_array(it.keys);
  wire.tags();
}
inline void describe(Wire& wire, DescribeConfigsRequest& it) {
  wire.array(it.resources);
  if (wire.version() >= 1) wire.boolean(it.synonyms);
  if (wire.version() >= 3) wire.boolean(it.documentation);
  wire.tags();
}

struct DescribeConfigsResponse {
  struct Synonym {
    std::string name;
    std::optional<std::string> value;
    std::int8_t source = 0;
  };
  struct Config {
    std::string name;
    std::optional<std::string> value;
    bool read_only = false;
    bool is_default = false;
    std::int8_t source = 0;
    bool sensitive = false;
    std::vector<Synonym> synonyms;
    std::int8_t type = 0;  ///< 0: not said
    std::optional<std::string> documentation;
  };
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    std::int8_t type = 0;
    std::string name;
    std::vector<Config> configs;
  };
  std::vector<Result> results;
};
inline void describe(Wire& wire, DescribeConfigsResponse::Synonym& it) {
  wire.string(it.name);
  wire.nullable_string(it.value);
  wire.int8(it.source);
  wire.tags();
}
inline void describe(Wire& wire, DescribeConfigsResponse::Config& it) {
  wire.string(it.name);
  wire.nullable_string(it.value);
  wire.boolean(it.read_only);
  if (wire.version() == 0) wire.boolean(it.is_default);
  if (wire.version() >= 1) wire.int8(it.source);
  wire.boolean(it.sensitive);
  if (wire.version() >= 1) wire.array(it.synonyms);
  if (wire.version() >= 3) {
    wire.int8(it.type);
    wire.nullable_string(it.documentation);
  }
  wire.tags();
}
inline void describe(Wire& wire, DescribeConfigsResponse::Result& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.int8(it.type);
  wire.string(it.name);
  wire.array(it.configs);
  wire.tags();
}
inline void describe(Wire& wire, DescribeConfigsResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

/// AlterConfigs replaces all that is set for a resource.
struct AlterConfigsRequest {
  struct Resource {
    std::int8_t type = 0;
    std::string name;
    std::vector<NamedValue> configs;
  };
  std::vector<Resource> resources;
  bool validate_only = false;
};
inline void describe(Wire& wire, AlterConfigsRequest::Resource& it) {
  wire.int8(it.type);
  wire.string(it.name);
  wire.array(it.configs);
  wire.tags();
}
inline void describe(Wire& wire, AlterConfigsRequest& it) {
  wire.array(it.resources);
  wire.boolean(it.validate_only);
  wire.tags();
}

/// IncrementalAlterConfigs changes what it names.
struct ChangeConfigsRequest {
  enum class Operation : std::int8_t { kSet = 0, kDelete = 1, kAppend = 2, kSubtract = 3 };
  struct Change {
    std::string name;
    std::int8_t operation = 0;
    std::optional<std::string> value;
  };
  struct Resource {
    std::int8_t type = 0;
    std::string name;
    std::vector<Change> changes;
  };
  std::vector<Resource> resources;
  bool validate_only = false;
};
inline void describe(Wire& wire, ChangeConfigsRequest::Change& it) {
  wire.string(it.name);
  wire.int8(it.operation);
  wire.nullable_string(it.value);
  wire.tags();
}
inline void describe(Wire& wire, ChangeConfigsRequest::Resource& it) {
  wire.int8(it.type);
  wire.string(it.name);
  wire.array(it.changes);
  wire.tags();
}
inline void describe(Wire& wire, ChangeConfigsRequest& it) {
  wire.array(it.resources);
  wire.boolean(it.validate_only);
  wire.tags();
}

/// Of both.
struct AlterConfigsResponse {
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    std::int8_t type = 0;
    std::string name;
  };
  std::vector<Result> results;
};
inline void describe(Wire& wire, AlterConfigsResponse::Result& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.int8(it.type);
  wire.string(it.name);
  wire.tags();
}
inline void describe(Wire& wire, AlterConfigsResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

}  // namespace oncelog::tools::broker
