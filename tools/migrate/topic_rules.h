// Decides whether a topic configuration accepts and keeps the source's records.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/common/properties.h"
#include "tools/migrate/source_log.h"

namespace oncelog::tools::migrate {

/// The topic defaults that matter here, from a broker's configuration. Missing ones are Kafka's.
Properties topic_defaults_of(const Properties& broker);
/// The largest batch that a topic accepts.
std::int64_t batch_limit_of(const Properties& config);
/// One message per setting that would reject or delete records of a partition.
std::vector<std::string> violated_limits(const Properties& config, const RecordStatistics& records,
                                         TimestampMs now);
/// The overrides that keep records unchanged until they have been compared.
Properties overrides_during_copy(const Properties& config, const RecordStatistics& records,
                                 TimestampMs now);

}  // namespace oncelog::tools::migrate
