// The table that binds Kafka's broker settings to BrokerOptions.
#include "tools/broker/settings/broker_settings.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "tools/broker/settings/bound_setting.h"
#include "tools/broker/settings/cluster_settings.h"
#include "tools/broker/settings/directory_settings.h"
#include "tools/broker/settings/group_settings.h"
#include "tools/broker/settings/listener_settings.h"
#include "tools/broker/settings/remote_settings.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/broker/settings/security_settings.h"
#include "tools/broker/topics/tiered_config.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using DescribedConfig = DescribeConfigsResponse::Config;

constexpr const char* kMetadataLogDir = "metadata.log.dir";
constexpr const char* kMinIsr = "min.insync.replicas";
constexpr const char* kHostLimits = "max.connections.per.ip.overrides";
constexpr const char* kLogDirs = "log.dirs";
constexpr const char* kLogDir = "log.dir";  // applies if log.dirs is not set

constexpr std::int64_t kTimerMsMax = std::int64_t{1} << 40;  // 34 years; does not overflow a timer

/// The settings that are not defaults of topic settings.
std::vector<BoundSetting> bind_settings(BrokerOptions& options) {
  LogOptions& log = options.log;
  std::vector<BoundSetting> bound{
      {"auto.create.topics.enable", &options.auto_create},
      {"broker.id", &options.node_id},
      {"delete.topic.enable", &options.delete_topics},
      {"fetch.max.bytes", &options.fetch_bytes_max, {1024}, {1024, 1 << 30}},
      {"group.initial.rebalance.delay.ms", &options.group.initial_delay_ms, {}, {0}},
      {"group.max.session.timeout.ms", &options.group.session_timeout_max_ms, {1}},
      {"group.min.session.timeout.ms", &options.group.session_timeout_min_ms, {}, {1}},
      {"journal.bytes.max", &options.journal_bytes_max, {64 << 10}},
      {"journal.memory.bytes", &options.journal_memory_bytes, {16 << 10}},
      {"log.cleaner.backoff.ms", &options.compaction_interval_ms},
      {"log.cleaner.dedupe.buffer.size", &log.cleaner_memory_bytes_max, {0}, {1024}},
      {"log.cleaner.enable", &options.compaction},
      {"log.cleaner.io.max.bytes.per.second", &log.cleaner_bytes_per_second_max, {}, {1024}, true},
      {"log.retention.check.interval.ms", &options.retention_interval_ms, {1}},
      {"log.scrub.bytes.per.second", &options.scrub_bytes_per_second, {0}},
      {"log.scrub.interval.ms", &options.scrub_interval_ms, {1}},
      {"max.connections", &options.connections_max, {0}},
      {"max.connections.per.ip", &options.connections_per_ip_max, {0}},
      {"max.incremental.fetch.session.cache.slots", &options.fetch_sessions_max},
      {"node.id", &options.node_id},
      {"num.network.threads", &options.network_threads, {1}, {1, 256}},
      {"num.partitions", &options.partitions, {1, options.partitions_max}},
      {"num.recovery.threads.per.data.dir", &options.recovery_threads, {1}},
      {"offset.metadata.max.bytes", &options.offset_metadata_bytes_max, {}, {0, INT16_MAX}},
      {"offsets.retention.check.interval.ms",
       &options.offset_expiry_interval_ms,
       {1},
       {1, kTimerMsMax}},
      {"offsets.retention.minutes", &options.offset_retention_minutes, {1}},
      {"offsets.topic.num.partitions", &options.offsets_partitions, {1, 1000}},
      {"producer.id.expiration.check.interval.ms", &options.producer_expiry_interval_ms, {1}},
      {"producer.id.expiration.ms", &log.producer_expiration_ms, {1}},
      {"shards.per.directory", &options.shards, {1, 64}},
      {"transaction.max.timeout.ms", &options.coordinator.timeout_max_ms, {1}},
      {"transaction.state.log.num.partitions", &options.transaction_partitions, {1, 1000}},
      {"transactional.id.expiration.ms", &options.coordinator.id_expiration_ms, {1, INT32_MAX}},
  };
  std::ranges::move(bind_group_settings(options.group.consumer), std::back_inserter(bound));
  std::ranges::move(bind_remote_settings(options.remote), std::back_inserter(bound));
  return bound;
}

