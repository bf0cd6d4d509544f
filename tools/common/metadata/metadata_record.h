// Decodes the records of Kafka's metadata log, __cluster_metadata-0, and of its snapshots.
//
// FORMAT  a value is three unsigned varints (frame version 1, record type, record version),
// followed by the fields in the protocol's flexible encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/json.h"

namespace oncelog::tools {

inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

/// The record types of Kafka 4.4.
enum class MetadataType : std::uint32_t {
  kRegisterBroker = 0,
  kUnregisterBroker = 1,
  kTopic = 2,
  kPartition = 3,
  kConfig = 4,
  kPartitionChange = 5,
  kFenceBroker = 7,
  kUnfenceBroker = 8,
  kRemoveTopic = 9,
  kDelegationToken = 10,
  kUserScramCredential = 11,
  kFeatureLevel = 12,
  kClientQuota = 14,
  kProducerIds = 15,
  kBrokerRegistrationChange = 17,
  kAccessControlEntry = 18,
  kRemoveAccessControlEntry = 19,
  kNoOp = 20,
  kZkMigrationState = 21,
  kRemoveUserScramCredential = 22,
  kBeginTransaction = 23,
  kEndTransaction = 24,
  kAbortTransaction = 25,
  kRemoveDelegationToken = 26,
  kRegisterController = 27,
  kClearElr = 28,
  kUnregisterController = 29,
};

struct MetadataRecord {
  MetadataType type = {};  ///< may be a value without an enumerator
  std::uint32_t version = 0;
  std::string_view name;  ///< such as "TOPIC_RECORD"; "UNKNOWN" for a type newer than Kafka 4.4
  /// An object with the field names that kafka-dump-log prints, without absent tagged fields and
  /// without SCRAM secrets. Null if the type or its version is unknown.
  Json fields;
  std::vector<std::string> secrets = {};  ///< the bytes that `fields` hides, in order
};

/// Decodes the value of a record that is not in a control batch. Errors:
/// - kInvalidRecord: the value is malformed.
/// - kUnsupportedFormat: the frame version is unknown, or the version of a record that describes
///   topics, partitions, configuration, producer ids or a metadata transaction.
Result<MetadataRecord> decode_metadata_record(std::span<const std::byte> value);

}  // namespace oncelog::tools
