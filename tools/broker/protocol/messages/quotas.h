// Client quotas: DescribeClientQuotas, AlterClientQuotas.
#pragma once

#include <bit>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct QuotaEntityPart {
  std::string type;                 ///< "user", "client-id" or "ip"
  std::optional<std::string> name;  ///< null: the default
};
inline void describe(Wire& wire, QuotaEntityPart& it) {
  wire.string(it.type);
  wire.nullable_string(it.name);
  wire.tags();
}

inline void describe_float64(Wire& wire, double& value) {
  auto bits = std::bit_cast<std::int64_t>(value);
  wire.int64(bits);
  value = std::bit_cast<double>(bits);
}

struct DescribeQuotasRequest {
  static constexpr std::int8_t kExact = 0;
  static constexpr std::int8_t kDefault = 1;
  static constexpr std::int8_t kSpecified = 2;  ///< any name, also the default
  struct Component {
    std::string type;
    std::int8_t match_type = kExact;
    std::optional<std::string> name = {};
  };
  std::vector<Component> components = {};
  bool is_strict = false;  ///< excludes entities with further types
};
inline void describe(Wire& wire, DescribeQuotasRequest::Component& it) {
  wire.string(it.type);
  wire.int8(it.match_type);
  wire.nullable_string(it.name);
  wire.tags();
}
inline void describe(Wire& wire, DescribeQuotasRequest& it) {
  wire.array(it.components);
  wire.boolean(it.is_strict);
  wire.tags();
}

struct DescribeQuotasResponse {
  struct Value {
    std::string key;
    double value = 0;
  };
  struct Entry {
    std::vector<QuotaEntityPart> entity;
    std::vector<Value> values;
  };
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::optional<std::vector<Entry>> entries = {};  ///< null with an error
};
inline void describe(Wire& wire, DescribeQuotasResponse::Value& it) {
  wire.string(it.key);
  describe_float64(wire, it.value);
  wire.tags();
}
inline void describe(Wire& wire, DescribeQuotasResponse::Entry& it) {
  wire.array(it.entity);
  wire.array(it.values);
  wire.tags();
}
inline void describe(Wire& wire, DescribeQuotasResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.nullable_array(it.entries);
  wire.tags();
}

struct AlterQuotasRequest {
  struct Change {
    std::string key;
    double value = 0;
    bool removes = false;
  };
  struct Entry {
    std::vector<QuotaEntityPart> entity;
    std::vector<Change> changes;
  };
  std::vector<Entry> entries = {};
  bool validate_only = false;
};
inline void describe(Wire& wire, AlterQuotasRequest::Change& it) {
  wire.string(it.key);
  describe_float64(wire, it.value);
  wire.boolean(it.removes);
  wire.tags();
}
inline void describe(Wire& wire, AlterQuotasRequest::Entry& it) {
  wire.array(it.entity);
  wire.array(it.changes);
  wire.tags();
}
inline void describe(Wire& wire, AlterQuotasRequest& it) {
  wire.array(it.entries);
  wire.boolean(it.validate_only);
  wire.tags();
}

struct AlterQuotasResponse {
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    std::vector<QuotaEntityPart> entity;
  };
  std::vector<Result> results;
};
inline void describe(Wire& wire, AlterQuotasResponse::Result& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.entity);
  wire.tags();
}
inline void describe(Wire& wire, AlterQuotasResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

}  // namespace oncelog::tools::broker