/// Leaves out listeners and security.
std::map<std::string, ConfigType> supported_settings(bool in_cluster) {
  std::map<std::string, ConfigType> types{
      {kProcessRoles, ConfigType::kList},     {kHostLimits, ConfigType::kString},
      {kGroupAssignors, ConfigType::kList},   {kGroupMigrationPolicy, ConfigType::kString},
      {kMetadataLogDir, ConfigType::kString}, {kLogDirs, ConfigType::kString},
      {kLogDir, ConfigType::kString}};
  types.merge(bucket_setting_types());
  BrokerOptions options;
  for (const BoundSetting& setting : bind_settings(options))
    types.emplace(setting.name, setting.type());
  for (const BrokerSynonym& synonym : kBrokerSynonyms) {
    const Setting* const setting = find_topic_setting(synonym.topic_name);
    types.emplace(synonym.broker_name,
                  setting != nullptr && synonym.factor == 1 ? setting->type : ConfigType::kInt);
  }
  if (!in_cluster) return types;
  types.merge(cluster_setting_types());
  types.emplace(kCordonedLogDirs, ConfigType::kList);
  return types;
}

/// Converts a broker setting's value to that of its topic setting.
Result<std::string> topic_default_of(const BrokerSynonym& synonym, const std::string& given) {
  std::string value = given;
  if (synonym.factor != 1)
    value = std::to_string(parse_integer(value).value_or(0) * synonym.factor);
  if (synonym.topic_name == "retention.ms") {
    const std::int64_t retention = parse_integer(value).value_or(1);
    if (retention < 0) return std::string("-1");
    if (retention == 0)
      return make_error(
          ErrorCode::kInvalidArgument,
          text("{} must be -1 (unlimited) or at least 1, got 0", synonym.broker_name));
  }
  const Status valid = check_topic_config({{std::string(synonym.topic_name), value}}, {}, {});
  if (valid.ok()) return value;
  if (synonym.factor != 1) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("invalid value \"{}\" for {}: expected {} integer", given, synonym.broker_name,
             synonym.topic_name == "segment.ms" ? "a positive" : "a non-negative"));
  }
  return make_error(ErrorCode::kInvalidArgument,
                    text("{}: {}", synonym.broker_name, valid.error().message));
}

/// Adds a source with lower precedence than the earlier ones. The first one gives the value.
void add_source(DescribedConfig& config, std::string_view name, std::string_view value,
                ConfigSource source) {
  config.synonyms.push_back(
      {std::string(name), std::string(value), static_cast<std::int8_t>(source)});
  if (config.synonyms.size() > 1) return;
  config.value =
      canonical_value(static_cast<ConfigType>(config.type), value).value_or(std::string(value));
  config.source = static_cast<std::int8_t>(source);
  config.is_default = source == ConfigSource::kDefault;
}

DescribedConfig describe_setting(const Setting& setting, const TopicConfig& config,
                                 const TopicConfig& defaults, const DynamicDefaults& dynamic = {}) {
  DescribedConfig out;
  out.name = setting.name;
  out.type = static_cast<std::int8_t>(setting.type);
  const auto* const synonym =
      std::ranges::find(kBrokerSynonyms, setting.name, &BrokerSynonym::topic_name);
  const std::string_view broker_name =
      synonym == kBrokerSynonyms.end() ? setting.name : synonym->broker_name;
  if (config.contains(out.name))
    add_source(out, setting.name, config.at(out.name), ConfigSource::kTopic);
  if (dynamic.broker.contains(out.name))
    add_source(out, broker_name, dynamic.broker.at(out.name), ConfigSource::kDynamicBroker);
  if (dynamic.cluster.contains(out.name))
    add_source(out, broker_name, dynamic.cluster.at(out.name), ConfigSource::kDynamicDefault);
  if (defaults.contains(out.name))
    add_source(out, broker_name, defaults.at(out.name), ConfigSource::kBroker);
  if (setting.default_value)
    add_source(out, broker_name, *setting.default_value, ConfigSource::kDefault);
  return out;
}

/// As `describe_setting`, with the default that this kind of broker has.
DescribedConfig describe_topic_setting(const BrokerOptions& options, Setting setting,
                                       const TopicConfig& config, const TopicConfig& defaults,
                                       const DynamicDefaults& dynamic = {}) {
  const std::string kafkas_retention = std::to_string(kKafkaRetentionMs);
  if (options.cluster && setting.name == "retention.ms") setting.default_value = kafkas_retention;
  return describe_setting(setting, config, defaults, dynamic);
}

