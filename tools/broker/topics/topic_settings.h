// Passes the settings of a single node's topics to their logs.
//
// THREADS  one call at a time; calls that can fail block.
#pragma once

#include <string>

#include "oncelog/log_settings.h"
#include "oncelog/store.h"

#include "tools/broker/options/topic_options.h"
#include "tools/broker/topics/partition_logs.h"

namespace oncelog::tools::broker {

/// The options of a topic without overrides.
LogOptions default_log_options(const TopicOptions& options);
LogSettings settings_of_topic(const TopicOptions& options, const std::string& name,
                              const TopicEntry& entry);
/// A topic's overrides as a single node applies them. Its coordinators' topics have no replica that
/// could lag, so they keep dead markers and old files only if the operator has set a time.
TopicConfig single_node_config(const std::string& name, TopicConfig config,
                               const TopicConfig& defaults);
/// Gives the entry a new revision.
void revise_now(const TopicOptions& options, TopicEntry& entry);
/// `entry` after a client's change, which results in `wanted.config` without naming `wanted.kept`.
TopicEntry configured_entry(const TopicOptions& options, TopicEntry entry,
                            const TopicEntry& wanted);

/// Configures the online logs of `topics`, and leaves the settings pending for the others.
SettingsFailures apply_topic_settings(Store& store, const TopicOptions& options,
                                      const TopicEntries& topics);
/// Call at startup, when the logs are open. Leaves settings pending only for offline partitions.
SettingsFailures renew_pending_settings(Store& store, const TopicOptions& options,
                                        const TopicEntries& topics);

}  // namespace oncelog::tools::broker
