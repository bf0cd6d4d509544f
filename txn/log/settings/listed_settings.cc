// Compares each listed value with the one that was last listed, and then with the stored one.
#include "txn/log/settings/listed_settings.h"

#include <array>
#include <cstdint>

namespace oncelog {
namespace {

/// A setting that decides which records are kept. A higher limit keeps more.
struct CleanupSetting {
  const char* name;
  std::int64_t LogOptions::*limit;  // null for cleanup.policy
};
constexpr std::array kCleanupSettings{
    CleanupSetting{"cleanup.policy", nullptr},
    CleanupSetting{"delete.retention.ms", &LogOptions::delete_retention_ms},
    CleanupSetting{"max.compaction.lag.ms", &LogOptions::max_compaction_lag_ms},
    CleanupSetting{"min.compaction.lag.ms", &LogOptions::min_compaction_lag_ms},
    CleanupSetting{"retention.bytes", &LogOptions::retention_bytes},
    CleanupSetting{"retention.ms", &LogOptions::retention_ms}};

/// Whether this setting of `one` keeps a record that the same setting of `other` removes.
bool setting_keeps_more(const CleanupSetting& setting, const LogOptions& one,
                        const LogOptions& other) {
  if (setting.limit == nullptr) {
    return (other.cleanup_delete && !one.cleanup_delete) ||
           (other.cleanup_compact && !one.cleanup_compact);
  }
  const std::int64_t limit = one.*setting.limit;
  return other.*setting.limit >= 0 && (limit < 0 || limit > other.*setting.limit);
}

/// The listed value is not known to be a change, so it must not remove more records.
void keep_more_records(const CleanupSetting& setting, const LogSettings& stored,
                       const LogOptions& listed, bool was_listed, Listing& listing) {
  const std::string name = setting.name;
  const std::string stored_value = stored_config(stored.options).at(name);
  const std::string& value = listing.listed.at(name);
  if (stored_value == value) return;
  const bool is_named = stored.origin.named.contains(name);
  const bool is_library_default = !is_named && stored.origin.defaults == SettingsDefaults::kLibrary;
  // A default that has replaced a listed value was someone's choice, by `Log::set_options`.
  const bool is_chosen = was_listed || is_named;
  if (is_library_default && !is_chosen) return;
  // Each of "delete" and "compact" keeps records that the other removes. A default then yields.
  if (setting_keeps_more(setting, stored.options, listed) &&
      (is_chosen || !setting_keeps_more(setting, listed, stored.options))) {
    listing.config.erase(name);
    listing.warnings.push_back({"the listed " + name + '=' + value +
                                    " does not replace the stored " + stored_value +
                                    ", which keeps more records",
                                name + '=' + value});
  } else if (is_chosen) {
    listing.warnings.push_back({"the listed " + name + '=' + value + " replaces the stored " +
                                stored_value + ", which keeps fewer records"});
  }
}

}  // namespace

std::string shell_word(const std::string& text) {
  std::string word = "'";
  for (const char c : text)
    word += c == '\'' ? R"('\'')" : std::string(1, c);
  return word + '\'';
}

/// Without --force, the command refuses a compacted topic, and one that a broker has served.
std::string configuration_advice(const std::string& directory,
                                 const std::vector<std::string>& settings) {
  std::string command = "oncelog produce " + shell_word(directory);
  for (const std::string& setting : settings)
    command += " --config " + setting;
  return "use Log::configure, or stop the program and run `" + command + " --force </dev/null`";
}

std::string ListingWarning::with_remedy(const std::string& directory) const {
  if (unapplied.empty()) return text;
  return text + "; to apply it, " + configuration_advice(directory, {unapplied}) +
         ", and the same for each other partition";
}

ListedValues first_listing() {
  ListedValues listed;
  for (const CleanupSetting& setting : kCleanupSettings)
    listed[setting.name];
  return listed;
}

Result<Listing> resolve_listing(const std::map<std::string, std::string>& config,
                                const LogSettings* stored, const ListedValues& last) {
  LogOptions listed;
  ONCELOG_TRY(apply_config(listed, config));
  const SettingsOrigin origin = stored != nullptr ? stored->origin : SettingsOrigin();
  Listing listing{config, last, {}};
  for (const CleanupSetting& setting : kCleanupSettings) {
    const auto before = last.find(setting.name);
    if (!config.contains(setting.name)) {
      // The record is kept, and a named value may be from another program's list. Otherwise a
      // program that lists no setting would make that list look changed.
      if (!origin.named.contains(setting.name)) listing.listed.emplace(setting.name, "");
      continue;
    }
    const std::string& value = listing.listed[setting.name] =
        stored_config(listed).at(setting.name);
    if (stored != nullptr && (before == last.end() || before->second == value))
      keep_more_records(setting, *stored, listed, before != last.end(), listing);
  }
  return listing;
}

}  // namespace oncelog
