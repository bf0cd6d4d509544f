// Checks for missing partitions, and the retention of topics whose configuration is incomplete.
#include "tools/broker/topics/topic_startup.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "oncelog/journal_view.h"

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/topic_settings.h"
#include "tools/common/metadata/stored_topic_config.h"
#include "tools/common/metadata/topic_catalog.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"
#include "txn/internal/many_logs.h"
#include "txn/internal/startup.h"

namespace oncelog::tools::broker {
namespace {

using PresentPartitions = std::map<std::int32_t, std::string>;  // with their directories

bool is_retention_certain(const TopicEntry& entry, const TopicConfig& defaults,
                          bool was_compacted) {
  TopicConfig config = entry.config;
  if (!entry.kafka_config) {
    return config.contains("retention.ms") || config.contains("retention.bytes") ||
           config.contains("cleanup.policy");
  }
  config.insert(defaults.begin(), defaults.end());
  const auto policy = config.find("cleanup.policy");
  // Kafka may have run with log.cleanup.policy=compact, under which retention settings do nothing.
  if (policy == config.end()) return config.contains("retention.ms") && !was_compacted;
  return config.contains("retention.ms") || !policy->second.contains("delete");
}

/// Disables retention unless it is known. DescribeConfigs shows the overrides, and they can be
/// changed or deleted.
void keep_until_configured(const std::string& name, TopicEntry& entry, const TopicConfig& defaults,
                           const std::string& cleaner_checkpoint) {
  if (std::exchange(entry.retention_known, true)) return;
  const bool was_compacted = cleaner_checkpoint.contains(text("\n{} ", name));
  if (is_retention_certain(entry, defaults, was_compacted)) return;
  const TopicConfig& config = entry.config;
  keep_setting(entry, "retention.ms", "-1");
  const bool is_policy_unknown =
      !entry.kafka_config || (was_compacted && !config.contains("cleanup.policy"));
  if (is_policy_unknown &&
      (defaults.contains("retention.bytes") || config.contains("retention.bytes")))
    keep_setting(entry, "retention.bytes", "-1");
  if (!entry.kafka_config && defaults.contains("cleanup.policy"))
    keep_setting(entry, "cleanup.policy", "delete");
  log_event(Level::kWarn, "retention_disabled", name,
            "the topic's intended retention is unknown; retention.ms was set to -1, which keeps "
            "old records until it is configured");
}

/// Empty if all partitions are present.
std::string describe_missing(std::int32_t count, const PresentPartitions& present) {
  constexpr std::int32_t kListedMax = 20;
  std::string list;
  std::int32_t missing = 0;
  for (std::int32_t i = 0; i < count; ++i) {
    if (!present.contains(i) && ++missing <= kListedMax)
      list += text("{}{}", list.empty() ? "" : ", ", i);
  }
  if (missing == 0) return "";
  return text("no directory for {} of {} partitions ({}{})", missing, count, list,
              missing > kListedMax ? ", ..." : "");
}

/// Whether an incomplete internal topic can only be the result of a crash while the library was
/// creating it.
bool is_interrupted_creation(const TopicOptions& options, const Store& store,
                             const PresentPartitions& present) {
  const std::shared_ptr<FileSystem> files = with_journal_cache(options.io->files());
  const JournaledLogs journaled = unreplayed_logs_of(store);
  const bool is_from_zookeeper =
      !read_meta_property(*files, options.data_dirs.front(), "broker.id").empty();
  return !is_from_zookeeper && std::ranges::all_of(present, [&](const auto& partition) {
    const Result<bool> written = was_ever_written(*files, partition.second, journaled);
    return written.ok() && !*written;
  });
}

Status plan_missing(const TopicOptions& options, const Store& store, const std::string& name,
                    const PresentPartitions& present, bool has_loss, StartupPlan& plan) {
  TopicEntry& entry = plan.current.topics.at(name);
  const std::string missing = describe_missing(entry.partitions, present);
  if (missing.empty()) return {};
  const bool is_any_offline = !data_directories_of(store).offline.empty();
  const auto stored = plan.stored.contents.topics.find(name);
  const bool is_stored = stored != plan.stored.contents.topics.end();
  const auto count = static_cast<std::int32_t>(present.size());
  // Version 0.1.0, which had no ids, stored the new count first and then created the logs in order.
  if (!has_loss && !is_any_offline && is_stored && stored->second.id == kNoTopicId &&
      !entry.kafka_config && present.lower_bound(count) == present.end()) {
    log_event(Level::kWarn, "partitions_missing", name,
              text("{}; resuming their creation", missing));
    plan.to_add[name] = entry;
    entry.partitions = count;
    return {};
  }
  if (is_any_offline || !options.internal.contains(name)) {
    log_event(Level::kWarn, "partitions_missing", name, text("{}; they are offline", missing));
    return {};
  }
  if (!has_loss && !is_stored && entry.adopted &&
      is_interrupted_creation(options, store, present)) {
    plan.to_add[name] = entry;
    plan.current.creating[name] = std::exchange(entry.partitions, 0);
    return {};
  }
  return make_error(ErrorCode::kNotFound,
                    text("{} has {}, as on one broker of a cluster; copy them from the other "
                         "brokers or log directories, or create them as empty directories to start "
                         "without their state",
                         name, missing))
      .at(options.data_dirs.front());
}

Result<std::string> read_cleaner_checkpoints(FileSystem& files,
                                             const std::vector<std::string>& data_dirs) {
  std::string all;
  for (const std::string& data_dir : data_dirs) {
    const Result<std::string> one = read_text(files, data_dir + "/cleaner-offset-checkpoint");
    if (!one.ok() && one.error().code != ErrorCode::kNotFound) return one.error();
    if (one.ok()) all += *one;
  }
  return all;
}

/// The directories alone would hide the loss of an adopted topic's highest partitions. Returns the
/// topics that have lost any.
std::set<std::string> count_lost_partitions(const Store& store, TopicEntries& topics) {
  std::set<std::string> names;
  for (const TopicPartition& lost : lost_logs_of(store)) {
    names.insert(lost.topic);
    const auto topic = topics.find(lost.topic);
    if (topic != topics.end()) {
      TopicEntry& entry = topic->second;
      if (entry.adopted && lost.partition == entry.partitions) ++entry.partitions;
      if (lost.partition < entry.partitions) continue;  // `plan_missing` reports it
    }
    log_event(Level::kWarn, "partitions_missing", lost.topic,
              text("no directory for partition {}, which had records; restore it, or run "
                   "`oncelog recover --accept-loss`",
                   lost.partition));
  }
  return names;
}

void log_notes(const std::vector<CatalogNote>& notes) {
  for (const CatalogNote& note : notes)
    log_event(Level::kWarn, note.event, note.about, note.message);
}

}  // namespace

Result<StartupPlan> plan_startup(const TopicOptions& options, const Store& store) {
  const std::shared_ptr<FileSystem> cached = with_journal_cache(options.io->files());
  FileSystem& files = *cached;
  const DataDirectories directories = data_directories_of(store);
  if (directories.online.empty())
    return make_error(ErrorCode::kIo, "all data directories are offline");
  StartupPlan plan;
  ONCELOG_TRY_ASSIGN(plan.stored, load_topic_copies(files, options.data_dirs, directories.offline));
  CatalogSources sources{plan.stored.contents, directories.online, options.metadata_dir};
  sources.journaled = unreplayed_logs_of(store);
  if (std::ranges::count(directories.offline, options.metadata_dir) > 0 &&
      !read_cluster_metadata(files, options.metadata_dir).ok()) {
    sources.metadata_dir.clear();
  }
  std::map<std::string, PresentPartitions> present;
  for (const LogSummary& log : store.logs()) {
    sources.logs.push_back(log.name);
    present[log.name.topic].emplace(log.name.partition, log.directory);
  }
  ONCELOG_TRY_ASSIGN(TopicCatalog catalog, read_topic_catalog(files, std::move(sources)));
  if (!catalog.strays.empty()) {
    const StrayPartition& stray = catalog.strays.front();
    return make_error(ErrorCode::kBusy,
                      "a deleted topic's directory appeared during startup; retry")
        .at(text("{}/{}", stray.data_dir, to_string(stray.name)));
  }
  const LogOptions defaults = default_log_options(options);
  for (const auto& topic : catalog.topics)
    ONCELOG_TRY(reconcile_settings(files, catalog, topic.first, defaults));
  log_notes(plan.stored.notes);
  log_notes(catalog.notes);
  plan.current = {std::move(catalog.topics),
                  std::move(catalog.creating),
                  catalog.metadata_end,
                  std::move(catalog.deleted),
                  {},
                  std::move(catalog.groups),
                  std::move(catalog.kafka_groups)};
  const std::set<std::string> with_losses = count_lost_partitions(store, plan.current.topics);
  ONCELOG_TRY_ASSIGN(const std::string cleaned,
                     read_cleaner_checkpoints(files, directories.online));

  for (const auto& [name, internal] : options.internal) {
    if (const auto found = plan.current.topics.find(name); found != plan.current.topics.end()) {
      found->second.config.insert(internal.config.begin(), internal.config.end());
      found->second.config["cleanup.policy"] = "compact";
    } else {
      plan.to_add[name] = internal;
    }
  }
  for (auto& [name, entry] : plan.current.topics) {
    if (entry.deleting) continue;
    const SettingsOrigin before = origin_of(entry);
    keep_until_configured(name, entry, options.defaults, cleaned);
    fit_kept_settings(entry, defaults);
    if (before.history.empty() || origin_of(entry) != before) revise_now(options, entry);
    ONCELOG_TRY(
        plan_missing(options, store, name, present[name], with_losses.contains(name), plan));
  }
  std::erase_if(plan.current.topics,
                [](const auto& topic) { return topic.second.partitions == 0; });
  return plan;
}

}  // namespace oncelog::tools::broker
