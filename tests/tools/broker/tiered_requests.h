// Requests for the tests of tiered storage.
#pragma once

#include <string>
#include <vector>

#include "oncelog/sim_bucket.h"

#include "tests/tools/broker/requests.h"

namespace oncelog::tools::broker {

/// Each record of `tiered_value` fills a segment, and only the active one stays local.
inline const TopicConfig kTieredTopic{{"remote.storage.enable", "true"},
                                      {"internal.segment.bytes", "1000"},
                                      {"local.retention.bytes", "0"},
                                      {"retention.ms", "-1"}};

/// All keys but those of the bucket's identity and heartbeat.
inline std::vector<std::string> keys_of_logs(const SimBucket& bucket) {
  std::vector<std::string> keys = bucket.keys();
  std::erase_if(keys, [](const std::string& key) { return key.starts_with("oncelog."); });
  return keys;
}

inline std::string tiered_value(Offset offset) {
  return std::to_string(offset) + std::string(600, 'v');
}

inline CreateTopicsRequest creation_of(const std::string& name, const TopicConfig& config,
                                       std::int32_t partitions = 1) {
  CreateTopicsRequest request;
  request.topics = {{name, partitions, 1, {}, {}}};
  for (const auto& [setting, value] : config)
    request.topics[0].configs.push_back({setting, value});
  return request;
}

inline ListOffsetsRequest search_for(const std::string& topic, TimestampMs timestamp,
                                     std::int32_t timeout_ms = 0) {
  return {.topics = {{topic, {{0, kNoLeaderEpoch, timestamp}}}}, .timeout_ms = timeout_ms};
}

}  // namespace oncelog::tools::broker
