// The small text files of a data directory and of a partition: checkpoints and metadata.
//
// FORMAT  See docs/internals/file-formats.md#kafkas-files. These functions do no I/O;
// `derived_file.h` writes the files atomically.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/internal/own_files.h"

namespace oncelog {

inline constexpr std::string_view kRecoveryPointFile = "recovery-point-offset-checkpoint";
inline constexpr std::string_view kLogStartFile = "log-start-offset-checkpoint";
inline constexpr std::string_view kHighWatermarkFile = "replication-offset-checkpoint";
inline constexpr std::string_view kCleanerFile = "cleaner-offset-checkpoint";
inline constexpr std::string_view kCleanShutdownFile = ".kafka_cleanshutdown";
inline constexpr std::string_view kMetaPropertiesFile = "meta.properties";
inline constexpr std::string_view kLockFile = ".lock";
inline constexpr std::string_view kLeaderEpochFile = "leader-epoch-checkpoint";
inline constexpr std::string_view kPartitionMetadataFile = "partition.metadata";

/// One of a data directory's four offset checkpoints, with a "topic partition offset" line per log.
using OffsetCheckpoint = std::map<TopicPartition, Offset>;
std::string encode_offset_checkpoint(const OffsetCheckpoint& offsets);
/// Empty text gives an empty map. Returns kDamaged with the line number for invalid text.
Result<OffsetCheckpoint> decode_offset_checkpoint(std::string_view text);

/// A 16-byte id, printed as 22 characters of URL-safe base64.
struct Uuid {
  std::array<std::uint8_t, 16> bytes{};
  bool is_zero() const;
  friend bool operator==(const Uuid&, const Uuid&) = default;
};
std::string to_string(const Uuid& id);
Result<Uuid> parse_uuid(std::string_view text);

/// partition.metadata: exactly "version: 0\ntopic_id: <id>", no final newline.
std::string encode_partition_metadata(const Uuid& topic_id);
Result<Uuid> decode_partition_metadata(std::string_view text);

struct MetaProperties {
  int version = 1;
  std::string cluster_id;
  std::optional<std::int32_t> node_id;  ///< broker.id in version 0
  std::optional<std::string> directory_id;
};
std::string encode_meta_properties(const MetaProperties& properties);
Result<MetaProperties> decode_meta_properties(std::string_view text);

/// {"version":0,"brokerEpoch":N}. The shutdown was clean if the file exists, whatever it contains.
std::string encode_clean_shutdown(std::int64_t broker_epoch);
/// Returns the broker epoch, or -1 if the text has none.
std::int64_t decode_clean_shutdown(std::string_view text);

}  // namespace oncelog
