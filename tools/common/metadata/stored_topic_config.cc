// Collects the copies that no other one supersedes, and merges them if they differ.
#include "tools/common/metadata/stored_topic_config.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "oncelog/journal_view.h"
#include "oncelog/log_settings.h"

#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/metadata/topic_origin.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct PartitionSettings {
  std::vector<LogSettings> stored;
  bool has_unstored = false;  // a partition with records has none
  Status unreadable;
};

Result<PartitionSettings> read_partition_settings(FileSystem& files,
                                                  const std::vector<std::string>& directories,
                                                  const JournaledLogs& journaled) {
  const std::shared_ptr<FileSystem> cached = with_journal_cache(files);
  PartitionSettings found;
  for (const std::string& path : directories) {
    const Result<std::optional<LogSettings>> read = read_log_settings(files, path);
    if (!read.ok()) {
      if (read.error().code == ErrorCode::kUnsupportedFormat) return read.error();
      found.unreadable = read.status();
    } else if (*read) {
      found.stored.push_back(**read);
    } else if (!found.has_unstored) {
      const Result<bool> is_written = was_ever_written(*cached, path, journaled);
      found.has_unstored = !is_written.ok() || *is_written;
    }
  }
  return found;
}

void replace_with_kept(SettingsOrigin& origin, const std::string& name, const std::string& value) {
  origin.named.erase(name);
  origin.kept[name] = value;
}

/// The topic's settings as the log of an earlier release has them. Its other values were defaults
/// or named, which matters only where they keep more than today's default, or than the seven days
/// that such a release had: a later start may set a retention.
SettingsOrigin as_in_old_log(SettingsOrigin topic, const LogSettings& log, LogOptions defaults) {
  if (defaults.retention_ms < 0) defaults.retention_ms = kKafkaRetentionMs;
  const TopicConfig overrides = overrides_of(topic);
  const TopicConfig values = stored_config(log.options);
  const TopicConfig by_default = stored_config(defaults);
  for (const std::string name : kRemovalSettings) {
    const std::string& value = values.at(name);
    if (overrides.contains(name)) {
      const std::string& own = overrides.at(name);
      if (keeping_both(name, own, value) != own || keeping_both(name, value, own) != value) {
        topic.kept.erase(name);
        topic.named[name] = value;
      }
    } else if (log.origin.named.contains(name) &&
               keeping_both(name, by_default.at(name), value) != by_default.at(name)) {
      topic.kept[name] = value;
    }
  }
  if (log.options.remote_storage_enable && !library_options_of(overrides).remote_storage_enable)
    topic.named["remote.storage.enable"] = "true";
  return topic;
}

/// The broker whose defaults the log followed is unknown, so they stay as they were. Seven days do
/// not, because a cluster and earlier releases have them without anyone's choice.
SettingsOrigin with_former_defaults(const LogSettings& log) {
  SettingsOrigin origin = log.origin;
  TopicConfig unchosen = stored_config({.retention_ms = kKafkaRetentionMs});
  for (const auto& [name, value] : stored_config(log.options)) {
    const bool is_of_topic =
        name.starts_with("remote.") || name.starts_with("local.") ||
        std::ranges::count(kBrokerSynonyms, std::string_view(name), &BrokerSynonym::topic_name) > 0;
    if (is_of_topic && value != unchosen[name] && !origin.named.contains(name))
      origin.kept[name] = value;
  }
  return origin;
}

/// The entry, unless a log has a later revision of the whole topic.
SettingsOrigin latest_of_topic(const TopicEntry& entry, const std::vector<LogSettings>& logs) {
  SettingsOrigin latest = origin_of(entry);
  for (const LogSettings& log : logs) {
    const SettingsHistory& history = log.origin.history;
    if (history.empty() || history.back().writer != kTopicWriter) continue;
    if (compare_revisions(history, latest.history) == SettingsOrder::kLater) latest = log.origin;
    if (!latest.history.empty() || overrides_of(log.origin) != overrides_of(latest)) continue;
    // An earlier release has rewritten the entry without its origin. Someone may have named the
    // unlimited retention since, so it does not become a kept override again.
    latest.defaults = log.origin.defaults;
    if (latest.defaults == SettingsDefaults::kBroker) latest = log.origin;
  }
  return latest;
}

/// Without the history, and without the overrides that `fit_kept_settings` derives.
SettingsOrigin comparable(SettingsOrigin origin) {
  origin.history.clear();
  if (origin.defaults == SettingsDefaults::kLibrary) origin.kept.clear();
  return origin;
}

/// The distinct copies that may be current. That of the topic is first if it is among them.
std::vector<SettingsOrigin> current_copies(const SettingsOrigin& topic, bool is_listed,
                                           const PartitionSettings& logs,
                                           const LogOptions& defaults) {
  std::vector<SettingsOrigin> copies;
  const auto add = [&](const SettingsOrigin& origin) {
    const SettingsOrigin copy = comparable(origin);
    if (std::ranges::count(copies, copy) == 0)
      copies.insert(&origin == &topic ? copies.begin() : copies.end(), copy);
  };
  for (const LogSettings& log : logs.stored) {
    const SettingsOrder order = compare_revisions(log.origin.history, topic.history);
    if (!is_listed) {
      add(with_former_defaults(log));
      continue;
    }
    if (order == SettingsOrder::kEarlier || order == SettingsOrder::kUnknown) add(topic);
    if (order == SettingsOrder::kEarlier) continue;
    if (log.origin.history.empty() && topic.defaults == SettingsDefaults::kBroker) {
      add(as_in_old_log(topic, log, defaults));
    } else if (!topic.history.empty() || log.origin.defaults != topic.defaults ||
               overrides_of(log.origin) != overrides_of(topic)) {
      add(log.origin);
    }
  }
  if (is_listed && (logs.has_unstored || !logs.unreadable.ok())) add(topic);
  if (!logs.unreadable.ok() || (!is_listed && logs.has_unstored && !copies.empty())) {
    SettingsOrigin unknown = topic;
    unknown.defaults = SettingsDefaults::kBroker;
    replace_with_kept(unknown, "retention.bytes", "-1");
    replace_with_kept(unknown, "retention.ms", "-1");
    add(unknown);
  }
  return copies;
}

