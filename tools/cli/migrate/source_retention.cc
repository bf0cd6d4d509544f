// No file has a broker's defaults as such, but each log stores the values with which it was opened.
#include "tools/cli/migrate/source_retention.h"

#include <optional>

#include "oncelog/log_settings.h"

#include "tools/common/metadata/topic_origin.h"

namespace oncelog::tools::migrate {
namespace {

/// Without the settings that the log overrides, which say nothing about the default.
Properties defaults_in(const SourceLog& log) {
  const Result<std::optional<LogSettings>> stored = read_log_settings(*log.files, log.path);
  if (!stored.ok() || !*stored) return {};
  const LogSettings& settings = **stored;
  if (settings.origin.defaults != SettingsDefaults::kBroker) return {};
  Properties values = stored_config(settings.options);
  for (const auto& setting : overrides_of(settings.origin))
    values.erase(setting.first);
  return values;
}

/// The defaults under which the topic keeps every record that one of its partitions keeps.
Properties known_defaults(const TopicEntry& entry, const std::vector<SourceLog>& logs) {
  if (entry.defaults == SettingsDefaults::kLibrary) return stored_config({});
  // Kafka may have run since the logs stored their settings, and its defaults are in no file.
  if (entry.kafka_config || !entry.retention_known || logs.empty()) return {};
  Properties known = defaults_in(logs.front());
  for (const SourceLog& log : logs) {
    const Properties other = defaults_in(log);
    for (const std::string name : kRemovalSettings) {
      if (!known.contains(name)) continue;
      known[name] = other.contains(name) ? keeping_both(name, known[name], other.at(name)) : "";
      if (known[name].empty()) known.erase(name);
    }
  }
  return known;
}

}  // namespace

DefaultRetention default_retention_of(const TopicEntry& entry, const std::vector<SourceLog>& logs) {
  Properties known = known_defaults(entry, logs);
  // Under an unknown policy, the broker's limits may never have applied.
  if (!known.contains("cleanup.policy") && !entry.config.contains("cleanup.policy")) known.clear();
  Properties in_force = entry.config;
  in_force.insert(known.begin(), known.end());
  DefaultRetention out;
  for (const auto& [name, keeping_all] : Properties{
           {"cleanup.policy", "delete"}, {"retention.bytes", "-1"}, {"retention.ms", "-1"}}) {
    if (entry.config.contains(name)) continue;
    out.values[name] = known.contains(name) ? known.at(name) : keeping_all;
    if (!known.contains(name) && has_cleanup_policy(in_force, "delete"))
      out.assumed.push_back(name);
  }
  if (!has_cleanup_policy(in_force, "compact")) return out;
  for (const std::string name : {"delete.retention.ms", "min.compaction.lag.ms"}) {
    // No default keeps less than 0.
    if (!entry.config.contains(name) && known.contains(name) && known.at(name) != "0")
      out.values[name] = known.at(name);
  }
  return out;
}

}  // namespace oncelog::tools::migrate
