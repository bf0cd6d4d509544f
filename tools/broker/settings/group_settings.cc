// One table gives the names of the three durations for brokers and for groups.
#include "tools/broker/settings/group_settings.h"

#include <algorithm>
#include <array>

#include "oncelog/coordinator_cluster.h"

#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

struct GroupSetting {
  const char* suffix;
  GroupDuration ConsumerGroupOptions::*duration;
  std::int64_t lowest;

  std::string name() const { return text("consumer.{}", suffix); }
};

constexpr auto kGroupSettings = std::to_array<GroupSetting>({
    {"assignment.interval.ms", &ConsumerGroupOptions::assignment_interval, 0},
    {"heartbeat.interval.ms", &ConsumerGroupOptions::heartbeat_interval, 1},
    {"session.timeout.ms", &ConsumerGroupOptions::session_timeout, 1},
});

/// Bit 0 of the index allows upgrades, and bit 1 downgrades.
constexpr std::array kMigrationPolicies{"disabled", "upgrade", "downgrade", "bidirectional"};

Status check_heartbeat_interval(const ConsumerGroupOptions& options, const char* prefix) {
  if (options.heartbeat_interval.ms < options.session_timeout.ms) return {};
  return make_error(
      ErrorCode::kInvalidArgument,
      text("{0}.heartbeat.interval.ms ({1}) must be less than {0}.session.timeout.ms ({2})", prefix,
           options.heartbeat_interval.ms, options.session_timeout.ms));
}

/// A Java broker's file can also name classes.
std::vector<SettingWarning> read_assignors(ConsumerGroupOptions& options, const std::string& list) {
  std::vector<std::string> known;
  std::vector<SettingWarning> warnings;
  for (const std::string& name : split_list(list)) {
    if (name == kUniformAssignor || name.ends_with(".UniformAssignor")) {
      known.emplace_back(kUniformAssignor);
    } else if (name == kRangeAssignor || name.ends_with(".RangeAssignor")) {
      known.emplace_back(kRangeAssignor);
    } else {
      warnings.push_back({kGroupAssignors, text("{}: {} is ignored; oncelog has uniform and range",
                                                kGroupAssignors, name)});
    }
  }
  if (known.empty()) {
    return {{kGroupAssignors, text("{}=\"{}\" names neither uniform nor range, so {} applies",
                                   kGroupAssignors, list, join_list(options.assignors))}};
  }
  options.assignors = std::move(known);
  return warnings;
}

Status check_override(const BrokerOptions& options, const ChangeConfigsRequest::Change& change) {
  const auto* const setting = std::ranges::find(kGroupSettings, change.name, &GroupSetting::name);
  if (setting == kGroupSettings.end()) {
    if (options.cluster) return {};
    return make_error(
        ErrorCode::kInvalidArgument,
        text("unknown group setting {}; expected {}, {} or {}", change.name,
             kGroupSettings[0].name(), kGroupSettings[1].name(), kGroupSettings[2].name()));
  }
  if (static_cast<ChangeConfigsRequest::Operation>(change.operation) !=
      ChangeConfigsRequest::Operation::kSet)
    return make_error(ErrorCode::kInvalidArgument, change.name + " is not a list");
  const GroupDuration& range = options.group.consumer.*setting->duration;
  const Result<std::string> valid = check_value(
      {change.name, ConfigType::kInt, {}, range.min_ms, range.max_ms}, change.value.value_or(""));
  if (valid.ok()) return {};
  return make_error(
      ErrorCode::kInvalidArgument,
      text("{0}; the broker's group.consumer.min.{1} and group.consumer.max.{1} set the range",
           valid.error().message, setting->suffix));
}

}  // namespace

std::vector<BoundSetting> bind_group_settings(ConsumerGroupOptions& options) {
  std::vector<BoundSetting> out{{"group.consumer.max.size", &options.members_max, {1}}};
  for (const auto& [suffix, member, lowest] : kGroupSettings) {
    GroupDuration& duration = options.*member;
    out.push_back({text("group.consumer.{}", suffix), &duration.ms, {lowest}});
    out.push_back({text("group.consumer.min.{}", suffix), &duration.min_ms, {lowest}});
    out.push_back({text("group.consumer.max.{}", suffix), &duration.max_ms, {lowest}});
  }
  return out;
}

