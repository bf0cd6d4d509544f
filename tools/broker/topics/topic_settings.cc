// An online log stores its topic's settings itself. For an offline one, the data directories do.
#include "tools/broker/topics/topic_settings.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/broker/topics/topic_log_options.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/metadata/topic_origin.h"

namespace oncelog::tools::broker {
namespace {

struct PartitionsOfTopic {
  std::vector<std::shared_ptr<Log>> online;
  std::vector<TopicPartition> offline;  // the store has these, but cannot open or write them
};

PartitionsOfTopic find_partitions(Store& store, const DataDirectories& directories,
                                  const std::string& topic, const TopicEntry& entry) {
  PartitionsOfTopic found;
  for (std::int32_t i = 0; i < entry.partitions; ++i) {
    const Result<std::shared_ptr<Log>> log = store.find_log({topic, i});
    if (log.ok() &&
        std::ranges::count(directories.offline, data_dir_of((*log)->directory())) == 0) {
      found.online.push_back(*log);
    } else if (log.ok() || log.error().code != ErrorCode::kNotFound) {
      found.offline.push_back({topic, i});
    }
  }
  return found;
}

/// One directory is enough, because the library reads all of them.
void leave_pending(FileSystem& files, const DataDirectories& directories,
                   const TopicPartition& name, const LogSettings& settings,
                   SettingsFailures& failures) {
  Status outcome = make_error(ErrorCode::kIo, "all data directories are offline");
  for (const std::string& data_dir : directories.online) {
    const Status saved = save_pending_settings(files, data_dir, name.topic, settings);
    if (!outcome.ok()) outcome = saved;
  }
  if (outcome.ok()) return;
  log_event(Level::kWarn, "config_not_applied", to_string(name), to_string(outcome.error()));
  failures.emplace(name, outcome.error());
}

}  // namespace

LogOptions default_log_options(const TopicOptions& options) {
  const Result<LogOptions> defaults = log_options_of(options.log, {}, options.defaults);
  if (defaults.ok()) return *defaults;
  return topic_log_options("broker", options.log, {}, {options.defaults});
}

TopicConfig single_node_config(const std::string& name, TopicConfig config,
                               const TopicConfig& defaults) {
  if (name != kOffsetsTopic && name != kTransactionsTopic) return config;
  for (const char* const setting : {"delete.retention.ms", "file.delete.delay.ms"}) {
    if (!defaults.contains(setting)) config.emplace(setting, "0");
  }
  return config;
}

LogSettings settings_of_topic(const TopicOptions& options, const std::string& name,
                              const TopicEntry& entry) {
  const TopicConfig config = single_node_config(name, entry.config, options.defaults);
  return {topic_log_options(name, options.log, config, {options.defaults}), origin_of(entry)};
}

void revise_now(const TopicOptions& options, TopicEntry& entry) {
  revise(entry, std::to_string(options.io->clock().wall_ms()));
}

TopicEntry configured_entry(const TopicOptions& options, TopicEntry entry,
                            const TopicEntry& wanted) {
  // As in Kafka, deleting an override asks for the broker's default.
  for (const char* const name : kRemovalSettings) {
    if (entry.config.contains(name) && !wanted.config.contains(name))
      entry.defaults = SettingsDefaults::kBroker;
  }
  entry.config = wanted.config;
  entry.kept = wanted.kept;
  fit_kept_settings(entry, default_log_options(options));
  revise_now(options, entry);
  return entry;
}

SettingsFailures apply_topic_settings(Store& store, const TopicOptions& options,
                                      const TopicEntries& topics) {
  const DataDirectories directories = data_directories_of(store);
  SettingsFailures failures;
  WantedSettings wanted;
  for (const auto& [name, entry] : topics) {
    const LogSettings settings = settings_of_topic(options, name, entry);
    const PartitionsOfTopic partitions = find_partitions(store, directories, name, entry);
    for (const std::shared_ptr<Log>& log : partitions.online)
      wanted.emplace_back(log, settings);
    if (!partitions.offline.empty())
      leave_pending(options.io->files(), directories, partitions.offline.front(), settings,
                    failures);
  }
  failures.merge(configure_partition_logs(std::move(wanted)));
  return failures;
}

SettingsFailures renew_pending_settings(Store& store, const TopicOptions& options,
                                        const TopicEntries& topics) {
  if (options.is_trial) return {};
  FileSystem& files = options.io->files();
  const DataDirectories directories = data_directories_of(store);
  SettingsFailures failures;
  std::vector<std::string> remaining;
  for (const auto& [name, entry] : topics) {
    if (entry.deleting || is_internal(name)) continue;
    const PartitionsOfTopic partitions = find_partitions(store, directories, name, entry);
    if (partitions.offline.empty()) continue;
    remaining.push_back(name);
    leave_pending(files, directories, partitions.offline.front(),
                  settings_of_topic(options, name, entry), failures);
  }
  // A log on a full disk may have opened without storing its settings.
  if (std::ranges::count(store.data_dirs(), DataDirSummary::State::kFull, &DataDirSummary::state) >
      0)
    return failures;
  for (const std::string& data_dir : directories.online) {
    if (const Status removed = remove_pending_settings(files, data_dir, remaining); !removed.ok())
      log_event(Level::kWarn, "cleanup_failed", data_dir, to_string(removed.error()));
  }
  return failures;
}

}  // namespace oncelog::tools::broker
