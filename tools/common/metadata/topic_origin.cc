// Compares the values of settings as text. One that is invalid keeps all records.
#include "tools/common/metadata/topic_origin.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

namespace oncelog::tools {
namespace {

/// Kafka ignores the blanks in these values, and a log stores one short line.
std::string as_stored_value(std::string value) {
  constexpr std::size_t kBytesMax = 256;
  std::erase_if(value, [](char one) { return static_cast<unsigned char>(one) <= ' '; });
  return value.size() <= kBytesMax ? value : "invalid";
}

std::int64_t limit_in(std::string_view value) {
  if (value.starts_with('+')) value.remove_prefix(1);
  std::int64_t limit = -1;
  const char* const end = value.data() + value.size();
  return std::from_chars(value.data(), end, limit).ptr == end && limit >= 0 ? limit : kUnlimited;
}

/// The defaults of a topic that follows the library's, whatever those of its broker are.
TopicConfig served_library_defaults() {
  return stored_config({});
}

/// The result stays named only if no copy follows a default that could keep more.
void merge_removal_setting(const std::string& name, const std::vector<SettingsOrigin>& copies,
                           const std::string& by_default, SettingsOrigin& merged) {
  const std::string of_library = served_library_defaults().at(name);
  std::optional<std::string> best;
  std::vector<std::string> named;
  bool is_set = false;
  for (const SettingsOrigin& copy : copies) {
    TopicConfig values = overrides_of(copy);
    if (copy.defaults == SettingsDefaults::kLibrary) values.emplace(name, of_library);
    is_set = is_set || values.contains(name);
    if (copy.named.contains(name)) named.push_back(copy.named.at(name));
    const std::string& value = values.emplace(name, by_default).first->second;
    best = keeping_both(name, best.value_or(value), value);
  }
  merged.named.erase(name);
  merged.kept.erase(name);
  if (!is_set || !best || (named.empty() && *best == "0")) return;  // no default keeps less
  const bool is_named =
      std::ranges::count(named, *best) > 0 && (named.size() == copies.size() || *best == "-1");
  (is_named ? merged.named : merged.kept)[name] = *best;
}

}  // namespace

SettingsOrigin origin_of(const TopicEntry& entry) {
  SettingsOrigin origin{.defaults = entry.defaults, .history = entry.revisions};
  for (const auto& [name, value] : entry.config) {
    if (is_stored_setting(name))
      (entry.kept.contains(name) ? origin.kept : origin.named)[name] = as_stored_value(value);
  }
  return origin;
}

void set_origin(TopicEntry& entry, const SettingsOrigin& origin) {
  const TopicConfig values = overrides_of(origin);
  std::erase_if(entry.config, [&values](const auto& one) {
    return is_stored_setting(one.first) &&
           (!values.contains(one.first) || values.at(one.first) != as_stored_value(one.second));
  });
  entry.config.insert(values.begin(), values.end());
  entry.kept.clear();
  for (const auto& [name, value] : origin.kept)
    entry.kept.insert(name);
  entry.defaults = origin.defaults;
  entry.revisions = origin.history;
}

void revise(TopicEntry& entry, std::string_view seed) {
  std::string unique(seed);
  for (const auto& [name, value] : entry.config)
    unique.append(name).append(value);
  entry.revisions = next_revision(std::move(entry.revisions), kTopicWriter, unique);
}

TopicConfig overrides_of(const SettingsOrigin& origin) {
  TopicConfig values = origin.named;
  values.insert(origin.kept.begin(), origin.kept.end());
  return values;
}

std::string keeping_both(const std::string& name, const std::string& one,
                         const std::string& other) {
  if (name != "cleanup.policy") return limit_in(other) > limit_in(one) ? other : one;
  std::string common;
  bool is_narrower = false;
  for (const char* const word : {"compact", "delete"}) {
    if (!one.contains(word)) continue;
    if (!other.contains(word)) {
      is_narrower = true;
    } else {
      common = word;
    }
  }
  return is_narrower ? common : one;
}

SettingsOrigin keeping_all(const std::vector<SettingsOrigin>& copies, const LogOptions& defaults) {
  SettingsOrigin merged = copies.at(0);
  merged.defaults = SettingsDefaults::kBroker;  // so that the library obeys the kept values too
  const TopicConfig by_default = stored_config(defaults);
  for (const char* const name : kRemovalSettings)
    merge_removal_setting(name, copies, by_default.at(name), merged);
  if (!merged.kept.contains("cleanup.policy") || !merged.kept.at("cleanup.policy").empty())
    return merged;
  merged.kept["cleanup.policy"] = "delete";
  for (const char* const name : {"retention.bytes", "retention.ms"}) {
    merged.named.erase(name);
    merged.kept[name] = "-1";
  }
  return merged;
}

void keep_setting(TopicEntry& entry, const std::string& name, const std::string& value) {
  entry.config[name] = value;
  entry.kept.insert(name);
}

void complete_cleanup(TopicEntry& entry) {
  const auto has = [&entry](const char* name) { return entry.config.contains(name); };
  if (!has("cleanup.policy") && !has("retention.bytes") && !has("retention.ms")) return;
  if (!has("cleanup.policy")) keep_setting(entry, "cleanup.policy", "delete");
  if (!entry.config.at("cleanup.policy").contains("delete")) return;
  for (const char* const name : {"retention.bytes", "retention.ms"}) {
    if (!has(name)) keep_setting(entry, name, "-1");
  }
}

void fit_kept_settings(TopicEntry& entry, const LogOptions& defaults) {
  const bool is_of_library = entry.defaults == SettingsDefaults::kLibrary;
  if (!is_of_library && entry.kept.empty()) return;
  if (is_of_library) {
    for (const std::string& name : std::exchange(entry.kept, {}))
      entry.config.erase(name);
    complete_cleanup(entry);
  }
  const TopicConfig by_default = stored_config(defaults);
  const TopicConfig of_library = served_library_defaults();
  for (const std::string name : kRemovalSettings) {
    const std::string& value = by_default.at(name);
    if (entry.kept.contains(name) && name != "cleanup.policy")
      entry.config[name] = keeping_both(name, entry.config[name], value);
    if (!is_of_library || entry.config.contains(name)) continue;
    // The topic may come to follow the broker's defaults, and a later start may set a retention.
    if (name == "retention.ms" || keeping_both(name, value, of_library.at(name)) != value)
      keep_setting(entry, name, of_library.at(name));
  }
}

}  // namespace oncelog::tools
