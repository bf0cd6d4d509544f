// Parsing listeners and controller addresses, and refusing the features that a member lacks.
#include "tools/broker/cluster/cluster_settings.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include <optional>
#include <utility>

#include "tools/broker/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kListeners = "listeners";
constexpr const char* kAdvertised = "advertised.listeners";
constexpr const char* kProtocolMap = "listener.security.protocol.map";
constexpr const char* kInterBrokerName = "inter.broker.listener.name";
constexpr const char* kInterBrokerProtocol = "security.inter.broker.protocol";
constexpr const char* kControllerNames = "controller.listener.names";
constexpr const char* kVoters = "controller.quorum.voters";
constexpr const char* kBootstrapServers = "controller.quorum.bootstrap.servers";
constexpr const char* kClusterId = "cluster.id";
constexpr const char* kRack = "broker.rack";
constexpr const char* kAuthorizer = "authorizer.class.name";
constexpr const char* kRemoteStorage = "remote.log.storage.system.enable";

constexpr auto kListSettings = std::to_array<std::string_view>(
    {kProcessRoles, kListeners, kAdvertised, kControllerNames, kVoters, kBootstrapServers});
constexpr auto kTextSettings =
    std::to_array<std::string_view>({kProtocolMap, kInterBrokerName, kInterBrokerProtocol,
                                     kClusterId, kRack, kAuthorizer, kRemoteStorage});

std::string setting_or(const BrokerSettings& settings, const char* name, const char* unset = "") {
  const auto found = settings.find(name);
  return found == settings.end() || found->second.empty() ? unset : found->second;
}

std::string upper_case(std::string name) {
  for (char& letter : name)
    letter = static_cast<char>(std::toupper(static_cast<unsigned char>(letter)));
  return name;
}

