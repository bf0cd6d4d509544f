// Naming settings, and comparing the records that they keep.
//
// A program and `serve` can take turns on one store. Each has its own defaults, and the broker also
// has its own copy of a topic's settings. A stored value alone therefore cannot show whether
// someone chose it, or which of two copies is newer. So the file also records an origin: the
// settings that were set explicitly ("named"), whose defaults fill in the others, and a history of
// revisions.
//
// A change of the origin adds a revision, and two copies are ordered by whether one's history
// contains the other's last revision. Comparing file times or counters would be simpler, but two
// copies can each make one change, and a restored backup has any time. For a retention:
//
//   the log's history  the broker's copy  what happened                  which value applies
//   a, b               a                  the program changed it later   the program's
//   a                  a, c               the broker changed it later    the broker's
//   a, b               a, c               both changed it, in any order  the one that keeps more
//
// This file computes the revisions (`settings_after`). The broker compares them when it starts, in
// `reconcile_settings` (tools/common/metadata/stored_topic_config.cc), and merges the copies of the
// last row with `keeping_all`. A wrong guess there would delete records, whereas a retention that
// is too long can be corrected.
//
// `origin.kept` has the protective overrides: values that replace a default so that records are
// not deleted. Setting a value explicitly removes its protective override.
#include "txn/log/settings/settings_rules.h"

#include <algorithm>
#include <array>
#include <utility>

#include "txn/log/settings/settings_history.h"
#include "txn/log/settings/user_data.h"

