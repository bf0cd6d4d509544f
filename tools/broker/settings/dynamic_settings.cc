// The checks of a setting's name, of its value, and of the settings that limit each other.
#include "tools/broker/settings/dynamic_settings.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/directory_settings.h"
#include "tools/broker/settings/dynamic_setting_names.h"
#include "tools/broker/settings/dynamic_trust.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/broker_synonyms.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

Error invalid_change(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

std::string without_listener_prefix(const std::string& name) {
  constexpr std::string_view kPrefix = "listener.name.";
  const std::size_t dot = name.find('.', kPrefix.size());
  return name.starts_with(kPrefix) && dot != std::string::npos ? name.substr(dot + 1) : name;
}

/// An unknown name is accepted, because it may belong to a plugin of the Java brokers.
Status check_dynamic_name(const std::string& name, bool is_per_broker) {
  const std::string base = without_listener_prefix(name);
  const std::optional<DynamicSetting> known = find_dynamic_setting(name);
  if (!known && (is_read_only_setting(name) || is_broker_setting(name, true)))
    return invalid_change(text("{} cannot be updated dynamically", name));
  if (known && known->scope == UpdateScope::kListener)
    return invalid_change(text("{} can be updated only with the prefix listener.name.NAME.", name));
  const bool is_listener_limit = base == "max.connections" ||
                                 base == "max.connection.creation.rate" ||
                                 base == "num.network.threads";
  const bool needs_broker =
      known ? known->scope == UpdateScope::kBroker : base != name && !is_listener_limit;
  if (is_per_broker || !needs_broker) return {};
  return invalid_change(text("{} cannot be a cluster default; give a broker id", name));
}

bool ends_with_number(const std::string& pair) {
  const std::size_t colon = pair.rfind(':');
  return colon != std::string::npos && canonical_value(ConfigType::kInt, pair.substr(colon + 1));
}

bool is_listener_address(const std::string& listener) {
  return listener.contains("://") && ends_with_number(listener);
}

bool is_protocol_pair(const std::string& pair) {
  const std::size_t colon = pair.rfind(':');
  if (colon == std::string::npos) return false;
  std::string protocol = upper_cased(trim_blanks(pair.substr(colon + 1)));
  if (protocol.starts_with("SASL_")) protocol.erase(0, protocol.find('_') + 1);
  return protocol == "PLAINTEXT" || protocol == "SSL";
}

bool is_list_of(const std::string& list, bool (*is_element)(const std::string&)) {
  return !list.empty() && std::ranges::all_of(split_list(list), is_element);
}

Status check_dynamic_value(const BrokerOptions& options, const std::string& name,
                           const std::string& given) {
  const std::optional<DynamicSetting> known = find_dynamic_setting(name);
  if (!known) return {};
  ONCELOG_TRY_ASSIGN(const std::string value, check_value(known->setting, given));
  const auto expect = [&](bool is_valid, const char* expected) -> Status {
    if (is_valid) return {};
    return invalid_change(text("invalid value \"{}\" for {}: expected {}", given, name, expected));
  };
  if (name == "cordoned.log.dirs") return check_cordoned_directories(options.data_dirs, value);
  if (name == "ssl.client.auth")
    return expect(value == "required" || value == "requested" || value == "none",
                  "required, requested or none");
  if (name == "max.connections.per.ip.overrides")
    return expect(value.empty() || is_list_of(value, ends_with_number),
                  "a list of host:count pairs");
  if (name == "listeners")
    return expect(is_list_of(value, is_listener_address), "a list of NAME://HOST:PORT");
  if (name == "listener.security.protocol.map")
    return expect(is_list_of(value, is_protocol_pair), "a list of NAME:PROTOCOL");
  if (name == "log.cleaner.threads" || name == "max.connections" ||
      name == "max.connection.creation.rate")
    return expect(value != "0", "at least 1");
  if (name == "log.cleaner.dedupe.buffer.size")
    return expect(parse_integer(value).value_or(0) >= 1 << 20, "at least 1048576");
  const TopicDefaults defaults = topic_defaults_of({{name, given}});
  if (defaults.invalid.empty()) return {};
  return invalid_change(defaults.invalid.begin()->second);
}

/// A Java broker applies none of its dynamic settings if one of these limits is exceeded.
Status check_retention_limits(const TopicConfig& settings, const std::string& unit) {
  const auto number = [&settings](const std::string& name, std::int64_t unset) {
    return settings.contains(name) ? parse_integer(settings.at(name)).value_or(unset) : unset;
  };
  constexpr std::int64_t kSameAsTotal = -2;
  const std::int64_t total = number("log.retention." + unit, unit == "ms" ? kKafkaRetentionMs : -1);
  std::int64_t local = number("log.local.retention." + unit, kSameAsTotal);
  if (local == kSameAsTotal) local = total;
  if (total >= 0 && (local < 0 || local > total)) {
    return invalid_change(text("log.local.retention.{} ({}) exceeds log.retention.{} ({})", unit,
                               local, unit, total));
  }
  const std::int64_t lag = number("log.remote.copy.lag." + unit, 0);
  if (local < 0 || lag <= local) return {};
  return invalid_change(
      text("log.remote.copy.lag.{} ({}) exceeds the local retention ({})", unit, lag, local));
}

Status check_combination(const BrokerOptions& options, std::map<std::string, TopicConfig> stored) {
  TopicConfig& settings = stored[std::to_string(options.node_id)];
  settings.merge(stored[""]);
  for (const std::string unit : {"ms", "bytes"}) {
    for (const std::string limit : {"retention.", "local.retention."}) {
      const auto fixed = options.topic_defaults.find(limit + unit);
      if (fixed != options.topic_defaults.end())
        settings.emplace("log." + fixed->first, fixed->second);
    }
    ONCELOG_TRY(check_retention_limits(settings, unit));
  }
  if (parse_integer(settings["max.connections.per.ip"]) == 0 &&
      settings["max.connections.per.ip.overrides"].empty())
    return invalid_change("max.connections.per.ip=0 requires max.connections.per.ip.overrides");
  return {};
}

}  // namespace

