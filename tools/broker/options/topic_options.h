// The options of the broker's topics.
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log_options.h"

#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::broker {

inline constexpr std::int32_t kUnlimitedLogs = std::numeric_limits<std::int32_t>::max();

struct TopicOptions {
  std::shared_ptr<Io> io;
  std::vector<std::string> data_dirs;
  std::string metadata_dir = {};  ///< of Kafka's metadata log; empty: there is none
  LogOptions log = {};
  TopicConfig defaults = {};               ///< the operator's defaults, applied to `log`
  TopicEntries internal = {};              ///< created if they do not exist
  std::int32_t partitions_max = 10'000;    ///< of one topic
  std::int32_t logs_max = kUnlimitedLogs;  ///< of all topics; checked only for new partitions
  bool is_trial = false;                   ///< only the internal topics are opened
  bool has_bucket = false;                 ///< topics can enable tiered storage
};

}  // namespace oncelog::tools::broker
