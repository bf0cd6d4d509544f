// The file `oncelog.topics` of a data directory: which topics there are, and how they are
// configured.
//
// FORMAT  JSON: {"version": 1, "topics": [{"name": "orders", "partitions": 3, "config":
// {"retention.ms": "1000"}}]}, and "deleting": true while a topic's logs are being removed.
// A top-level "retention_known": true states that adopted topics have an explicit retention. In
// files without it, an adopted topic is indistinguishable from one created with the defaults.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// Values by Kafka's names, e.g. "retention.ms".
using TopicConfig = std::map<std::string, std::string>;

struct TopicEntry {
  std::int32_t partitions = 0;
  TopicConfig config = {};
  bool deleting = false;
  /// False if the default retention may never have been intended for this topic.
  bool retention_known = true;
  friend bool operator==(const TopicEntry&, const TopicEntry&) = default;
};
using TopicEntries = std::map<std::string, TopicEntry>;  ///< by name

std::string encode_topics(const TopicEntries& topics);
/// kDamaged when it is not what `encode_topics` writes.
Result<TopicEntries> decode_topics(std::string_view text);

/// A small file as it is. kDamaged when it is larger than that.
Result<std::string> read_text(FileSystem& files, const std::string& path);
/// No file: no topics.
Result<TopicEntries> load_topics(FileSystem& files, const std::string& data_dir);
/// Old or new, whole, and durable when it returns.
Status save_topics(FileSystem& files, const std::string& data_dir, const TopicEntries& topics);

}  // namespace oncelog::tools::broker