std::set<std::string> differing_names(const std::vector<SettingsOrigin>& copies) {
  std::set<std::string> names;
  const auto add = [&names](const TopicConfig& left, const TopicConfig& right) {
    for (const auto& [name, value] : left) {
      if (!right.contains(name) || right.at(name) != value) names.insert(name);
    }
  };
  const TopicConfig first = overrides_of(copies.at(0));
  for (const SettingsOrigin& copy : copies) {
    add(first, overrides_of(copy));
    add(overrides_of(copy), first);
    if (copy.defaults != copies.at(0).defaults && !first.contains("retention.ms"))
      names.insert("retention.ms");
  }
  return names;
}

/// A setting that removes no record and on which the copies differ gets its value in `topic`.
SettingsOrigin merge_copies(const std::vector<SettingsOrigin>& copies, const SettingsOrigin& topic,
                            const LogOptions& defaults, CatalogNote& note) {
  const std::set<std::string> differing = differing_names(copies);
  const bool affects_records = std::ranges::any_of(
      kRemovalSettings, [&](const char* name) { return differing.contains(name); });
  SettingsOrigin merged = affects_records ? keeping_all(copies, defaults) : copies.at(0);
  // The copies that follow the library's defaults name all that the others keep.
  for (const SettingsOrigin& copy : copies) {
    if (!affects_records && copy.defaults == SettingsDefaults::kLibrary) merged = copy;
  }
  std::string names;
  for (const std::string& name : differing) {
    names += text("{}{}", names.empty() ? "" : ", ", name);
    if (std::ranges::count(kRemovalSettings, name) > 0) continue;
    merged.named.erase(name);
    merged.kept.erase(name);
    if (topic.named.contains(name)) merged.named[name] = topic.named.at(name);
  }
  // Without this permission, a tiered log keeps its objects whatever its topic says.
  if (differing.contains("remote.storage.enable")) {
    merged.named.erase("remote.log.delete.on.disable");
    merged.kept.erase("remote.log.delete.on.disable");
  }
  std::string kept;
  for (const auto& [name, value] : overrides_of(merged)) {
    if (affects_records && std::ranges::count(kRemovalSettings, name) > 0)
      kept += text("{}{}={}", kept.empty() ? "; keeping " : ", ", name, value);
  }
  note.event = affects_records ? "settings_kept" : "settings_ignored";
  if (!names.empty()) {
    note.message = text(
        "the copies of the topic's settings differ in {}, and none is known to replace the "
        "others{}; to settle that, set or delete these overrides with kafka-configs.sh, or name "
        "them for all partitions in your program",
        names, kept);
  }
  return merged;
}

}  // namespace

Status reconcile_settings(FileSystem& files, TopicCatalog& catalog, const std::string& topic,
                          const LogOptions& defaults) {
  const std::vector<std::string> directories = std::exchange(catalog.unread_settings[topic], {});
  if (directories.empty()) return {};
  TopicEntry& entry = catalog.topics.at(topic);
  const bool is_listed = !catalog.unlisted.contains(topic);
  ONCELOG_TRY_ASSIGN(const PartitionSettings logs,
                     read_partition_settings(files, directories, catalog.journaled));
  if (!logs.unreadable.ok())
    catalog.notes.push_back({"settings_ignored", topic, to_string(logs.unreadable.error())});
  const SettingsOrigin latest = is_listed ? latest_of_topic(entry, logs.stored) : origin_of(entry);
  set_origin(entry, latest);
  const std::vector<SettingsOrigin> copies = current_copies(latest, is_listed, logs, defaults);
  if (copies.empty()) return {};
  CatalogNote note{{}, topic, {}};
  SettingsOrigin merged = merge_copies(copies, latest, defaults, note);
  if (!note.message.empty()) catalog.notes.push_back(std::move(note));
  if (merged == comparable(latest)) return {};
  // A change of the online partitions does not replace the settings of one that is offline.
  if (std::ssize(directories) == entry.partitions) merged.history = latest.history;
  set_origin(entry, merged);
  if (!is_listed || entry.defaults == SettingsDefaults::kLibrary) complete_cleanup(entry);
  std::string seed;
  for (const LogSettings& log : logs.stored)
    seed += encode_revisions(log.origin.history);
  revise(entry, seed);
  return {};
}

LogOptions library_options_of(const TopicConfig& config) {
  LogOptions options;
  for (const auto& [name, value] : config)
    static_cast<void>(apply_config(options, {{name, value}}));  // Kafka has more settings
  return options;
}

}  // namespace oncelog::tools
