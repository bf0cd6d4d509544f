// The error codes of a broker's responses.
//
// STABILITY  stable
#pragma once

#include <cstdint>

#include "oncelog/result.h"

namespace oncelog {

/// The API key of a Kafka request. Any key can be cast to this type. Those named here have error
/// codes of their own, and so has Fetch, whose key is 1.
enum class KafkaApi : std::int16_t {
  kProduce = 0,
  kOffsetCommit = 8,
  kOffsetFetch = 9,
  kFindCoordinator = 10,
  kJoinGroup = 11,
  kHeartbeat = 12,
  kLeaveGroup = 13,
  kSyncGroup = 14,
  kDescribeGroups = 15,
  kListGroups = 16,
  kInitProducerId = 22,
  kAddPartitionsToTxn = 24,
  kAddOffsetsToTxn = 25,
  kEndTxn = 26,
  kTxnOffsetCommit = 28,
  kDeleteGroups = 42,
  kOffsetDelete = 47,
  kDescribeTransactions = 65,
  kListTransactions = 66,
  kConsumerGroupHeartbeat = 68,
  kConsumerGroupDescribe = 69,
};

/// The Kafka error code with which to respond to a request that failed with `code`. Unlike
/// `kafka_error_of`, it replaces the codes of producers and coordinators that a client does not
/// expect for that request and version. A closing store is retriable in every coordinator request.
/// Below version 6, a Fetch gets NOT_LEADER_OR_FOLLOWER for a storage error.
///
/// With `is_replicated`, another broker can take over from a coordinator whose log has failed or
/// timed out, so those errors also make the client look for its coordinator again.
std::int16_t response_error_of(ErrorCode code, KafkaApi api, std::int16_t api_version,
                               bool is_replicated = false) noexcept;

}  // namespace oncelog
