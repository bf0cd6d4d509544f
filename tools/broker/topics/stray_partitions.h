// Sets aside the directories of deleted topics that would otherwise join a topic of the same name.
#pragma once

#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/options/topic_options.h"

namespace oncelog::tools::broker {

/// Renames each such directory to `<topic>-<partition>.<id>-stray`, as Kafka does, logs a warning
/// and returns the former names. Call it before the store is opened. Errors:
/// - those of `read_topic_catalog`, except kNotFound.
/// - kLocked: the data directory is in use.
/// - kIo: a directory cannot be renamed.
Result<std::vector<TopicPartition>> set_strays_aside(const TopicOptions& options);

}  // namespace oncelog::tools::broker
