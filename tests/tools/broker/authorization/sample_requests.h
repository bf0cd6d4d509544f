// At least one well-formed request for every version of every API, with the ACLs that it needs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/server/apis.h"
#include "tools/common/metadata/acl.h"

namespace oncelog::tools::broker::samples {

/// Has two partitions. The first holds a plain record, and one of the open transaction.
inline constexpr const char* kTopic = "orders";
/// Its open transaction includes the topic's first partition and `kIdleGroup`.
inline constexpr const char* kTransactionalId = "billing";
/// Stable, with one member.
inline constexpr const char* kActiveGroup = "readers";
/// Uses the consumer protocol. Its member owns the topic.
inline constexpr const char* kConsumerGroup = "workers";
/// Has a committed offset and no members.
inline constexpr const char* kIdleGroup = "archive";
/// Has a SCRAM-SHA-256 credential.
inline constexpr const char* kScramUser = "carol";
/// Has an ACL.
inline constexpr const char* kAclPrincipal = "User:dave";
/// The outcome of a response that has no error but omits what the request is about.
inline constexpr auto kHidden = static_cast<KafkaError>(-2);

/// What the broker has assigned to the resources above. The defaults also give valid frames.
struct Ids {
  TopicId topic = {1};
  ProducerIdentity producer = {0, 0};
  std::string member = "member";
  std::int32_t generation = 1;
  std::int64_t follower_epoch = -1;  ///< of broker 2
};

inline ConsumerHeartbeatRequest consumer_join(const std::string& member) {
  return {.group = kConsumerGroup,
          .member = member,
          .rebalance_timeout_ms = 60'000,
          .topics = std::vector<std::string>{kTopic},
          .owned = std::vector<PartitionsById>()};
}

struct Need {
  AclOperation operation = AclOperation::kUnknown;
  ResourceType type = ResourceType::kUnknown;
  std::string name;
  KafkaError refusal = KafkaError::kNone;  ///< the outcome if no earlier need is unmet
};

enum class Effect : std::uint8_t { kReads, kMayChange, kChanges };

struct Sample {
  std::int16_t key = 0;
  Effect effect = Effect::kReads;
  /// In the order in which Kafka checks them. Empty for an API that is open to everybody.
  std::vector<Need> needs;
  std::function<void(Wire&, const Ids&)> write;
  /// Returns the first error of a response, or `kHidden`. Null for the SASL APIs and those that
  /// only controllers serve the API.
  std::function<KafkaError(Wire&)> read;
  std::int16_t lowest = 0;  ///< the versions that can express this request
  std::int16_t highest = INT16_MAX;
  KafkaError granted = KafkaError::kNone;  ///< the outcome if all needs are met
  bool needs_cluster = false;              ///< a single node rejects it even then

  bool has_version(std::int16_t version) const { return version >= lowest && version <= highest; }
  /// The request without its length.
  std::vector<std::byte> frame(std::int16_t version, const Ids& ids = {}) const;
  /// Applies `read` to a response with its length. kCorruptMessage if it is malformed.
  KafkaError outcome(std::int16_t version, std::span<std::byte> response) const;
};

const std::vector<Sample>& all();

}  // namespace oncelog::tools::broker::samples