Result<std::vector<std::string>> split_directories(const char* name, const std::string& list) {
  std::vector<std::string> paths;
  for (std::size_t begin = 0; begin <= list.size();) {
    const std::size_t end = std::min(list.find(',', begin), list.size());
    const std::string_view path = trim_blanks(std::string_view(list).substr(begin, end - begin));
    if (!path.empty()) paths.emplace_back(path);
    begin = end + 1;
  }
  if (!paths.empty()) return paths;
  return setting_error(name, text("{} must list at least one directory, got \"{}\"", name, list));
}

Status apply_host_limits(BrokerOptions& options, const BrokerSettings& settings) {
  const std::string given = settings.contains(kHostLimits) ? settings.at(kHostLimits) : "";
  for (const std::string_view entry : split_list(given)) {
    const std::size_t colon = entry.rfind(':');
    const std::int64_t count = parse_integer(trim_blanks(entry.substr(colon + 1))).value_or(-1);
    if (colon == std::string_view::npos || colon == 0 || count < 0 || count > INT32_MAX)
      return setting_error(kHostLimits,
                           text("{} must list HOST:COUNT, got \"{}\"", kHostLimits, entry));
    options.connections_by_host[std::string(trim_blanks(entry.substr(0, colon)))] =
        static_cast<std::int32_t>(count);
  }
  if (options.connections_per_ip_max > 0 || !options.connections_by_host.empty()) return {};
  return setting_error("max.connections.per.ip",
                       text("max.connections.per.ip=0 needs {}", kHostLimits));
}

Status apply_topic_defaults(TopicConfig& defaults, const BrokerSettings& settings) {
  std::string_view last_applied;
  for (const BrokerSynonym& synonym : kBrokerSynonyms) {
    const auto given = settings.find(std::string(synonym.broker_name));
    if (given == settings.end()) continue;
    if (synonym.factor != 1) {
      ONCELOG_TRY(
          of_setting(given->first, check_value({given->first, ConfigType::kInt}, given->second)));
    }
    if (synonym.topic_name == last_applied) continue;
    last_applied = synonym.topic_name;
    ONCELOG_TRY_ASSIGN(defaults[std::string(synonym.topic_name)],
                       of_setting(given->first, topic_default_of(synonym, given->second)));
  }
  return check_topic_config({}, {}, defaults);
}

Status check_local_defaults(TopicConfig defaults, bool in_cluster) {
  if (in_cluster) defaults.emplace("retention.ms", std::to_string(kKafkaRetentionMs));
  for (const std::string unit : {"bytes", "ms"})
    ONCELOG_TRY(of_setting("log.local.retention." + unit, check_local_limit(defaults, unit)));
  return {};
}

/// Requires `options.cluster` to be set if this is a member.
Status apply_listeners_and_security(BrokerOptions& options, SettingsReader& settings) {
  ONCELOG_TRY_ASSIGN(ListenerLayout layout, options.cluster ? read_member_listeners(settings)
                                                            : read_single_node_listeners(settings));
  ONCELOG_TRY_ASSIGN(options.security, read_security(settings, layout));
  options.given_settings = security_settings_without_secrets(settings);
  if (options.cluster) {
    options.cluster->listeners = std::move(layout.served);
    options.cluster->inter_broker_listener = layout.inter_broker;
    options.cluster->controller_listener = layout.controller;
  } else {
    options.listeners = std::move(layout.served);
  }
  return {};
}

/// The value is null if the setting was not given and has no default.
DescribedConfig describe_as_given(const Setting& setting, const BrokerSettings& given) {
  DescribedConfig out = describe_setting(setting, {}, given);
  if (out.synonyms.empty()) {
    out.source = static_cast<std::int8_t>(ConfigSource::kDefault);
    out.is_default = true;
  }
  return out;
}

DescribedConfig describe_security_setting(const std::string& name, const SecuritySetting& setting,
                                          const BrokerSettings& given) {
  DescribedConfig out = describe_as_given({name, setting.type, setting.default_value}, given);
  out.sensitive = setting.type == ConfigType::kPassword;
  if (!out.sensitive) return out;
  out.value.reset();
  for (DescribeConfigsResponse::Synonym& synonym : out.synonyms)
    synonym.value.reset();
  return out;
}

