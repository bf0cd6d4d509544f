// Decodes the records of Kafka's metadata log, __cluster_metadata-0, and of its snapshots.
//
// FORMAT  a value is three unsigned varints (frame version 1, record type, record version),
// followed by the fields in the protocol's flexible encoding.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "oncelog/result.h"

#include "tools/common/json.h"

namespace oncelog::tools {

inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";

/// The record types whose fields are decoded.
enum class MetadataType : std::uint32_t {
  kTopic = 2,
  kPartition = 3,
  kConfig = 4,
  kPartitionChange = 5,
  kRemoveTopic = 9,
  kProducerIds = 15,
  kBeginTransaction = 23,
  kEndTransaction = 24,
  kAbortTransaction = 25,
};

struct MetadataRecord {
  MetadataType type = {};  ///< may be a value without an enumerator
  std::uint32_t version = 0;
  std::string_view name;  ///< such as "TOPIC_RECORD"; "UNKNOWN" for a type newer than Kafka 4.4
  /// An object with the field names that kafka-dump-log prints, without absent tagged fields. Null
  /// if the type is not decoded.
  Json fields;
};

/// Decodes the value of a record that is not in a control batch. Errors:
/// - kInvalidRecord: the value is malformed.
/// - kUnsupportedFormat: the frame version, or the version of a decoded type, is unknown.
Result<MetadataRecord> decode_metadata_record(std::span<const std::byte> value);

}  // namespace oncelog::tools
