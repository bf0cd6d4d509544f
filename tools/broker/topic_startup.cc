// Checks for missing partitions, and the retention of topics whose configuration is incomplete.
#include "tools/broker/topic_startup.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/common/text.h"
#include "tools/metadata/topic_catalog.h"

namespace oncelog::tools::broker {
namespace {

using PartitionNumbers = std::set<std::int32_t>;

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
  return config.contains("retention.ms") || policy->second.find("delete") == std::string::npos;
}

/// Disables retention unless it is known. The overrides are ordinary ones: they are stored, shown
/// by DescribeConfigs, and can be changed or deleted.
void keep_until_configured(const std::string& name, TopicEntry& entry, const TopicConfig& defaults,
                           const std::string& cleaner_checkpoint) {
  if (std::exchange(entry.retention_known, true)) return;
  const bool was_compacted = cleaner_checkpoint.find(text("\n{} ", name)) != std::string::npos;
  if (is_retention_certain(entry, defaults, was_compacted)) return;
  TopicConfig& config = entry.config;
  config["retention.ms"] = "-1";
  const bool is_policy_unknown =
      !entry.kafka_config || (was_compacted && !config.contains("cleanup.policy"));
  if (is_policy_unknown &&
      (defaults.contains("retention.bytes") || config.contains("retention.bytes")))
    config["retention.bytes"] = "-1";
  if (!entry.kafka_config && defaults.contains("cleanup.policy"))
    config["cleanup.policy"] = "delete";
  log_event(Level::kWarn, "retention_disabled", name,
            "the topic's intended retention is unknown; retention.ms was set to -1, which keeps "
            "old records until it is configured");
}

/// Empty if all partitions are present.
std::string describe_missing(std::int32_t count, const PartitionNumbers& present) {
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
bool is_interrupted_creation(const TopicOptions& options, const std::string& name,
                             const PartitionNumbers& present) {
  FileSystem& files = options.io->files();
  const bool is_from_zookeeper = !read_meta_property(files, options.data_dir, "broker.id").empty();
  return !is_from_zookeeper && std::ranges::all_of(present, [&](std::int32_t partition) {
    const Result<bool> written =
        was_ever_written(files, text("{}/{}-{}", options.data_dir, name, partition));
    return written.ok() && !*written;
  });
}

Status plan_missing(const TopicOptions& options, const std::string& name,
                    const PartitionNumbers& present, StartupPlan& plan) {
  TopicEntry& entry = plan.current.topics.at(name);
  const std::string missing = describe_missing(entry.partitions, present);
  if (missing.empty()) return {};
  const auto stored = plan.stored.topics.find(name);
  const bool is_stored = stored != plan.stored.topics.end();
  const auto count = static_cast<std::int32_t>(present.size());
  // Version 0.1.0, which had no ids, stored the new count first and then created the logs in order.
  if (is_stored && stored->second.id == kNoTopicId && !entry.kafka_config &&
      present.lower_bound(count) == present.end()) {
    log_event(Level::kWarn, "partitions_missing", name,
              text("{}; resuming their creation", missing));
    plan.to_add[name] = entry;
    entry.partitions = count;
    return {};
  }
  if (!options.internal.contains(name)) {
    log_event(Level::kWarn, "partitions_missing", name, text("{}; they are offline", missing));
    return {};
  }
  if (!is_stored && entry.adopted && is_interrupted_creation(options, name, present)) {
    plan.to_add[name] = entry;
    plan.current.creating[name] = std::exchange(entry.partitions, 0);
    return {};
  }
  return make_error(ErrorCode::kNotFound,
                    text("{} has {}, as on one broker of a cluster; copy them from the other "
                         "brokers or log directories, or create them as empty directories to start "
                         "without their state",
                         name, missing))
      .at(options.data_dir);
}

}  // namespace

Result<StartupPlan> plan_startup(const TopicOptions& options, const std::vector<LogSummary>& logs) {
  FileSystem& files = options.io->files();
  StartupPlan plan;
  ONCELOG_TRY_ASSIGN(plan.stored, load_topics(files, options.data_dir));
  std::vector<TopicPartition> names;
  names.reserve(logs.size());
  for (const LogSummary& log : logs)
    names.push_back(log.name);
  ONCELOG_TRY_ASSIGN(TopicCatalog catalog,
                     read_topic_catalog(files, options.data_dir, options.metadata_dir, names));
  if (!catalog.strays.empty()) {
    return make_error(ErrorCode::kBusy,
                      "a deleted topic's directory appeared during startup; retry")
        .at(text("{}/{}", options.data_dir, to_string(catalog.strays.front().name)));
  }
  for (const CatalogNote& note : catalog.notes)
    log_event(Level::kWarn, note.event, note.about, note.message);
  plan.current = {std::move(catalog.topics), std::move(catalog.creating), catalog.metadata_end,
                  std::move(catalog.deleted)};
  Result<std::string> cleaned = read_text(files, options.data_dir + "/cleaner-offset-checkpoint");
  if (!cleaned.ok() && cleaned.error().code == ErrorCode::kNotFound) cleaned = std::string();
  ONCELOG_TRY(cleaned.status());

  std::map<std::string, PartitionNumbers> present;
  for (const LogSummary& log : logs)
    present[log.name.topic].insert(log.name.partition);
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
    keep_until_configured(name, entry, options.defaults, *cleaned);
    ONCELOG_TRY(plan_missing(options, name, present[name], plan));
  }
  std::erase_if(plan.current.topics,
                [](const auto& topic) { return topic.second.partitions == 0; });
  return plan;
}

}  // namespace oncelog::tools::broker
