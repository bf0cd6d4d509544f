// Leaves out invalid values and resolves conflicts, always in favour of keeping records.
#include "tools/broker/topics/topic_log_options.h"

#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

TopicDefaults separate_invalid(const TopicConfig& config) {
  TopicDefaults checked;
  for (const auto& setting : config) {
    const Result<LogOptions> alone = log_options_of({}, {setting}, {});
    if (alone.ok()) {
      checked.values.insert(setting);
    } else {
      checked.invalid.emplace(setting.first, alone.error().message);
    }
  }
  return checked;
}

/// As in Kafka, no record is compacted before the minimum lag, whatever the maximum is.
void reconcile_compaction_lags(const std::string& topic, TopicConfig& values) {
  const auto min = values.find("min.compaction.lag.ms");
  const auto max = values.find("max.compaction.lag.ms");
  if (min == values.end() || max == values.end()) return;
  if (parse_integer(min->second) <= parse_integer(max->second)) return;
  log_event(
      Level::kWarn, "setting_ignored", topic,
      text("max.compaction.lag.ms ({}) is below min.compaction.lag.ms ({}), which applies instead",
           max->second, min->second));
  max->second = min->second;
}

}  // namespace

void TopicDefaults::add_fallback(const TopicDefaults& lower) {
  for (const auto& error : lower.invalid) {
    if (!values.contains(error.first)) invalid.insert(error);
  }
  values.insert(lower.values.begin(), lower.values.end());
}

LogOptions topic_log_options(const std::string& topic, const LogOptions& base,
                             const TopicConfig& config, const TopicDefaults& defaults) {
  TopicDefaults settings = separate_invalid(config);
  settings.add_fallback(defaults);
  reconcile_compaction_lags(topic, settings.values);
  const Result<LogOptions> configured = log_options_of(base, std::move(settings.values), {});
  LogOptions options = configured.ok() ? *configured : base;
  if (is_internal(topic)) return for_internal_topic(options);
  std::string errors = configured.ok() ? "" : configured.error().message;
  for (const auto& [name, error] : settings.invalid)
    errors += text("{}{}", errors.empty() ? "" : "; ", error);
  if (options.remote_storage_enable && options.cleanup_compact)
    errors += text("{}a tiered topic cannot be compacted", errors.empty() ? "" : "; ");
  if (errors.empty()) return options;
  log_event(Level::kWarn, "retention_disabled", topic,
            text("keeping all records until an invalid stored setting is changed or deleted: {}",
                 errors));
  keep_all_records(options);
  return options;
}

}  // namespace oncelog::tools::broker
