// The settings that decide which records a source topic keeps, including its broker's defaults.
#pragma once

#include <string>
#include <vector>

#include "tools/cli/migrate/source_log.h"
#include "tools/common/metadata/topic_file.h"
#include "tools/common/properties.h"

namespace oncelog::tools::migrate {

/// Only settings that the topic does not override. In the target, these would otherwise have that
/// cluster's defaults, which may keep fewer records.
struct DefaultRetention {
  Properties values;
  std::vector<std::string> assumed;  ///< names of the unknown values, which keep all records
};

/// Reads the settings that are stored with the topic's `logs`. If they differ, the value that keeps
/// most records applies. A compacted topic also gets its delete.retention.ms and
/// min.compaction.lag.ms. A file that cannot be read only makes values unknown.
DefaultRetention default_retention_of(const TopicEntry& entry, const std::vector<SourceLog>& logs);

}  // namespace oncelog::tools::migrate
