// Decides at startup which topics the data directories have, and which of them may lose old
// records.
#pragma once

#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/broker/options/topic_options.h"
#include "tools/common/metadata/topic_copies.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::broker {

struct StartupPlan {
  TopicCopies stored;   ///< the topics file as it is
  TopicFile current;    ///< the topics that exist
  TopicEntries to_add;  ///< topics to create or extend
};

/// Logs its warnings and modifies nothing. Errors:
/// - those of `load_topic_copies`, `read_topic_catalog` and `reconcile_settings`.
/// - kNotFound: a part of an internal topic is missing, although no data directory is offline.
Result<StartupPlan> plan_startup(const TopicOptions& options, const Store& store);

}  // namespace oncelog::tools::broker
