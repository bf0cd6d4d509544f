// Parses listeners and their protocols, and selects those that a node serves.
#include "tools/broker/settings/listener_settings.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kListeners = "listeners";
constexpr const char* kAdvertised = "advertised.listeners";
constexpr const char* kProtocolMap = "listener.security.protocol.map";
constexpr const char* kInterBrokerName = "inter.broker.listener.name";
constexpr const char* kInterBrokerProtocol = "security.inter.broker.protocol";
constexpr const char* kControllerNames = "controller.listener.names";

constexpr auto kProtocolNames =
    std::to_array<std::string_view>({"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"});
constexpr std::string_view kAnyProtocol = "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";

using ProtocolMap = std::map<std::string, SecurityProtocol>;

std::optional<SecurityProtocol> parse_security_protocol(std::string_view name) {
  const auto* const found = std::ranges::find(kProtocolNames, upper_cased(trim_blanks(name)));
  if (found == kProtocolNames.end()) return std::nullopt;
  return static_cast<SecurityProtocol>(found - kProtocolNames.begin());
}

/// HOST:PORT or [IPv6]:PORT. The host may be empty.
std::optional<Endpoint> parse_listener_address(std::string_view address) {
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::int64_t port = parse_integer(address.substr(colon + 1)).value_or(-1);
  if (port < 0 || port > UINT16_MAX || host.find_first_of("[]/@ ") != std::string_view::npos)
    return std::nullopt;
  return Endpoint{std::string(host), static_cast<std::int32_t>(port)};
}

