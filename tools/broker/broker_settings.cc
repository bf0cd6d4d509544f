// The table that binds Kafka's broker settings to BrokerOptions.
#include "tools/broker/broker_settings.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "tools/broker/topic_config.h"
#include "tools/common/text.h"
#include "tools/metadata/broker_synonyms.h"

namespace oncelog::tools::broker {
namespace {

using DescribedConfig = DescribeConfigsResponse::Config;

constexpr const char* kMetadataLogDir = "metadata.log.dir";
constexpr const char* kLogDirs = "log.dirs";
constexpr const char* kLogDir = "log.dir";  // applies if log.dirs is not set

struct BoundSetting {
  std::string name;
  std::variant<bool*, std::int32_t*, std::int64_t*> member;
  std::int64_t min = 0;
  std::int64_t max = INT64_MAX;

  ConfigType type() const {
    if (std::holds_alternative<bool*>(member)) return ConfigType::kBoolean;
    return std::holds_alternative<std::int32_t*>(member) ? ConfigType::kInt : ConfigType::kLong;
  }
  std::string value() const {
    return std::visit([](const auto* from) { return text("{}", *from); }, member);
  }
  Status assign(std::string_view given) const {
    ONCELOG_TRY_ASSIGN(const std::string checked, check_value({name, type(), {}, min, max}, given));
    const std::int64_t number = parse_integer(checked).value_or(checked == "true" ? 1 : 0);
    std::visit([number](auto* to) { *to = static_cast<std::decay_t<decltype(*to)>>(number); },
               member);
    return {};
  }
};

/// The settings that are not defaults of topic settings.
std::vector<BoundSetting> bind_settings(BrokerOptions& options) {
  return {
      {"auto.create.topics.enable", &options.auto_create},
      {"broker.id", &options.node_id},
      {"delete.topic.enable", &options.delete_topics},
      {"fetch.max.bytes", &options.fetch_bytes_max, 1024, 1 << 30},
      {"group.initial.rebalance.delay.ms", &options.group.initial_delay_ms},
      {"group.max.session.timeout.ms", &options.group.session_timeout_max_ms, 1},
      {"group.min.session.timeout.ms", &options.group.session_timeout_min_ms, 1},
      {"journal.bytes.max", &options.journal_bytes_max, 64 << 10},
      {"journal.memory.bytes", &options.journal_memory_bytes, 16 << 10},
      {"log.cleaner.backoff.ms", &options.compaction_interval_ms, 0, INT32_MAX},
      {"log.cleaner.dedupe.buffer.size", &options.log.cleaner_memory_bytes_max, 1024},
      {"log.cleaner.enable", &options.compaction},
      {"log.cleaner.io.max.bytes.per.second", &options.log.cleaner_bytes_per_second_max, 1024},
      {"log.retention.check.interval.ms", &options.retention_interval_ms, 1, INT32_MAX},
      {"node.id", &options.node_id},
      {"num.partitions", &options.partitions, 1, options.partitions_max},
      {"offset.metadata.max.bytes", &options.offset_metadata_bytes_max, 0, INT16_MAX},
      {"offsets.retention.check.interval.ms", &options.offset_expiry_interval_ms, 1, INT32_MAX},
      {"offsets.retention.minutes", &options.offset_retention_minutes, 1},
      {"offsets.topic.num.partitions", &options.offsets_partitions, 1, 1000},
      {"producer.id.expiration.check.interval.ms", &options.producer_expiry_interval_ms, 1},
      {"producer.id.expiration.ms", &options.log.producer_expiration_ms, 1},
      {"shards.per.directory", &options.shards, 1, 64},
      {"transaction.max.timeout.ms", &options.coordinator.timeout_max_ms, 1},
      {"transaction.state.log.num.partitions", &options.transaction_partitions, 1, 1000},
      {"transactional.id.expiration.ms", &options.coordinator.id_expiration_ms, 1, INT32_MAX},
  };
}

/// Converts a broker setting's value to that of its topic setting.
Result<std::string> topic_default_of(const BrokerSynonym& synonym, std::string value) {
  if (synonym.factor != 1) {
    ONCELOG_TRY(check_value({synonym.broker_name, ConfigType::kInt}, value));
    value = std::to_string(parse_integer(value).value_or(0) * synonym.factor);
  }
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
                                 const TopicConfig& defaults) {
  DescribedConfig out;
  out.name = setting.name;
  out.type = static_cast<std::int8_t>(setting.type);
  const auto* const synonym =
      std::ranges::find(kBrokerSynonyms, setting.name, &BrokerSynonym::topic_name);
  const std::string_view broker_name =
      synonym == kBrokerSynonyms.end() ? setting.name : synonym->broker_name;
  if (config.contains(out.name))
    add_source(out, setting.name, config.at(out.name), ConfigSource::kTopic);
  if (defaults.contains(out.name))
    add_source(out, broker_name, defaults.at(out.name), ConfigSource::kBroker);
  if (setting.default_value)
    add_source(out, broker_name, *setting.default_value, ConfigSource::kDefault);
  return out;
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
  return make_error(ErrorCode::kInvalidArgument,
                    text("{} must list at least one directory, got \"{}\"", name, list));
}

/// Removes the first line from `rest` and returns it without surrounding blanks.
std::string_view take_line(std::string_view& rest) {
  const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
  rest.remove_prefix(line.size());
  if (!rest.empty()) rest.remove_prefix(rest.starts_with("\r\n") ? 2 : 1);
  return trim_blanks(line);
}

}  // namespace

Result<BrokerSettings> parse_properties(std::string_view contents) {
  constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";
  if (contents.starts_with(kByteOrderMark)) contents.remove_prefix(kByteOrderMark.size());
  BrokerSettings settings;
  for (std::size_t number = 1; !contents.empty(); ++number) {
    std::string line(take_line(contents));
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    // An odd number of final backslashes continues the line.
    for (; (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1; ++number) {
      line.pop_back();
      line += take_line(contents);
    }
    const std::string name = line.substr(0, line.find_first_of("=: \t"));
    if (name.empty() ||
        !std::ranges::all_of(name, [](char letter) { return letter > ' ' && letter <= '~'; })) {
      return make_error(ErrorCode::kInvalidArgument,
                        text("line {}: expected NAME=VALUE with an ASCII name, in UTF-8", number));
    }
    std::string_view rest = trim_blanks(std::string_view(line).substr(name.size()));
    if (rest.starts_with('=') || rest.starts_with(':')) rest = trim_blanks(rest.substr(1));
    std::string value;
    for (std::size_t i = 0; i < rest.size(); ++i) {
      if (rest[i] == '\\' && i + 1 < rest.size()) ++i;
      value += rest[i];
    }
    settings[name] = std::move(value);
  }
  return settings;
}

bool is_broker_setting(std::string_view name) {
  BrokerOptions options;
  return name == kMetadataLogDir || name == kLogDirs || name == kLogDir ||
         std::ranges::count(kBrokerSynonyms, name, &BrokerSynonym::broker_name) > 0 ||
         std::ranges::count(bind_settings(options), name, &BoundSetting::name) > 0;
}

Status apply_settings(BrokerOptions& options, const BrokerSettings& settings) {
  for (const auto& [name, value] : settings) {
    if (!is_broker_setting(name))
      return make_error(ErrorCode::kInvalidArgument, text("unsupported broker setting {}", name));
  }
  if (settings.contains(kMetadataLogDir)) options.metadata_dir = settings.at(kMetadataLogDir);
  if (const char* const name = settings.contains(kLogDirs) ? kLogDirs : kLogDir;
      settings.contains(name)) {
    ONCELOG_TRY_ASSIGN(options.data_dirs, split_directories(name, settings.at(name)));
  }
  for (const BoundSetting& setting : bind_settings(options)) {
    if (settings.contains(setting.name)) ONCELOG_TRY(setting.assign(settings.at(setting.name)));
  }
  for (auto synonym = kBrokerSynonyms.rbegin(); synonym != kBrokerSynonyms.rend(); ++synonym) {
    const auto given = settings.find(std::string(synonym->broker_name));
    if (given == settings.end()) continue;
    ONCELOG_TRY_ASSIGN(options.topic_defaults[std::string(synonym->topic_name)],
                       topic_default_of(*synonym, given->second));
  }
  if (options.group.session_timeout_min_ms > options.group.session_timeout_max_ms) {
    return make_error(
        ErrorCode::kInvalidArgument,
        text("group.min.session.timeout.ms ({}) exceeds group.max.session.timeout.ms ({})",
             options.group.session_timeout_min_ms, options.group.session_timeout_max_ms));
  }
  return check_topic_config({}, {}, options.topic_defaults);
}

std::vector<DescribedConfig> describe_broker_config(const BrokerOptions& options) {
  std::vector<DescribedConfig> out;
  const auto add = [&out](const std::string& name, ConfigType type, const std::string& value) {
    out.push_back(describe_setting({name, type}, {}, {{name, value}}));
  };
  BrokerOptions copy = options;
  for (const BoundSetting& setting : bind_settings(copy))
    add(setting.name, setting.type(), setting.value());
  add("default.replication.factor", ConfigType::kInt, "1");
  std::string directories;
  for (const std::string& path : options.data_dirs)
    directories += text("{}{}", directories.empty() ? "" : ",", path);
  add(kLogDirs, ConfigType::kString, directories);
  add("min.insync.replicas", ConfigType::kInt, "1");
  for (const BrokerSynonym& synonym : kBrokerSynonyms) {
    const Setting* const setting = find_topic_setting(synonym.topic_name);
    if (setting == nullptr || synonym.factor != 1) continue;
    out.push_back(describe_setting(*setting, {}, options.topic_defaults));
    out.back().name = synonym.broker_name;
  }
  for (DescribedConfig& config : out)
    config.read_only = true;
  return out;
}

std::vector<DescribedConfig> describe_topic_config(const BrokerOptions& options,
                                                   const TopicConfig& config) {
  std::vector<DescribedConfig> out;
  for (const Setting& setting : topic_settings()) {
    DescribedConfig described = describe_setting(setting, config, options.topic_defaults);
    if (described.value) out.push_back(std::move(described));
  }
  return out;
}

}  // namespace oncelog::tools::broker
