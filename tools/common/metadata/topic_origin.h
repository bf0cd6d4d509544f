// A topic's entry as one copy of its settings, and the overrides that keep its records.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_settings.h"

#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools {

/// The writer of the revisions that apply to all partitions of a topic.
inline constexpr std::string_view kTopicWriter = "serve";
/// The settings that decide which records are removed.
inline constexpr std::array kRemovalSettings{"cleanup.policy", "delete.retention.ms",
                                             "min.compaction.lag.ms", "retention.bytes",
                                             "retention.ms"};

/// The part of an entry that is also stored with each log.
SettingsOrigin origin_of(const TopicEntry& entry);
/// Replaces that part.
void set_origin(TopicEntry& entry, const SettingsOrigin& origin);
/// Call after each change of that part. For `seed`, see `next_revision`.
void revise(TopicEntry& entry, std::string_view seed);

/// The named and the kept settings.
TopicConfig overrides_of(const SettingsOrigin& origin);
/// The value of one of kRemovalSettings that removes only the records that both remove. The result
/// for opposite policies is empty.
std::string keeping_both(const std::string& name, const std::string& one, const std::string& other);
/// Settings that remove no record that one of `copies` keeps under a broker with `defaults`.
/// Other settings are those of the first copy. REQUIRES: there is one.
SettingsOrigin keeping_all(const std::vector<SettingsOrigin>& copies, const LogOptions& defaults);

/// Sets an override that nobody named.
void keep_setting(TopicEntry& entry, const std::string& name, const std::string& value);
/// If the entry has a policy or a retention limit, keeps every default from combining with it.
void complete_cleanup(TopicEntry& entry);
/// Updates the overrides that nobody named. A broker's `defaults` then remove nothing from a topic
/// that follows the library's, and such an override never keeps less than they do.
void fit_kept_settings(TopicEntry& entry, const LogOptions& defaults);

}  // namespace oncelog::tools