/// Each listener has the parsed address as both `advertised` and `bound`.
Result<std::vector<Listener>> parse_listeners(const char* name, const std::string& list) {
  constexpr std::string_view kSeparator = "://";
  std::vector<Listener> listeners;
  for (const std::string& element : split_list(list)) {
    if (element.empty()) continue;
    const std::size_t end = element.find(kSeparator);
    std::optional<Endpoint> address;
    if (end != 0 && end != std::string::npos)
      address = parse_listener_address(std::string_view(element).substr(end + kSeparator.size()));
    if (!address) return invalid_setting_value(name, element, "NAME://HOST:PORT");
    Listener listener{upper_cased(element.substr(0, end)), *address, *address};
    if (std::ranges::count(listeners, listener.name, &Listener::name) > 0)
      return setting_error(name, text("{} has the listener {} twice", name, listener.name));
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

Result<ProtocolMap> read_protocol_map(SettingsReader& settings) {
  ProtocolMap map;
  for (const std::string& element : split_list(settings.read(
           kProtocolMap,
           "PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL"))) {
    if (element.empty()) continue;
    const std::size_t colon = element.find(':');
    const std::optional<SecurityProtocol> protocol =
        parse_security_protocol(colon == std::string::npos ? "" : element.substr(colon + 1));
    if (!protocol)
      return invalid_setting_value(kProtocolMap, element, text("NAME:{}", kAnyProtocol));
    const std::string name = upper_cased(trim_blanks(std::string_view(element).substr(0, colon)));
    if (map.emplace(name, *protocol).first->second != *protocol)
      return setting_error(kProtocolMap, text("{} has two protocols for {}", kProtocolMap, name));
  }
  return map;
}

Error missing_protocol(const char* setting, const std::string& listener) {
  return setting_error(setting,
                       text("the listener {0} has no security protocol; add {0}:PROTOCOL to {1}, "
                            "where PROTOCOL is {2}",
                            listener, kProtocolMap, kAnyProtocol));
}

Result<ListenerLayout> layout_of(std::vector<Listener> served, const ProtocolMap& map,
                                 const std::vector<std::string>& of_controllers) {
  if (served.empty())
    return setting_error(kListeners, "listeners must have a listener that is not a controller's");
  ListenerLayout layout{.served = std::move(served)};
  layout.mentioned.insert(of_controllers.begin(), of_controllers.end());
  for (const auto& [name, protocol] : map)
    layout.mentioned.insert(name);
  for (const Listener& listener : layout.served) {
    if (!map.contains(listener.name)) return missing_protocol(kListeners, listener.name);
    layout.protocols.emplace(listener.name, map.at(listener.name));
    if (listener.bound.port != 0 &&
        std::ranges::count(layout.served, listener.bound, &Listener::bound) > 1) {
      return setting_error(
          kListeners, text("listeners has the address {} twice", format_endpoint(listener.bound)));
    }
  }
  return layout;
}

Status apply_advertised(ListenerLayout& layout, SettingsReader& settings,
                        const std::vector<std::string>& skipped) {
  ONCELOG_TRY_ASSIGN(const std::vector<Listener> advertised,
                     parse_listeners(kAdvertised, settings.read(kAdvertised)));
  for (const Listener& one : advertised) {
    if (std::ranges::count(skipped, one.name) > 0) continue;
    const auto listener = std::ranges::find(layout.served, one.name, &Listener::name);
    if (listener == layout.served.end()) {
      return setting_error(kAdvertised,
                           text("{} has {}, which is not in listeners", kAdvertised, one.name));
    }
    listener->advertised = one.advertised;
  }
  return {};
}

/// As in Kafka, it is PLAINTEXT by default only with the default map and without TLS and SASL.
Status add_controller_listener(ListenerLayout& layout, const std::string& name,
                               const ProtocolMap& map) {
  const bool is_default_map = std::ranges::all_of(
      map, [](const auto& entry) { return entry.first == protocol_name(entry.second); });
  if (!map.contains(name) && (!is_default_map || has_secure_listener(layout)))
    return missing_protocol(kControllerNames, name);
  layout.controller = name;
  layout.protocols.emplace(name, map.contains(name) ? map.at(name) : SecurityProtocol::kPlaintext);
  return {};
}

Status select_inter_broker_listener(ListenerLayout& layout, SettingsReader& settings) {
  const std::string given = settings.read(kInterBrokerProtocol, "PLAINTEXT");
  const std::optional<SecurityProtocol> protocol = parse_security_protocol(given);
  if (!protocol) return invalid_setting_value(kInterBrokerProtocol, given, kAnyProtocol);
  layout.inter_broker = upper_cased(settings.read(kInterBrokerName, given));
  if (std::ranges::count(layout.served, layout.inter_broker, &Listener::name) == 0) {
    return setting_error(
        settings.read(kInterBrokerName).empty() ? kInterBrokerProtocol : kInterBrokerName,
        text("the inter-broker listener {} is not in listeners; set {} to one of them",
             layout.inter_broker, kInterBrokerName));
  }
  // Kafka prints the default, PLAINTEXT, even if the listener is selected by name.
  const SecurityProtocol actual = layout.protocols.at(layout.inter_broker);
  if (*protocol == SecurityProtocol::kPlaintext || *protocol == actual) return {};
  return setting_error(
      kInterBrokerProtocol,
      text("{} is {}, but the inter-broker listener {} uses {}", kInterBrokerProtocol, given,
           layout.inter_broker, protocol_name(actual)));
}

/// Looks only at the names, so that addresses which are ignored need not be valid.
bool are_all_plaintext(const std::string& list, const ProtocolMap& map,
                       const std::vector<std::string>& of_controllers) {
  return std::ranges::all_of(split_list(upper_cased(list)), [&](const std::string& element) {
    const std::string name = element.substr(0, element.find("://"));
    if (name.empty() || std::ranges::count(of_controllers, name) > 0) return true;
    return map.contains(name) ? map.at(name) == SecurityProtocol::kPlaintext : name == "PLAINTEXT";
  });
}

}  // namespace

Result<ListenerLayout> read_member_listeners(SettingsReader& settings) {
  const std::vector<std::string> of_controllers =
      split_list(upper_cased(settings.read(kControllerNames)));
  if (of_controllers.empty())
    return setting_error(kControllerNames,
                         text("process.roles=broker requires {}", kControllerNames));
  ONCELOG_TRY_ASSIGN(const ProtocolMap map, read_protocol_map(settings));
  ONCELOG_TRY_ASSIGN(std::vector<Listener> served,
                     parse_listeners(kListeners, settings.read(kListeners, "PLAINTEXT://:9092")));
  for (const Listener& listener : served) {
    if (std::ranges::count(of_controllers, listener.name) == 0) continue;
    return setting_error(
        kListeners,
        text(
            "listeners has the controller listener {}; remove it, because oncelog is only a broker",
            listener.name));
  }
  ONCELOG_TRY_ASSIGN(ListenerLayout layout, layout_of(std::move(served), map, of_controllers));
  ONCELOG_TRY(add_controller_listener(layout, of_controllers.front(), map));
  ONCELOG_TRY(select_inter_broker_listener(layout, settings));
  ONCELOG_TRY(apply_advertised(layout, settings, {}));
  ONCELOG_TRY(check_advertised(layout.served));
  return layout;
}

Result<ListenerLayout> read_single_node_listeners(SettingsReader& settings) {
  const std::vector<std::string> of_controllers =
      split_list(upper_cased(settings.read(kControllerNames, "CONTROLLER")));
  ONCELOG_TRY_ASSIGN(ProtocolMap map, read_protocol_map(settings));
  std::string list = settings.read(kListeners);
  if (!list.empty() && settings.is_from_file(kListeners) &&
      settings.read("authorizer.class.name").empty() &&
      are_all_plaintext(list, map, of_controllers)) {
    settings.warn(
        {kListeners, text("listeners is ignored, because a single node opens no port without TLS, "
                          "SASL or an authorizer unless its command line says so; to apply it, add "
                          "--override listeners={}",
                          join_list(split_list(list)))});
    list.clear();
  }
  const bool is_default = list.empty();
  if (is_default) {
    list = "PLAINTEXT://127.0.0.1:9092";
    // Without `listeners`, the map may give this listener another protocol, as in Kafka.
    if (settings.values().contains(kListeners)) map.erase("PLAINTEXT");
    map.emplace("PLAINTEXT", SecurityProtocol::kPlaintext);
  }
  ONCELOG_TRY_ASSIGN(std::vector<Listener> served, parse_listeners(kListeners, list));
  std::erase_if(served, [&](const Listener& listener) {
    return !is_default && std::ranges::count(of_controllers, listener.name) > 0;
  });
  ONCELOG_TRY_ASSIGN(ListenerLayout layout, layout_of(std::move(served), map, of_controllers));
  if (!is_default || !settings.is_from_file(kAdvertised))
    ONCELOG_TRY(apply_advertised(layout, settings, of_controllers));
  return layout;
}

bool has_secure_listener(const ListenerLayout& layout) {
  return std::ranges::any_of(layout.protocols, [](const auto& entry) {
    return entry.second != SecurityProtocol::kPlaintext;
  });
}

Status check_advertised(const std::vector<Listener>& listeners) {
  for (const Listener& listener : listeners) {
    if (listener.advertised.host != "0.0.0.0" && listener.advertised.host != "::") continue;
    return setting_error(listener.advertised == listener.bound ? kListeners : kAdvertised,
                         text("{} needs an address for {} that clients can reach, not {}",
                              kAdvertised, listener.name, listener.advertised.host));
  }
  return {};
}

std::string_view protocol_name(SecurityProtocol protocol) {
  return kProtocolNames.at(static_cast<std::size_t>(protocol));
}

std::map<std::string, std::string> describe_listeners(const std::vector<Listener>& listeners,
                                                      const SecurityOptions& security) {
  if (listeners.empty()) return {};
  std::vector<std::string> bound;
  std::vector<std::string> advertised;
  std::vector<std::string> protocols;
  for (const Listener& listener : listeners) {
    bound.push_back(text("{}://{}", listener.name, format_endpoint(listener.bound)));
    advertised.push_back(text("{}://{}", listener.name, format_endpoint(listener.advertised)));
  }
  protocols.reserve(security.listeners.size());
  for (const auto& [name, listener] : security.listeners)
    protocols.push_back(text("{}:{}", name, protocol_name(listener.protocol)));
  return {{kListeners, join_list(bound)},
          {kAdvertised, join_list(advertised)},
          {kProtocolMap, join_list(protocols)}};
}

}  // namespace oncelog::tools::broker
