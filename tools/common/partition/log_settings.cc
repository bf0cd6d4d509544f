// Combines stored settings, the topic's configuration and --config.
#include "tools/common/partition/log_settings.h"

#include <optional>

#include "oncelog/inspect.h"

#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/partition/partition_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// The settings of the topic, for a partition that has none. Without them, changing one setting of
/// Kafka's compacted topic would store cleanup.policy=delete.
LogSettings settings_from_topic(FileSystem& files, const std::string& directory,
                                const SettingChanges& changes) {
  const Result<PartitionPlace> place = partition_place(directory);
  if (!place.ok()) return {};
  Result<TopicCatalog> catalog = read_topic_catalog(files, place->root);
  const std::string& topic = place->name.topic;
  if (!catalog.ok() || !catalog->topics.contains(topic) ||
      !reconcile_settings(files, *catalog, topic).ok())
    return {};
  // No file has a broker's defaults, so the partition follows the library's.
  const SettingsOrigin origin = origin_of(catalog->topics.at(topic));
  const LogOptions options = library_options_of(overrides_of(origin));
  // A broker gives a new partition of its topic the settings itself, and only it has a bucket.
  if (changes.empty() &&
      (!catalog->unlisted.contains(topic) || options.remote_storage_enable || origin.named.empty()))
    return {};
  return {options, {.named = origin.named}};
}

}  // namespace

Result<SettingChanges> parse_setting_changes(const std::vector<std::string>& settings) {
  SettingChanges config;
  for (const std::string& setting : settings) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string::npos) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("--config takes NAME=VALUE, such as segment.bytes=1048576, not '{}'", setting));
    }
    config[setting.substr(0, equals)] = setting.substr(equals + 1);
  }
  LogOptions checked;
  ONCELOG_TRY(apply_config(checked, config));
  return config;
}

Result<LogOptions> changed_settings(FileSystem& files, const std::string& directory,
                                    const SettingChanges& changes) {
  std::optional<LogSettings> stored;
  // Opening the log reports a path that is unreadable or not a directory.
  if (const Result<FileStat> found = files.stat(directory);
      found.ok() && found->type == FileType::kDirectory) {
    ONCELOG_TRY_ASSIGN(stored, read_log_settings(files, directory));
  }
  LogOptions options =
      stored ? stored->options : settings_from_topic(files, directory, changes).options;
  ONCELOG_TRY(apply_config(options, changes));
  return options;
}

Status store_setting_changes(Io& io, Log& log, const SettingChanges& changes) {
  FileSystem& files = io.files();
  // Not from `log.options()`: maintenance turns off retention and producer expiry in those.
  ONCELOG_TRY_ASSIGN(const std::optional<LogSettings> found,
                     read_log_settings(files, log.directory()));
  if (changes.empty() && (found || log.offsets().log_end > 0)) return {};
  auto [options, origin] = found ? *found : settings_from_topic(files, log.directory(), changes);
  if (changes.empty() && origin.named.empty()) return {};
  ONCELOG_TRY(apply_config(options, changes));
  options.durability = log.options().durability;
  options.visibility = log.options().visibility;
  SettingChanges values = stored_config(options);
  for (const auto& [name, value] : changes) {
    if (!is_stored_setting(name)) continue;
    origin.named[name] = values.emplace(name, value).first->second;
    origin.kept.erase(name);
  }
  origin.history = next_revision(origin.history, "library", std::to_string(io.clock().wall_ms()));
  return set_log_settings(log, {options, origin});
}

}  // namespace oncelog::tools
