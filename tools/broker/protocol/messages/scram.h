// SCRAM users: DescribeUserScramCredentials, AlterUserScramCredentials.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct DescribeScramRequest {
  struct User {
    std::string name;
  };
  std::optional<std::vector<User>> users;  ///< null or empty: all
};
inline void describe(Wire& wire, DescribeScramRequest::User& it) {
  wire.string(it.name);
  wire.tags();
}
inline void describe(Wire& wire, DescribeScramRequest& it) {
  wire.nullable_array(it.users);
  wire.tags();
}

struct DescribeScramResponse {
  struct Credential {
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
  };
  struct Result {
    std::string user;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<Credential> credentials = {};
  };
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Result> results = {};
};
inline void describe(Wire& wire, DescribeScramResponse::Credential& it) {
  wire.int8(it.mechanism);
  wire.int32(it.iterations);
  wire.tags();
}
inline void describe(Wire& wire, DescribeScramResponse::Result& it) {
  wire.string(it.user);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.credentials);
  wire.tags();
}
inline void describe(Wire& wire, DescribeScramResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.results);
  wire.tags();
}

struct AlterScramRequest {
  struct Deletion {
    std::string user;
    std::int8_t mechanism = 0;
  };
  struct Upsertion {
    std::string user;
    std::int8_t mechanism = 0;
    std::int32_t iterations = 0;
    std::string salt;
    std::string salted_password;
  };
  std::vector<Deletion> deletions = {};
  std::vector<Upsertion> upsertions = {};
};
inline void describe(Wire& wire, AlterScramRequest::Deletion& it) {
  wire.string(it.user);
  wire.int8(it.mechanism);
  wire.tags();
}
inline void describe(Wire& wire, AlterScramRequest::Upsertion& it) {
  wire.string(it.user);
  wire.int8(it.mechanism);
  wire.int32(it.iterations);
  wire.bytes(it.salt);
  wire.bytes(it.salted_password);
  wire.tags();
}
inline void describe(Wire& wire, AlterScramRequest& it) {
  wire.array(it.deletions);
  wire.array(it.upsertions);
  wire.tags();
}

struct AlterScramResponse {
  struct Result {
    std::string user;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
  };
  std::vector<Result> results;  ///< one for each user
};
inline void describe(Wire& wire, AlterScramResponse::Result& it) {
  wire.string(it.user);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.tags();
}
inline void describe(Wire& wire, AlterScramResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

}  // namespace oncelog::tools::broker
