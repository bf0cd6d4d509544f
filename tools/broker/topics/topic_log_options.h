// The options of a topic's logs, from stored settings that may be invalid or conflict.
#pragma once

#include <map>
#include <string>

#include "oncelog/log_options.h"

#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Defaults by the names of topic settings.
struct TopicDefaults {
  TopicConfig values = {};
  /// The error of each setting whose default is invalid. `values` may have one of lower precedence.
  std::map<std::string, std::string> invalid = {};

  /// Adds defaults of lower precedence.
  void add_fallback(const TopicDefaults& lower);
  friend bool operator==(const TopicDefaults&, const TopicDefaults&) = default;
};

/// Applies every valid setting to `base`. While an invalid one concerns the topic, neither
/// retention nor compaction removes its records, unless it is internal. Logs each problem.
LogOptions topic_log_options(const std::string& topic, const LogOptions& base,
                             const TopicConfig& config, const TopicDefaults& defaults);

}  // namespace oncelog::tools::broker