Error invalid_setting(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

Error invalid_element(const char* name, std::string_view element, std::string_view expected) {
  return invalid_setting(text("invalid value \"{}\" in {}: expected {}", element, name, expected));
}

Error missing_setting(std::string_view name) {
  return invalid_setting(text("process.roles=broker requires {}", name));
}

/// HOST:PORT or [IPv6]:PORT. The host may be empty.
std::optional<Endpoint> parse_host_and_port(std::string_view address) {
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
    const std::size_t end = element.find(kSeparator);
    std::optional<Endpoint> address;
    if (end != 0 && end != std::string::npos)
      address = parse_host_and_port(std::string_view(element).substr(end + kSeparator.size()));
    if (!address) return invalid_element(name, element, "NAME://HOST:PORT");
    Listener listener{upper_case(element.substr(0, end)), *address, *address};
    if (std::ranges::count(listeners, listener.name, &Listener::name) > 0)
      return invalid_setting(text("{} has the listener {} twice", name, listener.name));
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

Result<std::vector<ControllerAddress>> parse_controllers(const BrokerSettings& settings) {
  if (const std::string voters = setting_or(settings, kVoters); !voters.empty())
    return parse_quorum_voters(voters);
  if (const std::string servers = setting_or(settings, kBootstrapServers); !servers.empty())
    return parse_bootstrap_controllers(servers);
  return missing_setting(text("{} or {}", kBootstrapServers, kVoters));
}

/// Without a map, a listener's name is its protocol, and that of the controllers is PLAINTEXT.
Result<std::string> protocol_of(const BrokerSettings& settings, const std::string& listener,
                                bool is_controller) {
  const std::string map = setting_or(settings, kProtocolMap);
  for (const std::string& element : split_list(upper_case(map))) {
    const std::size_t colon = element.find(':');
    if (colon == std::string::npos) return invalid_element(kProtocolMap, element, "NAME:PROTOCOL");
    if (trim_blanks(std::string_view(element).substr(0, colon)) == listener)
      return std::string(trim_blanks(std::string_view(element).substr(colon + 1)));
  }
  for (const char* const protocol : {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}) {
    if (map.empty() && listener == protocol) return listener;
  }
  if (map.empty() && is_controller) return std::string("PLAINTEXT");
  return invalid_setting(text("the listener {0} has no security protocol; add {0}:PLAINTEXT to {1}",
                              listener, kProtocolMap));
}

Status check_plaintext(const BrokerSettings& settings, const std::string& listener,
                       bool is_controller) {
  ONCELOG_TRY_ASSIGN(const std::string protocol, protocol_of(settings, listener, is_controller));
  if (protocol == "PLAINTEXT") return {};
  return make_error(
      ErrorCode::kUnsupported,
      text("the listener {} uses {}, but oncelog supports no TLS or SASL; list only PLAINTEXT "
           "listeners in {}",
           listener, protocol, is_controller ? kControllerNames : kListeners));
}

Status check_unsupported_features(const BrokerSettings& settings) {
  if (const std::string protocol = upper_case(setting_or(settings, kInterBrokerProtocol));
      protocol == "SSL" || protocol.starts_with("SASL_")) {
    return make_error(ErrorCode::kUnsupported,
                      text("{} is {}, but oncelog supports no TLS or SASL; set it to PLAINTEXT",
                           kInterBrokerProtocol, protocol));
  }
  if (const std::string authorizer = setting_or(settings, kAuthorizer); !authorizer.empty()) {
    return make_error(ErrorCode::kUnsupported,
                      text("{} is {}, but oncelog enforces no ACLs; remove the setting if the "
                           "cluster needs no authorization",
                           kAuthorizer, authorizer));
  }
  ONCELOG_TRY_ASSIGN(const std::string is_remote,
                     check_value({kRemoteStorage, ConfigType::kBoolean},
                                 setting_or(settings, kRemoteStorage, "false")));
  if (is_remote == "false") return {};
  return make_error(ErrorCode::kUnsupported,
                    text("{} is true, but oncelog supports no remote storage; set it to false, and "
                         "move such topics to other brokers with kafka-reassign-partitions.sh",
                         kRemoteStorage));
}

Status check_fetch_wait(const ReplicationOptions& options) {
  if (options.fetch_wait_max_ms <= options.lag_time_max_ms &&
      options.fetch_wait_max_ms <= options.socket_timeout_ms) {
    return {};
  }
  return invalid_setting(
      text("replica.fetch.wait.max.ms ({}) exceeds replica.lag.time.max.ms ({}) or "
           "replica.socket.timeout.ms ({})",
           options.fetch_wait_max_ms, options.lag_time_max_ms, options.socket_timeout_ms));
}

Status apply_advertised(ClusterOptions& options, const BrokerSettings& settings) {
  ONCELOG_TRY_ASSIGN(const std::vector<Listener> advertised,
                     parse_listeners(kAdvertised, setting_or(settings, kAdvertised)));
  for (const Listener& one : advertised) {
    const auto listener = std::ranges::find(options.listeners, one.name, &Listener::name);
    if (listener == options.listeners.end())
      return invalid_setting(text("{} has {}, which is not in listeners", kAdvertised, one.name));
    listener->advertised = one.advertised;
  }
  for (const Listener& listener : options.listeners) {
    if (listener.advertised.host != "0.0.0.0" && listener.advertised.host != "::") continue;
    return invalid_setting(text("{} needs an address for {} that clients can reach, not {}",
                                kAdvertised, listener.name, listener.advertised.host));
  }
  return {};
}

Status apply_listeners(ClusterOptions& options, const BrokerSettings& settings) {
  const std::vector<std::string> of_controllers =
      split_list(upper_case(setting_or(settings, kControllerNames)));
  if (of_controllers.empty()) return missing_setting(kControllerNames);
  options.controller_listener = of_controllers.front();
  ONCELOG_TRY(check_plaintext(settings, options.controller_listener, true));
  ONCELOG_TRY_ASSIGN(
      options.listeners,
      parse_listeners(kListeners, setting_or(settings, kListeners, "PLAINTEXT://:9092")));
  for (const Listener& listener : options.listeners) {
    if (std::ranges::count(of_controllers, listener.name) > 0) {
      return invalid_setting(text(
          "listeners has the controller listener {}; remove it, because oncelog is only a broker",
          listener.name));
    }
    ONCELOG_TRY(check_plaintext(settings, listener.name, false));
  }
  const std::string by_protocol = setting_or(settings, kInterBrokerProtocol, "PLAINTEXT");
  options.inter_broker_listener =
      upper_case(setting_or(settings, kInterBrokerName, by_protocol.c_str()));
  if (std::ranges::count(options.listeners, options.inter_broker_listener, &Listener::name) == 0) {
    return invalid_setting(
        text("the inter-broker listener {} is not in listeners; set {} to one of them",
             options.inter_broker_listener, kInterBrokerName));
  }
  return apply_advertised(options, settings);
}

}  // namespace

std::vector<BoundSetting> bind_cluster_settings(ClusterOptions& options) {
  constexpr ValueRange kReplicas{1, INT16_MAX};
  constexpr std::int64_t kFetchBytesMax = 128 << 20;  // half of the largest response that is read
  constexpr ValueRange kSegmentBytes{1 << 20};
  ReplicationOptions& replication = options.replication;
  return {
      {"broker.heartbeat.interval.ms", &options.heartbeat_interval_ms, {1}},
      {"broker.session.timeout.ms", &options.session_timeout_ms, {1}},
      {"controlled.shutdown.enable", &options.controlled_shutdown},
      {"controller.quorum.request.timeout.ms", &options.quorum_request_timeout_ms, {1}},
      {"default.replication.factor", &options.replication_factor, kReplicas},
      {"initial.broker.registration.timeout.ms", &options.registration_timeout_ms, {1}},
      {"max.incremental.fetch.session.cache.slots", &replication.fetch_sessions_max},
      {"min.insync.replicas", &options.min_isr, {1}},
      {"offsets.commit.timeout.ms", &options.coordination.commit_timeout_ms, {1}},
      {"offsets.topic.replication.factor", &options.offsets_replication_factor, kReplicas},
      {"offsets.topic.segment.bytes", &options.offsets_segment_bytes, kSegmentBytes},
      {"replica.fetch.backoff.ms", &replication.fetch_backoff_ms, {0}, {1}},
      {"replica.fetch.max.bytes", &replication.fetch_bytes_max, {0}, {1, kFetchBytesMax}},
      {"replica.fetch.min.bytes", &replication.fetch_bytes_min},
      {"replica.fetch.response.max.bytes",
       &replication.fetch_response_bytes_max,
       {0},
       {1, kFetchBytesMax}},
      {"replica.fetch.wait.max.ms", &replication.fetch_wait_max_ms},
      {"replica.lag.time.max.ms", &replication.lag_time_max_ms, {1}, {1, INT32_MAX}},
      {"replica.socket.timeout.ms", &replication.socket_timeout_ms, {1}},
      {"request.timeout.ms", &options.request_timeout_ms, {1}},
      {"transaction.state.log.min.isr", &options.transaction_min_isr, {1}},
      {"transaction.state.log.replication.factor", &options.transaction_replication_factor,
       kReplicas},
      {"transaction.state.log.segment.bytes", &options.transaction_segment_bytes, kSegmentBytes},
  };
}

bool is_cluster_list(std::string_view name) {
  return std::ranges::count(kListSettings, name) > 0;
}

bool is_cluster_setting(std::string_view name) {
  ClusterOptions options;
  return is_cluster_list(name) || std::ranges::count(kTextSettings, name) > 0 ||
         std::ranges::count(bind_cluster_settings(options), name, &BoundSetting::name) > 0;
}

Result<ClusterOptions> cluster_options_of(const BrokerSettings& settings) {
  ClusterOptions options;
  // First those that are invalid by themselves, so that the caller can name their line.
  for (const BoundSetting& setting : bind_cluster_settings(options)) {
    if (settings.contains(setting.name)) ONCELOG_TRY(setting.assign(settings.at(setting.name)));
  }
  ONCELOG_TRY(check_unsupported_features(settings));
  ONCELOG_TRY(check_fetch_wait(options.replication));
  if (!settings.contains("node.id") && !settings.contains("broker.id"))
    return missing_setting("node.id");
  ONCELOG_TRY_ASSIGN(options.controllers, parse_controllers(settings));
  ONCELOG_TRY(apply_listeners(options, settings));
  options.cluster_id = setting_or(settings, kClusterId);
  if (const std::string rack = setting_or(settings, kRack); !rack.empty()) options.rack = rack;
  return options;
}

Status check_single_node_roles(const BrokerSettings& settings) {
  const std::string given = setting_or(settings, kProcessRoles);
  const std::string roles = join_list(split_list(given));
  if (roles.empty() || roles == "broker,controller" || roles == "controller,broker") return {};
  return invalid_setting(
      text("invalid value \"{}\" for process.roles: oncelog is only a broker; set it to broker, "
           "and start controllers with kafka-server-start.sh",
           given));
}

std::map<std::string, std::string> describe_cluster_addresses(const ClusterOptions& options) {
  std::vector<std::string> bound;
  std::vector<std::string> advertised;
  std::vector<std::string> controllers;
  for (const Listener& listener : options.listeners) {
    bound.push_back(text("{}://{}", listener.name, format_endpoint(listener.bound)));
    advertised.push_back(text("{}://{}", listener.name, format_endpoint(listener.advertised)));
  }
  controllers.reserve(options.controllers.size());
  for (const ControllerAddress& controller : options.controllers)
    controllers.push_back(format_endpoint(controller.endpoint));
  std::map<std::string, std::string> described{{kProcessRoles, "broker"},
                                               {kListeners, join_list(bound)},
                                               {kAdvertised, join_list(advertised)},
                                               {kInterBrokerName, options.inter_broker_listener},
                                               {kControllerNames, options.controller_listener},
                                               {kBootstrapServers, join_list(controllers)}};
  if (options.rack) described.emplace(kRack, *options.rack);
  return described;
}

}  // namespace oncelog::tools::broker
