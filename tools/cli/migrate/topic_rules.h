// Decides whether a topic configuration accepts and keeps the source's records.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/migrate/source_log.h"
#include "tools/common/properties.h"

namespace oncelog::tools::migrate {

/// The topic defaults that matter here, from a broker's configuration. Omits unknown ones.
Properties topic_defaults_of(const Properties& broker);
/// The largest batch that a topic accepts.
std::int64_t batch_limit_of(const Properties& config);
/// The uncompressed batch size that stays below that limit even if the broker compresses it.
std::int64_t safe_batch_bytes_of(const Properties& config);
/// One message per setting that would reject or delete records of a partition. For the size of a
/// record, see `choose_compression`.
std::vector<std::string> violated_limits(const Properties& config, const RecordStatistics& records,
                                         TimestampMs now);
/// The overrides that keep records unchanged until they have been compared.
Properties overrides_during_copy(const Properties& config, const RecordStatistics& records,
                                 TimestampMs now);

}  // namespace oncelog::tools::migrate