Refusal check_broker_changes(const BrokerOptions& options,
                             std::map<std::string, TopicConfig> stored,
                             const ChangeConfigsRequest::Resource& resource) {
  using Operation = ChangeConfigsRequest::Operation;
  if (!resource.name.empty() && resource.name != std::to_string(options.node_id)) {
    return {KafkaError::kInvalidRequest,
            text("expected broker id {}, got {}", options.node_id, resource.name)};
  }
  const bool was_consistent = check_combination(options, stored).ok();
  for (const ChangeConfigsRequest::Change& change : resource.changes) {
    const auto operation = static_cast<Operation>(change.operation);
    if (operation == Operation::kDelete) {
      stored[resource.name].erase(change.name);
      continue;
    }
    const std::string value = change.value.value_or("");
    const std::optional<DynamicSetting> known = find_dynamic_setting(change.name);
    if (operation == Operation::kSet) {
      stored[resource.name][change.name] = value;
    } else if (!known || known->setting.type != ConfigType::kList) {
      return {KafkaError::kInvalidConfig,
              text("cannot append to or subtract from {}: it is not a dynamic list", change.name)};
    }
    Status valid = check_dynamic_name(change.name, !resource.name.empty());
    if (valid.ok() && operation != Operation::kSubtract)
      valid = check_dynamic_value(options, without_listener_prefix(change.name), value);
    if (valid.ok()) valid = check_dynamic_trust(options.security, change.name, value);
    if (!valid.ok()) return refusal_of(valid, KafkaError::kInvalidRequest);
  }
  if (!was_consistent) return {};
  return refusal_of(check_combination(options, std::move(stored)), KafkaError::kInvalidRequest);
}

}  // namespace oncelog::tools::broker
