// Validation is strict for new values. Stored ones are applied in favour of keeping records.
#include "tools/broker/topics/tiered_config.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>

#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kSameAsTotalRetention = -2;

Error refused_tiering(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

bool is_set_to_true(const TopicConfig& config, const std::string& name) {
  const auto found = config.find(name);
  return found != config.end() && canonical_value(ConfigType::kBoolean, found->second) == "true";
}

/// The value of an integer setting of the table, or its default.
std::int64_t integer_setting(const TopicConfig& config, const std::string& name) {
  const auto found = config.find(name);
  const std::string_view unset = find_topic_setting(name)->default_value.value_or("");
  return parse_integer(found == config.end() ? unset : found->second).value_or(-1);
}

bool exceeds_total(std::int64_t local, std::int64_t total) {
  return total >= 0 && (local == -1 || local > total);
}

}  // namespace

Status check_local_limit(const TopicConfig& config, const std::string& unit) {
  const std::int64_t total = integer_setting(config, "retention." + unit);
  const std::int64_t local = integer_setting(config, "local.retention." + unit);
  if (exceeds_total(local, total)) {
    return refused_tiering(text(
        "Invalid value {} for configuration local.retention.{}: Value must not be {}", local, unit,
        local == -1 ? text("-1 as retention.{} value is set as {}.", unit, total)
                    : text("more than retention.{} property value: {}", unit, total)));
  }
  const std::int64_t effective = local == kSameAsTotalRetention ? total : local;
  if (const std::int64_t lag = integer_setting(config, "remote.copy.lag." + unit);
      effective >= 0 && lag > effective) {
    return refused_tiering(
        text("Invalid value {0} for configuration remote.copy.lag.{1}: Value must not exceed "
             "local.retention.{1} (effective value: {2})",
             lag, unit, effective));
  }
  if (!is_set_to_true(config, "remote.log.copy.disable") || local == kSameAsTotalRetention ||
      local == total)
    return {};
  return refused_tiering(
      text("When `remote.log.copy.disable` is set to true, the `local.retention.{0}` and "
           "`retention.{0}` must be set to the identical value because there will be no more logs "
           "copied to the remote storage.",
           unit));
}

bool is_tiered(const TopicConfig& config) {
  return is_set_to_true(config, "remote.storage.enable");
}

bool ends_tiering(const TopicConfig& config) {
  return !is_tiered(config) && is_set_to_true(config, "remote.log.delete.on.disable");
}

Status check_tiered_config(const TopicConfig& config, const TopicConfig& previous,
                           const TopicConfig& defaults, bool has_bucket) {
  if (!is_tiered(config)) {
    if (!is_tiered(previous) || is_set_to_true(config, "remote.log.delete.on.disable")) return {};
    return refused_tiering(
        "It is invalid to disable remote storage without deleting remote data. If you want to keep "
        "the remote data and turn to read only, please set "
        "`remote.storage.enable=true,remote.log.copy.disable=true`. If you want to disable remote "
        "storage and delete all remote data, please set "
        "`remote.storage.enable=false,remote.log.delete.on.disable=true`.");
  }
  if (!has_bucket && !is_tiered(previous)) {
    return refused_tiering(
        "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with "
        "remote log storage.");
  }
  TopicConfig effective = config;
  effective.insert(defaults.begin(), defaults.end());
  if (std::ranges::count(split_list(effective["cleanup.policy"]), "compact") > 0)
    return refused_tiering(
        "Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy "
        "being an empty list.");
  ONCELOG_TRY(check_local_limit(effective, "bytes"));
  return check_local_limit(effective, "ms");
}

Status apply_tiered_config(LogOptions& options, const TopicConfig& config) {
  for (const auto& [name, value] : config) {
    const Setting* const setting = find_topic_setting(name);
    if (setting != nullptr && (name.starts_with("local.") || name.starts_with("remote.")))
      ONCELOG_TRY(check_value(*setting, value).status());
  }
  options.remote_storage_enable = is_tiered(config);
  options.remote_delete_on_disable = is_set_to_true(config, "remote.log.delete.on.disable");
  if (!options.remote_storage_enable) return {};
  options.remote_copy_disable = is_set_to_true(config, "remote.log.copy.disable");
  const auto local_limit = [&config](const std::string& name, std::int64_t total) {
    const std::int64_t local = integer_setting(config, name);
    return exceeds_total(local, total) ? kSameAsTotalRetention : local;
  };
  options.local_retention_ms = local_limit("local.retention.ms", options.retention_ms);
  options.local_retention_bytes = local_limit("local.retention.bytes", options.retention_bytes);
  return {};
}

void keep_all_records(LogOptions& options) {
  options.retention_ms = -1;
  options.retention_bytes = -1;
  // This stops compaction, but a compacted topic still requires keys.
  options.min_compaction_lag_ms = kUnlimited;
  options.max_compaction_lag_ms = kUnlimited;
  options.remote_delete_on_disable = false;
  if (!options.remote_storage_enable) return;
  options.cleanup_compact = false;
  options.cleanup_delete = true;
}

LogOptions hold_tiering(const LogOptions& current, LogOptions wanted) {
  if (!current.remote_storage_enable || wanted.remote_storage_enable ||
      !wanted.remote_delete_on_disable)
    return wanted;
  wanted.remote_storage_enable = true;
  if (wanted.cleanup_compact) keep_all_records(wanted);
  wanted.remote_copy_disable = wanted.remote_delete_on_disable = true;
  return wanted;
}

bool holds_tiering(const LogOptions& options) {
  return options.remote_storage_enable && options.remote_copy_disable &&
         options.remote_delete_on_disable;
}

LogOptions hold_tiering_at_open(Store& store, const TopicPartition& name, LogOptions wanted) {
  if (wanted.remote_storage_enable || !wanted.remote_delete_on_disable) return wanted;
  const Result<LogOptions> stored = store.stored_options(name);
  return stored.ok() ? hold_tiering(*stored, wanted) : wanted;
}

std::optional<LogOptions> tiering_fallback(const TopicPartition& name, LogOptions wanted,
                                           const Error& error) {
  if (wanted.remote_storage_enable && error.code == ErrorCode::kInvalidArgument) {
    log_event(
        Level::kWarn, "setting_ignored", to_string(name),
        text("remote.storage.enable has no effect, and the log stays local: {}", error.message));
    wanted.remote_storage_enable = false;
    wanted.remote_copy_disable = false;
    wanted.remote_delete_on_disable = false;
    wanted.local_retention_ms = kSameAsTotalRetention;
    wanted.local_retention_bytes = kSameAsTotalRetention;
    return wanted;
  }
  if (wanted.remote_storage_enable || error.code != ErrorCode::kPolicyViolation)
    return std::nullopt;
  log_event(Level::kWarn, "retention_disabled", to_string(name),
            "the log is tiered, but its topic's settings lack remote.storage.enable=true; keeping "
            "all records and uploading no more until you set that again, or set "
            "remote.log.delete.on.disable=true to delete the records that are only in the bucket");
  wanted.remote_storage_enable = true;
  wanted.remote_copy_disable = true;
  keep_all_records(wanted);
  return wanted;
}

}  // namespace oncelog::tools::broker