Result<std::vector<SettingWarning>> apply_group_settings(ConsumerGroupOptions& options,
                                                         const BrokerSettings& settings) {
  std::vector<SettingWarning> warnings;
  if (settings.contains(kGroupAssignors))
    warnings = read_assignors(options, settings.at(kGroupAssignors));
  for (const GroupSetting& setting : kGroupSettings) {
    GroupDuration& duration = options.*setting.duration;
    const std::string bound =
        text("group.consumer.{}.{}", duration.ms < duration.min_ms ? "min" : "max", setting.suffix);
    if ((duration.ms < duration.min_ms || duration.ms > duration.max_ms) &&
        settings.contains(bound))
      warnings.push_back({bound, text("{} is ignored, because it excludes group.{}={}", bound,
                                      setting.name(), duration.ms)});
    duration.min_ms = std::min(duration.min_ms, duration.ms);
    duration.max_ms = std::max(duration.max_ms, duration.ms);
  }
  const char* const timeout = "group.consumer.session.timeout.ms";
  ONCELOG_TRY(
      of_setting(settings.contains(timeout) ? timeout : "group.consumer.heartbeat.interval.ms",
                 check_heartbeat_interval(options, "group.consumer")));
  if (const auto given = settings.find(kGroupMigrationPolicy); given != settings.end()) {
    const auto* const policy =
        std::ranges::find(kMigrationPolicies, upper_cased(given->second), upper_cased);
    if (policy == kMigrationPolicies.end())
      return invalid_setting_value(given->first, given->second,
                                   "bidirectional, upgrade, downgrade or disabled");
    options.can_upgrade = (policy - kMigrationPolicies.begin()) % 2 == 1;
    options.can_downgrade = policy - kMigrationPolicies.begin() >= 2;
  }
  return warnings;
}

std::string migration_policy_of(const ConsumerGroupOptions& options) {
  return kMigrationPolicies.at((options.can_upgrade ? 1U : 0U) + (options.can_downgrade ? 2U : 0U));
}

ConsumerGroupOptions with_overrides(ConsumerGroupOptions options, const TopicConfig& overrides) {
  for (const auto& [name, value] : overrides) {
    const auto* const setting = std::ranges::find(kGroupSettings, name, &GroupSetting::name);
    const std::optional<std::int64_t> ms = parse_integer(trim_blanks(value));
    if (setting == kGroupSettings.end() || !ms || *ms < 0) continue;
    GroupDuration& duration = options.*setting->duration;
    duration.ms =
        static_cast<std::int32_t>(std::clamp<std::int64_t>(*ms, duration.min_ms, duration.max_ms));
  }
  return options;
}

Result<TopicConfig> change_group_config(const BrokerOptions& options, TopicConfig overrides,
                                        const ChangeConfigsRequest::Resource& resource) {
  if (resource.name.empty() || !coordinator_partition(resource.name, 1).ok())
    return make_error(ErrorCode::kInvalidArgument, "the group id is empty or not UTF-8");
  for (const ChangeConfigsRequest::Change& change : resource.changes) {
    overrides.erase(change.name);
    if (static_cast<ChangeConfigsRequest::Operation>(change.operation) ==
        ChangeConfigsRequest::Operation::kDelete)
      continue;
    ONCELOG_TRY(check_override(options, change));
    overrides.emplace(change.name, change.value.value_or(""));
  }
  ONCELOG_TRY(
      check_heartbeat_interval(with_overrides(options.group.consumer, overrides), "consumer"));
  return overrides;
}

std::vector<DescribeConfigsResponse::Config> describe_group_config(
    const ConsumerGroupOptions& options, TopicConfig overrides) {
  std::vector<DescribeConfigsResponse::Config> out;
  const auto add = [&out](const std::string& name, const std::string& value, ConfigSource source,
                          ConfigType type) {
    DescribeConfigsResponse::Config& config = out.emplace_back();
    config.name = name;
    config.value = value;
    config.is_default = source == ConfigSource::kDefault;
    config.source = static_cast<std::int8_t>(source);
    config.type = static_cast<std::int8_t>(type);
    config.synonyms = {{name, value, config.source}};
  };
  const ConsumerGroupOptions effective = with_overrides(options, overrides);
  for (const GroupSetting& setting : kGroupSettings)
    add(setting.name(), std::to_string((effective.*setting.duration).ms),
        overrides.erase(setting.name()) > 0 ? ConfigSource::kGroup : ConfigSource::kDefault,
        ConfigType::kInt);
  for (const auto& [name, value] : overrides)
    add(name, value, ConfigSource::kGroup, ConfigType::kString);
  return out;
}

}  // namespace oncelog::tools::broker
