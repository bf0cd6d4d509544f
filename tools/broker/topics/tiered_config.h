// The topic settings of tiered storage: Kafka's rules for them, and their effect on a log.
#pragma once

#include <optional>
#include <string>

#include "oncelog/log_options.h"
#include "oncelog/result.h"
#include "oncelog/store.h"

#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Whether a topic's overrides set remote.storage.enable=true.
bool is_tiered(const TopicConfig& config);

/// Whether they leave it off, and set remote.log.delete.on.disable=true.
bool ends_tiering(const TopicConfig& config);

/// Applies Kafka's rules to a topic's new overrides, whose single values are valid.
/// Errors: kInvalidArgument, with Kafka's message.
Status check_tiered_config(const TopicConfig& config, const TopicConfig& previous,
                           const TopicConfig& defaults, bool has_bucket);

/// Compares local.retention.`unit` with retention.`unit`, for "ms" or "bytes". Errors: as above.
Status check_local_limit(const TopicConfig& config, const std::string& unit);

/// Sets the options of tiered storage, after the others. A log that is not tiered gets only
/// remote.log.delete.on.disable, and a local limit above the total one is left out.
/// Errors: kInvalidArgument if a value is invalid.
Status apply_tiered_config(LogOptions& options, const TopicConfig& config);

/// Changes `options` so that neither retention nor compaction nor the end of tiered storage removes
/// a record.
void keep_all_records(LogOptions& options);

/// Returns `wanted`, unless that turns tiered storage off in a log that has `current`. The log then
/// stays tiered, but neither uploads nor deletes local segments; see `TieringExit`.
LogOptions hold_tiering(const LogOptions& current, LogOptions wanted);
bool holds_tiering(const LogOptions& options);
/// As `hold_tiering`, for a log that is about to be opened.
LogOptions hold_tiering_at_open(Store& store, const TopicPartition& name, LogOptions wanted);

/// If the store refused `wanted` with `error` because that turns tiered storage on or off, logs a
/// warning and returns options that leave it as it is. A log that stays tiered keeps all records
/// and uploads no more, because the topic's retention may have been reset too.
std::optional<LogOptions> tiering_fallback(const TopicPartition& name, LogOptions wanted,
                                           const Error& error);

}  // namespace oncelog::tools::broker