namespace oncelog {
namespace {

using SettingValues = std::map<std::string, std::string>;

constexpr std::string_view kLibraryWriter = "library";
constexpr std::size_t kNamedValueBytesMax = 256;
constexpr std::array kRecordLimits{&LogOptions::retention_ms, &LogOptions::retention_bytes,
                                   &LogOptions::min_compaction_lag_ms,
                                   &LogOptions::delete_retention_ms};

/// The settings that have an origin, with the defaults that `stored_config` omits.
SettingValues all_setting_values(const LogOptions& options) {
  SettingValues values = stored_config(options);
  values.erase(kUserDataSetting);
  values.emplace("local.retention.ms", std::to_string(options.local_retention_ms));
  values.emplace("local.retention.bytes", std::to_string(options.local_retention_bytes));
  for (const char* const name :
       {"remote.storage.enable", "remote.log.copy.disable", "remote.log.delete.on.disable"})
    values.emplace(name, "false");
  return values;
}

/// Never destroyed, because a store's threads may run while the process exits.
const SettingValues& default_setting_values() {
  static const auto* const defaults = new SettingValues(all_setting_values({}));
  return *defaults;
}

void name_given_settings(const SettingValues& config, LogSettings& next) {
  if (config.empty()) return;
  for (const auto& [name, value] : all_setting_values(next.options)) {
    if (!config.contains(name)) continue;
    next.origin.named[name] = value;
    next.origin.kept.erase(name);
  }
}

/// The caller has passed a whole `LogOptions`, so only a changed value counts as set explicitly.
/// Otherwise passing `Log::options` back would turn a broker's defaults into the topic's own
/// values.
void name_changed_settings(const LogOptions& before, SettingsUser user, LogSettings& next) {
  const SettingValues previous = all_setting_values(before);
  const SettingValues values = all_setting_values(next.options);
  SettingsOrigin& origin = next.origin;
  const auto is_default = [&values](const std::string& name) {
    return values.at(name) == default_setting_values().at(name);
  };
  // A program may pass an unlimited retention for a broker's topic. That is the library's default,
  // so it is not named, but the broker's default must not replace it. The log therefore switches to
  // the library's defaults, and the other values count as set explicitly.
  const bool leaves_broker = user == SettingsUser::kLibrary &&
                             origin.defaults == SettingsDefaults::kBroker &&
                             is_default("retention.ms") && !origin.named.contains("retention.ms");
  if (leaves_broker) origin.defaults = SettingsDefaults::kLibrary;
  for (const auto& [name, value] : values) {
    if (value == previous.at(name) && (!leaves_broker || is_default(name))) continue;
    origin.kept.erase(name);
    origin.named[name] = value;
    if (is_default(name) && origin.defaults == SettingsDefaults::kLibrary) origin.named.erase(name);
  }
}

/// `options_in_force` suspends a compaction by its lags. A caller that passes those back has not
/// chosen them, or the compaction. Returns whether it has done so.
bool restore_suspended_lags(const LogSettings& current, SettingsUser user, LogOptions& given) {
  if (given.min_compaction_lag_ms != kUnlimited ||
      options_in_force(current, user).min_compaction_lag_ms != kUnlimited)
    return false;
  given.min_compaction_lag_ms = current.options.min_compaction_lag_ms;
  given.max_compaction_lag_ms = current.options.max_compaction_lag_ms;
  return given.cleanup_compact && !current.origin.named.contains("cleanup.policy");
}

/// A broker's default is not in force for the library, so a caller that passes the same value has
/// chosen it.
void name_limits_not_in_force(LogSettings& next) {
  const LogOptions& given = next.options;
  const LogOptions in_force = options_in_force(next, SettingsUser::kLibrary);
  const auto name = [&](const char* setting) {
    next.origin.named[setting] = stored_config(given).at(setting);
    next.origin.kept.erase(setting);
  };
  if (given.retention_ms != in_force.retention_ms) name("retention.ms");
  if (given.retention_bytes != in_force.retention_bytes) name("retention.bytes");
  if (given.min_compaction_lag_ms != in_force.min_compaction_lag_ms) name("cleanup.policy");
}

}  // namespace

bool is_stored_setting(const std::string& name) {
  return default_setting_values().contains(name);
}

LogOptions keeping_records_of(LogOptions options, const LogOptions& other) {
  const auto raise = [](std::int64_t& limit, std::int64_t to) {
    if (limit >= 0 && (to < 0 || to > limit)) limit = to;
  };
  if (options.cleanup_delete) {
    raise(options.retention_ms, other.cleanup_delete ? other.retention_ms : -1);
    raise(options.retention_bytes, other.cleanup_delete ? other.retention_bytes : -1);
  }
  if (options.cleanup_compact) {
    raise(options.min_compaction_lag_ms,
          other.cleanup_compact ? other.min_compaction_lag_ms : kUnlimited);
    raise(options.max_compaction_lag_ms, options.min_compaction_lag_ms);
    if (other.cleanup_compact) raise(options.delete_retention_ms, other.delete_retention_ms);
  }
  return options;
}

bool keeps_more_records(const LogOptions& first, const LogOptions& second) {
  const LogOptions raised = keeping_records_of(second, first);
  return std::ranges::any_of(kRecordLimits,
                             [&](const auto limit) { return raised.*limit != second.*limit; });
}

SettingsChange settings_replaced_by(const LogOptions& options,
                                    std::optional<SettingsOrigin> origin) {
  return {.compute = [options](const LogOptions&) { return options; }, .origin = std::move(origin)};
}

Status check_origin(const SettingsOrigin& origin) {
  for (const SettingValues* const values : {&origin.named, &origin.kept}) {
    for (const auto& [name, value] : *values) {
      if (!is_stored_setting(name))
        return make_error(ErrorCode::kInvalidArgument, "not a stored setting of a topic: " + name);
      if (value.size() <= kNamedValueBytesMax && !value.contains('\n')) continue;
      return make_error(ErrorCode::kInvalidArgument,
                        "the value of " + name + " is not one line of at most " +
                            std::to_string(kNamedValueBytesMax) + " bytes");
    }
  }
  const Status decoded = decode_revisions(encode_revisions(origin.history)).status();
  if (decoded.ok()) return {};
  return make_error(ErrorCode::kInvalidArgument, decoded.error().message)
      .with_cause_of(decoded.error());
}

Result<LogSettings> settings_after(const LogSettings& current, const SettingsChange& change,
                                   SettingsUser user, TimestampMs now_ms) {
  ONCELOG_TRY_ASSIGN(const LogOptions options, change.compute(current.options));
  ONCELOG_TRY(validate(options));
  const SettingsHistory& history = current.origin.history;
  LogSettings next{options, change.origin.value_or(current.origin)};
  if (!change.config && options.user_data.empty())
    next.options.user_data = current.options.user_data;
  std::string_view writer = kLibraryWriter;
  bool is_news = false;  // adds a revision even if nothing changes
  if (change.origin) {
    ONCELOG_TRY(check_origin(next.origin));
    next.origin.history = joined_revisions(history, change.origin->history);
    if (!change.origin->history.empty()) return next;
    if (next.origin.defaults == SettingsDefaults::kBroker) writer = "controller";
    is_news = history.empty();
  } else if (change.config) {
    name_given_settings(*change.config, next);
    // A broker wrote the last revision, and may have changed its own copy since. Without a new
    // revision, that copy would count as later than this call, and replace its value.
    const bool is_of_topic = change.config->size() > change.config->count(kUserDataSetting);
    is_news = is_of_topic && !history.empty() && history.back().writer != writer;
  } else {
    const bool stays_suspended = restore_suspended_lags(current, user, next.options);
    name_changed_settings(current.options, user, next);
    if (user == SettingsUser::kLibrary) name_limits_not_in_force(next);
    if (stays_suspended) next.origin.named.erase("cleanup.policy");
  }
  if (!is_news && next.origin == current.origin) return next;
  std::string seed = std::to_string(now_ms);
  for (const auto& [name, value] : next.origin.named)
    seed.append(name).append(value);
  next.origin.history = next_revision(history, writer, seed);
  return next;
}

bool must_be_stored(const LogOptions& next, const LogOptions& before) {
  return keeps_more_records(next, before) || next.user_data != before.user_data;
}

bool are_same_settings(const LogSettings& one, const LogSettings& other) {
  return one.origin == other.origin && stored_config(one.options) == stored_config(other.options);
}

LogSettings as_seen_by_library(LogSettings stored) {
  if (stored.origin.defaults != SettingsDefaults::kLibrary) return stored;
  stored.origin.kept.clear();
  if (!stored.origin.named.contains("retention.ms"))
    stored.options.retention_ms = LogOptions().retention_ms;
  return stored;
}

LogOptions options_in_force(const LogSettings& settings, SettingsUser user) {
  LogOptions options = settings.options;
  options.user_data.clear();
  if (user == SettingsUser::kBroker) return options;
  if (!settings.origin.named.contains("retention.ms")) options.retention_ms = -1;
  if (!settings.origin.named.contains("retention.bytes")) options.retention_bytes = -1;
  if (options.cleanup_compact && !settings.origin.named.contains("cleanup.policy"))
    options.min_compaction_lag_ms = options.max_compaction_lag_ms = kUnlimited;
  return options;
}

LogOptions stored_options_of(const LogSettings& settings) {
  LogOptions options = options_in_force(settings, SettingsUser::kLibrary);
  options.user_data = settings.options.user_data;
  return options;
}

RollRules roll_rules(const LogOptions& options, SettingsUser user) {
  constexpr std::int64_t kHourMs = 3'600'000;
  std::int64_t roll_ms = options.segment_ms;
  if (options.cleanup_compact) roll_ms = std::min(roll_ms, options.max_compaction_lag_ms);
  if (user == SettingsUser::kLibrary && options.cleanup_delete && options.retention_ms >= 0)
    roll_ms = std::min(roll_ms, std::max(options.retention_ms, kHourMs));
  return {options.segment_bytes, roll_ms, std::min(options.segment_jitter_ms, roll_ms)};
}

}  // namespace oncelog
