// The configuration of a topic that no broker knows, from the settings stored with its logs.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"

#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {

struct StoredTopicConfig {
  TopicConfig config = {};
  std::string warning = {};  ///< why some settings were left out
};

/// Takes the settings that differ from the defaults and on which all `partition_dirs` agree.
/// cleanup.policy, retention.ms and retention.bytes are taken together or not at all, so that no
/// default of a broker combines with them to delete records.
StoredTopicConfig read_stored_topic_config(FileSystem& files,
                                           const std::vector<std::string>& partition_dirs);

}  // namespace oncelog::tools
