// Decides at startup which topics a data directory has, and which of them may lose old records.
#pragma once

#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/topic_options.h"
#include "tools/metadata/topic_file.h"

namespace oncelog::tools::broker {

struct StartupPlan {
  TopicFile stored;     ///< the topics file as it is
  TopicFile current;    ///< the topics that exist
  TopicEntries to_add;  ///< topics to create or extend
};

/// Logs its warnings and modifies nothing. Errors:
/// - those of `read_topic_catalog`.
/// - kNotFound: the directory has only a part of an internal topic.
Result<StartupPlan> plan_startup(const TopicOptions& options, const std::vector<LogSummary>& logs);

}  // namespace oncelog::tools::broker
