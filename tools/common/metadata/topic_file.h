// The file `oncelog.topics`, in which `oncelog serve` stores topics and their configuration.
//
// FORMAT  A state file with JSON: {"version": 1, "topics": [{"name": "orders", "partitions": 3,
// "config":
// {"retention.ms": "1000"}}]}. Other keys are optional and named after the members below. Without a
// top-level "retention_known": true, an adopted topic is indistinguishable from one created with
// the defaults.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/log_settings.h"
#include "oncelog/result.h"
#include "oncelog/state_file.h"
#include "oncelog/types.h"

#include "storage/internal/own_files.h"
#include "tools/common/metadata/cluster_metadata.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools {

inline constexpr StateFile kStoredTopics{
    .name = kTopicsFileName,
    .remedy =
        "delete it, and the broker uses the copy in another data directory or else the settings "
        "stored with each partition",
    .reads_unchecked = true};

struct TopicEntry {
  std::int32_t partitions = 0;
  /// Overrides, including Kafka's dynamic broker defaults. Other settings have the static default
  /// of the broker, which no file in the data directory records.
  TopicConfig config = {};
  bool deleting = false;  ///< the topic is deleted, but its logs or group offsets may remain
  /// False if the broker-wide retention may never have been intended for this topic.
  bool retention_known = true;
  TopicId id = {};  ///< kNoTopicId if unknown
  /// For a topic from Kafka's metadata log, its configuration there when the log was last read.
  std::optional<TopicConfig> kafka_config = {};
  /// True if the topic was found only as directories: its original configuration is unknown, and
  /// `partitions` is a lower bound.
  bool adopted = false;
  // These three are as in `SettingsOrigin`. Release 0.1.5 ignores them, and drops them in a save.
  std::set<std::string> kept = {};  ///< the keys of `config` that nobody named
  SettingsDefaults defaults = SettingsDefaults::kBroker;
  SettingsHistory revisions = {};
  friend bool operator==(const TopicEntry&, const TopicEntry&) = default;
};
using TopicEntries = std::map<std::string, TopicEntry>;  ///< by name

/// How often one broker process wrote the file.
struct TopicWrites {
  std::string run;  ///< a random id of the process
  std::int64_t count = 0;
  friend bool operator==(const TopicWrites&, const TopicWrites&) = default;
};
using TopicHistory = std::vector<TopicWrites>;  ///< the latest writer is last

struct TopicFile {
  TopicEntries topics = {};
  /// Target partition counts of unfinished creations and extensions. Partitions past the count in
  /// `topics` were never served.
  std::map<std::string, std::int32_t> creating = {};
  Offset metadata_end = kNoOffset;  ///< the end of Kafka's metadata log when it was last read
  /// The ids of the most recently deleted topics, oldest first. They identify a directory that
  /// returns later. A different id alone does not: `oncelog produce` and version 0.1.0 give each
  /// partition an id of its own.
  std::vector<DeletedTopic> deleted = {};
  /// Orders the copies in several data directories. Empty if the broker has only ever had one.
  TopicHistory history = {};
  GroupConfigs groups = {};
  GroupConfigs kafka_groups = {};  ///< those in Kafka's metadata log when it was last read
  friend bool operator==(const TopicFile&, const TopicFile&) = default;
};

inline constexpr std::size_t kDeletedTopicsMax = 1000;
/// Adds to `contents.deleted`, which keeps `kDeletedTopicsMax` entries. Ignores kNoTopicId.
void remember_deleted(TopicFile& contents, const DeletedTopic& topic);

/// The name of an empty file that stands for `deleting` when a full disk prevents saving. It stops
/// applying once Kafka has run, because Kafka keeps the topic.
std::string deletion_marker(const TopicFile& contents, const TopicEntry& entry);

std::string encode_topics(const TopicFile& contents);
/// Errors: kDamaged for invalid contents.
Result<TopicFile> decode_topics(std::string_view json);

/// Reads a whole file. Errors: kDamaged above 256 MiB, and those of the file system.
Result<std::string> read_text(FileSystem& files, const std::string& path);
/// The value of a key in the data directory's meta.properties; empty if it cannot be read.
std::string read_meta_property(FileSystem& files, const std::string& data_dir,
                               std::string_view key);
/// The id in partition.metadata; kNoTopicId if the file is missing or invalid.
/// Errors: those of `read_text`.
Result<TopicId> read_partition_topic_id(FileSystem& files, const std::string& partition_dir);
/// A missing file has no topics. Sets `is_checked` to whether there is a file with a checksum.
/// Errors: those of `StateFile::load` and `decode_topics`.
Result<TopicFile> load_topics(FileSystem& files, const std::string& data_dir,
                              bool* is_checked = nullptr);
/// Replaces the file atomically and durably. After an error it has the old or the new contents.
Status save_topics(FileSystem& files, const std::string& data_dir, const TopicFile& contents);

}  // namespace oncelog::tools