void describe_security(const BrokerSettings& given, std::vector<DescribedConfig>& out) {
  for (const SecuritySetting& setting : security_settings()) {
    if (setting.support == SettingSupport::kApplied)
      out.push_back(describe_security_setting(std::string(setting.name), setting, given));
  }
  for (const auto& [name, value] : given) {
    const std::optional<SecuritySettingName> parsed = parse_security_name(name);
    if (parsed && !parsed->listener.empty())
      out.push_back(describe_security_setting(name, *parsed->setting, given));
  }
}

/// Adds the supported settings that `out` lacks, because the options have no effective value for
/// them.
void describe_remaining(const BrokerOptions& options, std::vector<DescribedConfig>& out) {
  const std::map<std::string, std::string_view> defaults{
      {"log.retention.hours", options.cluster ? "168" : "-1"},
      {"log.roll.hours", "168"},
      {"log.roll.jitter.hours", "0"},
      {kRemoteSystemEnable, "false"}};
  std::map<std::string, ConfigType> remaining = supported_settings(options.cluster.has_value());
  for (const SecuritySetting& setting : security_settings()) {
    if (setting.support == SettingSupport::kAddress) remaining.emplace(setting.name, setting.type);
  }
  for (const DescribedConfig& config : out)
    remaining.erase(config.name);
  for (const auto& [name, type] : remaining) {
    Setting setting{name, type};
    if (defaults.contains(name)) setting.default_value = defaults.at(name);
    out.push_back(describe_as_given(setting, options.given_settings));
  }
}

/// The static defaults of topic settings.
TopicConfig static_defaults(const BrokerOptions& options) {
  TopicConfig defaults = options.topic_defaults;
  if (options.cluster && options.cluster->min_isr != 1)
    defaults.emplace(kMinIsr, std::to_string(options.cluster->min_isr));
  return defaults;
}

}  // namespace

BrokerSettings from_printed_form(const BrokerSettings& printed) {
  BrokerSettings settings;
  for (const auto& [name, given] : printed) {
    std::string_view value = trim_blanks(given);
    if (value == "null" || (name == "broker.id" && value == "-1")) continue;
    const std::optional<SecuritySettingName> security = parse_security_name(name);
    const bool is_list = name == kLogDirs || name == kLogDir || name == "log.cleanup.policy" ||
                         name == kGroupAssignors || name == kCordonedLogDirs ||
                         is_cluster_list(name) ||
                         (security && security->setting->type == ConfigType::kList);
    if (is_list && value.starts_with('[') && value.ends_with(']'))
      value = value.substr(1, value.size() - 2);
    settings.emplace(name, value);
  }
  return settings;
}

bool selects_cluster(const BrokerSettings& given) {
  const BrokerSettings settings = from_printed_form(given);
  const auto roles = settings.find(kProcessRoles);
  return roles != settings.end() && join_list(split_list(roles->second)) == "broker";
}

bool is_broker_setting(std::string_view name, bool in_cluster) {
  return supported_settings(in_cluster).contains(std::string(name));
}

Result<std::vector<SettingWarning>> apply_settings(BrokerOptions& options,
                                                   const BrokerSettings& given,
                                                   const std::set<std::string>& from_file) {
  const bool in_cluster = selects_cluster(given);
  for (const auto& [name, value] : given) {
    if (is_broker_setting(name, in_cluster) || is_security_name(name)) continue;
    const std::string shown = printable_setting_name(name);
    return setting_error(
        name, shown.empty()
                  ? "unsupported broker setting; its name is not shown, because it may be a secret"
                  : "unsupported broker setting " + shown);
  }
  SettingsReader reader(from_printed_form(given), from_file);
  ONCELOG_TRY(check_security_names(reader));
  const BrokerSettings& settings = reader.values();
  if (settings.contains(kMetadataLogDir)) options.metadata_dir = settings.at(kMetadataLogDir);
  if (const char* const name = settings.contains(kLogDirs) ? kLogDirs : kLogDir;
      settings.contains(name)) {
    ONCELOG_TRY_ASSIGN(options.data_dirs, split_directories(name, settings.at(name)));
  }
  ONCELOG_TRY(assign_settings(bind_settings(options), settings));
  if (options.group.session_timeout_min_ms > options.group.session_timeout_max_ms) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("group.min.session.timeout.ms ({}) exceeds group.max.session.timeout.ms ({})",
             options.group.session_timeout_min_ms, options.group.session_timeout_max_ms));
  }
  ONCELOG_TRY(apply_host_limits(options, settings));
  ONCELOG_TRY(apply_topic_defaults(options.topic_defaults, settings));
  ONCELOG_TRY(apply_bucket_settings(options.remote, reader, in_cluster));
  if (options.remote.store) ONCELOG_TRY(check_local_defaults(options.topic_defaults, in_cluster));
  if (in_cluster) {
    ONCELOG_TRY_ASSIGN(ClusterOptions cluster, cluster_options_of(settings));
    if (settings.contains("num.partitions")) cluster.partitions = options.partitions;
    options.cluster = std::move(cluster);
    if (settings.contains(kCordonedLogDirs)) options.cordoned_dirs = settings.at(kCordonedLogDirs);
  } else {
    ONCELOG_TRY(check_single_node_roles(settings));
  }
  ONCELOG_TRY(apply_listeners_and_security(options, reader));
  for (const auto& [name, type] : supported_settings(in_cluster)) {
    if (settings.contains(name)) options.given_settings.emplace(name, settings.at(name));
  }
  ONCELOG_TRY_ASSIGN(std::vector<SettingWarning> warnings,
                     apply_group_settings(options.group.consumer, settings));
  std::ranges::copy(reader.warnings(), std::back_inserter(warnings));
  return warnings;
}

