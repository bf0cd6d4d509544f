// Each ambiguity is a refusal that names the option which resolves it.
#include "tools/cli/remote/restore_plan.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "tools/cli/remote/bucket.h"
#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/text.h"

namespace oncelog::tools::remote {
namespace {

using TopicLogs = std::vector<const RemoteLog*>;

constexpr std::int64_t kInheritedLimit = -2;

Error restore_refusal(std::string message) {
  return make_error(ErrorCode::kPolicyViolation, std::move(message));
}

std::string joined(const std::set<std::string>& words) {
  std::string out;
  for (const std::string& word : words)
    out += text("{}{}", out.empty() ? "" : ", ", word);
  return out;
}

/// `Store::open_log` gives each partition an id of its own, so several ids can be chosen.
Status choose_logs(const TopicLogs& candidates, const RestoreChoices& choices,
                   PlannedTopic& topic) {
  std::set<std::string> ids;
  for (const RemoteLog* const log : candidates)
    ids.insert(log->id.topic_id);
  for (const RemoteLog* const log : candidates) {
    if (ids.size() > 1 && std::ranges::count(choices.topic_ids, log->id.topic_id) == 0) continue;
    // Starting such a partition empty would let its leader delete the objects as unlisted.
    if (!log->manifest.ok()) {
      Error error = manifest_error(*log);
      error.message +=
          text("; copy a replica's oncelog.manifest into the bucket, or use --skip-topic {}",
               topic.name);
      return error;
    }
    if (!topic.logs.emplace(log->id.name.partition, log).second)
      return restore_refusal(text("--topic-id selects two logs of {}", to_string(log->id.name)));
  }
  if (!topic.logs.empty()) return {};
  return restore_refusal(
      text("topic {} has several topic ids ({}); compare them with `oncelog remote list`, and "
           "choose with --topic-id",
           topic.name, joined(ids)));
}

Result<std::int32_t> count_partitions(const PlannedTopic& topic, const RestoreChoices& choices) {
  const std::int32_t last = topic.logs.rbegin()->first;
  if (const auto given = choices.partition_counts.find(topic.name);
      given != choices.partition_counts.end()) {
    if (given->second > last) return given->second;
    return restore_refusal(text("--partitions {0}={1} is too low: the bucket has {0}-{2}",
                                topic.name, given->second, last));
  }
  std::int32_t count = 0;
  while (topic.logs.contains(count))
    ++count;
  if (count > last) return count;
  return restore_refusal(
      text("the bucket has {0}-{1} but not {0}-{2}; start the missing partitions empty with "
           "--partitions {0}=COUNT, or use --skip-topic {0}",
           topic.name, last, count));
}

/// The names of the settings in which the manifests differ, because some were written before a
/// change.
std::set<std::string> differing_settings(const PlannedTopic& topic) {
  std::map<std::pair<std::string, std::string>, std::size_t> uses;
  for (const auto& partition : topic.logs) {
    for (const auto& setting : partition.second->manifest->settings)
      ++uses[setting];
  }
  std::set<std::string> names;
  for (const auto& [setting, count] : uses) {
    if (count < topic.logs.size()) names.insert(setting.first);
  }
  return names;
}

bool is_topic_setting(const std::string& name) {
  return name.starts_with("remote.") || name.starts_with("local.retention.") ||
         std::ranges::count(kBrokerSynonyms, std::string_view(name), &BrokerSynonym::topic_name) >
             0;
}

/// A manifest does not distinguish a topic's overrides from its broker's defaults, so every value
/// becomes an override. `stored_config` omits a local limit that follows the total one.
TopicConfig topic_overrides(const LogOptions& options) {
  TopicConfig config{{"local.retention.ms", std::to_string(options.local_retention_ms)},
                     {"local.retention.bytes", std::to_string(options.local_retention_bytes)}};
  for (const auto& [name, value] : stored_config(options)) {
    if (is_topic_setting(name)) config[name] = value;
  }
  if (options.compression && options.compression_level != 0) {
    const std::string level = text("compression.{}.level", to_string(*options.compression));
    if (is_topic_setting(level)) config[level] = std::to_string(options.compression_level);
  }
  return config;
}

Status choose_settings(const RestoreChoices& choices, PlannedTopic& topic,
                       std::vector<std::string>& notes) {
  const RemoteLog* latest = topic.logs.begin()->second;
  for (const auto& partition : topic.logs) {
    const RemoteLog* const log = partition.second;
    ONCELOG_TRY(writer_options(*log->manifest).status());
    if (last_upload_ms(*log->manifest) > last_upload_ms(*latest->manifest)) latest = log;
  }
  ONCELOG_TRY_ASSIGN(topic.options, writer_options(*latest->manifest));
  const std::set<std::string> differing = differing_settings(topic);
  if (!differing.empty()) {
    notes.push_back(text("the manifests of {} differ in {}; using those of {}, which uploaded last",
                         topic.name, joined(differing), to_string(latest->id.name)));
  }
  const bool is_disputed =
      differing.contains("retention.ms") || differing.contains("retention.bytes");
  topic.entry.config = topic_overrides(topic.options);
  if (choices.keeps_retention && !is_disputed) return {};
  for (const char* const name : {"retention.ms", "retention.bytes"}) {
    const std::string& value = topic.entry.config.at(name);
    if (value != "-1" || is_disputed) topic.suspended_retention[name] = value;
  }
  topic.entry.config = topic_overrides(without_total_retention(topic.options));
  return {};
}

Result<PlannedTopic> plan_topic(const TopicLogs& candidates, const RestoreChoices& choices,
                                std::vector<std::string>& notes) {
  PlannedTopic topic;
  topic.name = candidates.front()->id.name.topic;
  ONCELOG_TRY(choose_logs(candidates, choices, topic));
  ONCELOG_TRY_ASSIGN(topic.entry.partitions, count_partitions(topic, choices));
  topic.entry.id = parse_topic_id(topic.logs.begin()->second->id.topic_id).value_or(kNoTopicId);
  ONCELOG_TRY(choose_settings(choices, topic, notes));
  if (const std::size_t others = candidates.size() - topic.logs.size(); others > 0) {
    notes.push_back(text("{} of {} with another topic id: not restored, and left in the bucket",
                         count_text(others, "log"), topic.name));
  }
  return topic;
}

/// Turning tiered storage off leaves an empty manifest.
bool was_turned_off(const RemoteLog* log) {
  return log->manifest.ok() && log->manifest->segments.empty() &&
         !log->manifest->settings.contains("remote.storage.enable");
}

/// A mistyped choice must not pass as one that was applied.
void check_choices(const std::map<std::string, TopicLogs>& topics, const RestoreChoices& choices,
                   std::vector<Error>& refusals) {
  std::set<std::string> ids;
  for (const auto& topic : topics) {
    for (const RemoteLog* const log : topic.second)
      ids.insert(log->id.topic_id);
  }
  const auto require = [&](bool is_known, const char* option, const std::string& value) {
    if (!is_known)
      refusals.push_back(restore_refusal(text("{} {}: not in the bucket", option, value)));
  };
  for (const std::string& id : choices.topic_ids)
    require(ids.contains(id), "--topic-id", id);
  for (const std::string& name : choices.skipped_topics)
    require(topics.contains(name), "--skip-topic", name);
  for (const auto& count : choices.partition_counts)
    require(topics.contains(count.first), "--partitions", count.first);
}

}  // namespace

RestorePlan plan_restore(const std::vector<RemoteLog>& logs, const RestoreChoices& choices) {
  std::map<std::string, TopicLogs> topics;
  for (const RemoteLog& log : logs)
    topics[log.id.name.topic].push_back(&log);
  RestorePlan plan;
  check_choices(topics, choices, plan.refusals);
  for (const auto& [name, candidates] : topics) {
    if (std::ranges::count(choices.skipped_topics, name) > 0) {
      plan.notes.push_back(text("topic {} is not restored, and is left in the bucket", name));
    } else if (std::ranges::all_of(candidates, was_turned_off)) {
      plan.notes.push_back(text("topic {} is lost, because its tiered storage was off", name));
    } else if (Result<PlannedTopic> topic = plan_topic(candidates, choices, plan.notes);
               topic.ok()) {
      plan.topics.push_back(std::move(topic).value());
    } else {
      plan.refusals.push_back(topic.error());
    }
  }
  return plan;
}

Result<LogOptions> writer_options(const RemoteManifest& manifest) {
  LogOptions options;
  if (Status applied = apply_config(options, manifest.settings); !applied.ok())
    return std::move(applied).error().at(prefix_of(manifest.log) + "/manifest");
  options.remote_storage_enable = true;
  return options;
}

LogOptions without_total_retention(LogOptions options) {
  const auto suspend = [](std::int64_t& total, std::int64_t& local) {
    if (local == kInheritedLimit && total >= 0) local = total;
    total = -1;
  };
  suspend(options.retention_ms, options.local_retention_ms);
  suspend(options.retention_bytes, options.local_retention_bytes);
  return options;
}

}  // namespace oncelog::tools::remote