TopicDefaults topic_defaults_of(const TopicConfig& broker_config) {
  TopicDefaults defaults;
  const auto add = [&](const BrokerSynonym& synonym) {
    const auto given = broker_config.find(std::string(synonym.broker_name));
    const std::string name(synonym.topic_name);
    if (given == broker_config.end() || defaults.values.contains(name)) return;
    if (synonym.factor != 1) {
      defaults.invalid.emplace(name, text("{} cannot be updated dynamically", given->first));
    } else if (const auto value = topic_default_of(synonym, given->second); value.ok()) {
      defaults.values.emplace(name, *value);
    } else {
      defaults.invalid.emplace(name, value.error().message);
    }
  };
  std::ranges::for_each(kBrokerSynonyms, add);
  for (const char* const name : {kMinIsr, "unclean.leader.election.enable"})
    add({name, name});
  return defaults;
}

std::vector<DescribedConfig> describe_broker_config(const BrokerOptions& options) {
  std::vector<DescribedConfig> out;
  const auto add = [&out](const std::string& name, ConfigType type, const std::string& value) {
    out.push_back(describe_setting({name, type}, {}, {{name, value}}));
  };
  BrokerOptions copy = options;
  for (const BoundSetting& setting : bind_settings(copy))
    add(setting.name, setting.type(), setting.value());
  add(kGroupAssignors, ConfigType::kList, join_list(options.group.consumer.assignors));
  add(kGroupMigrationPolicy, ConfigType::kString, migration_policy_of(options.group.consumer));
  if (copy.cluster) {
    for (const BoundSetting& setting : bind_cluster_settings(*copy.cluster)) {
      if (setting.value() != "-1") add(setting.name, setting.type(), setting.value());
    }
    for (const auto& [name, value] : describe_cluster_addresses(*copy.cluster))
      add(name, ConfigType::kString, value);
  } else {
    add("default.replication.factor", ConfigType::kInt, "1");
    add(kMinIsr, ConfigType::kInt, "1");
  }
  for (const auto& [name, value] : describe_listeners(
           options.cluster ? options.cluster->listeners : options.listeners, options.security)) {
    add(name, ConfigType::kString, value);
  }
  describe_security(options.given_settings, out);
  std::string directories;
  for (const std::string& path : options.data_dirs)
    directories += text("{}{}", directories.empty() ? "" : ",", path);
  add(kLogDirs, ConfigType::kString, directories);
  for (const BrokerSynonym& synonym : kBrokerSynonyms) {
    const Setting* const setting = find_topic_setting(synonym.topic_name);
    if (setting == nullptr || synonym.factor != 1) continue;
    out.push_back(describe_topic_setting(options, *setting, {}, options.topic_defaults));
    out.back().name = synonym.broker_name;
  }
  describe_remaining(options, out);
  for (DescribedConfig& config : out)
    config.read_only = true;
  return out;
}

std::vector<DescribedConfig> describe_topic_config(const BrokerOptions& options,
                                                   const TopicConfig& config,
                                                   const DynamicDefaults& dynamic) {
  const TopicConfig defaults = static_defaults(options);
  std::vector<DescribedConfig> out;
  for (const Setting& setting : topic_settings()) {
    DescribedConfig described = describe_topic_setting(options, setting, config, defaults, dynamic);
    if (described.value) out.push_back(std::move(described));
  }
  return out;
}

}  // namespace oncelog::tools::broker
