// Turns the listeners of the settings and the flags into sockets.
#include "tools/broker/commands/listeners.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "tools/broker/commands/local_addresses.h"
#include "tools/broker/net/socket_network.h"
#include "tools/broker/sasl/sasl_network.h"
#include "tools/broker/settings/listener_settings.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/broker/tls/tls_network.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

struct HostAndPort {
  std::string host;
  std::optional<std::int32_t> port = {};
};

/// Parses HOST or HOST:PORT. An IPv6 address needs brackets if a port follows.
Result<HostAndPort> parse_address(std::string_view flag, const std::string& address,
                                  std::int64_t port_min) {
  const std::size_t colon = address.rfind(':');
  const bool has_port =
      colon != std::string::npos && (address.find(':') == colon || address[colon - 1] == ']');
  std::string_view host = std::string_view(address).substr(0, has_port ? colon : std::string::npos);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const std::int64_t port =
      has_port ? broker::parse_integer(address.substr(colon + 1)).value_or(-1) : port_min;
  if (host.empty() || host.find_first_of("[]/") != std::string::npos || port < port_min ||
      port > UINT16_MAX) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("{} must be HOST or HOST:PORT, got \"{}\"", flag, address));
  }
  HostAndPort parsed{std::string(host)};
  if (has_port) parsed.port = static_cast<std::int32_t>(port);
  return parsed;
}

Result<broker::Endpoint> bound_address_of(const ServeArguments& arguments,
                                          const broker::Endpoint& configured) {
  HostAndPort bound{configured.host};
  if (!arguments.address.empty()) {
    ONCELOG_TRY_ASSIGN(bound, parse_address("--listen", arguments.address, 0));
  }
  if (bound.port && arguments.port && *bound.port != *arguments.port) {
    return make_error(ErrorCode::kInvalidArgument, text("--listen {} contradicts --port {}",
                                                        arguments.address, *arguments.port));
  }
  if (arguments.port) bound.port = static_cast<std::int32_t>(*arguments.port);
  return broker::Endpoint{bound.host, bound.port.value_or(configured.port)};
}

Status move_listener(const ServeArguments& arguments, broker::Listener& listener) {
  ONCELOG_TRY_ASSIGN(const broker::Endpoint bound, bound_address_of(arguments, listener.bound));
  // An advertised host or port that differs from the bound one is kept.
  broker::Endpoint& advertised = listener.advertised;
  if (advertised.host == listener.bound.host) advertised.host = bound.host;
  if (advertised.port == listener.bound.port) advertised.port = bound.port;
  listener.bound = bound;
  if (!arguments.advertised.empty()) {
    ONCELOG_TRY_ASSIGN(const HostAndPort given,
                       parse_address("--advertise", arguments.advertised, 1));
    if (given.host == "0.0.0.0" || given.host == "::") {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("--advertise needs an address that clients can reach, not {}", given.host));
    }
    advertised = {given.host, given.port.value_or(advertised.port)};
  } else if (!arguments.address.empty() &&
             (advertised.host == "0.0.0.0" || advertised.host == "::")) {
    return make_error(ErrorCode::kInvalidArgument,
                      "--advertise is required when listening on a wildcard address");
  }
  return {};
}

std::shared_ptr<broker::TlsContext> tls_of(const broker::TlsContexts& tls,
                                           const std::string& listener) {
  const auto found = tls.find(listener);
  return found == tls.end() ? nullptr : found->second;
}

/// The listener's setting that the error names, or whose value is its file; empty if there is none.
std::string setting_behind(const Error& error, const std::string& listener,
                           const broker::BrokerSettings& given) {
  const std::string description = to_string(error);
  std::string of_file;
  for (const broker::SecuritySetting& setting : broker::security_settings()) {
    auto found =
        given.find(text("listener.name.{}.{}", broker::lower_cased(listener), setting.name));
    if (found == given.end()) found = given.find(std::string(setting.name));
    if (found == given.end()) continue;
    if (description.contains(setting.name)) return found->first;
    if (of_file.empty() && !error.path.empty() && found->second == error.path)
      of_file = found->first;
  }
  return of_file;
}

}  // namespace

Status apply_listener_flags(const ServeArguments& arguments, broker::BrokerOptions& options) {
  if (!options.cluster) {
    ONCELOG_TRY(move_listener(arguments, options.listeners.front()));
    return broker::check_advertised(options.listeners);
  }
  if (arguments.address.empty() && !arguments.port && arguments.advertised.empty()) return {};
  return make_error(
      ErrorCode::kInvalidArgument,
      "--listen, --port and --advertise do not apply with process.roles=broker; set "
      "listeners and advertised.listeners, or run a single node with --override process.roles=");
}

Result<broker::TlsContexts> load_tls_contexts(const broker::BrokerOptions& options,
                                              const GivenSettings& settings) {
  broker::TlsContexts contexts;
  for (const auto& [name, listener] : options.security.listeners) {
    if (!broker::uses_tls(listener.protocol)) continue;
    const auto context = broker::TlsContext::load(listener.tls, name);
    if (!context.ok()) {
      return settings.locate(
          broker::setting_error(setting_behind(context.error(), name, options.given_settings),
                                text("listener {}: {}", name, to_string(context.error()))));
    }
    contexts.emplace(name, *context);
  }
  return contexts;
}

Result<std::vector<broker::Server::Socket>> bind_listeners(broker::BrokerOptions& options,
                                                           const broker::TlsContexts& tls) {
  // A single node lets clients wait in the socket's queue while it opens its logs. A member refuses
  // them until it serves, so that they turn to other brokers.
  const auto open_socket = options.cluster ? &broker::bind_to : &broker::listen_on;
  std::vector<broker::Server::Socket> sockets;
  for (broker::Listener& listener :
       options.cluster ? options.cluster->listeners : options.listeners) {
    ONCELOG_TRY_ASSIGN(std::vector<broker::Descriptor> opened,
                       open_sockets(listener.bound, open_socket));
    listener.bound.port = broker::port_of(opened.front());
    if (listener.advertised.port == 0) listener.advertised.port = listener.bound.port;
    if (listener.advertised.host.empty()) {
      ONCELOG_TRY_ASSIGN(listener.advertised.host, full_host_name());
    }
    for (broker::Descriptor& socket : opened)
      sockets.push_back({std::move(socket), listener.name, tls_of(tls, listener.name)});
  }
  return sockets;
}

Result<std::optional<broker::Endpoint>> monitoring_address(const ServeArguments& arguments) {
  if (arguments.monitoring_address.empty()) return std::optional<broker::Endpoint>();
  ONCELOG_TRY_ASSIGN(const HostAndPort given,
                     parse_address("--monitoring", arguments.monitoring_address, 0));
  if (!given.port) return make_error(ErrorCode::kInvalidArgument, "--monitoring must be HOST:PORT");
  return std::optional(broker::Endpoint{given.host, *given.port});
}

Result<StatusAddresses> start_status_service(const ServeArguments& arguments,
                                             broker::StatusService& service) {
  std::vector<broker::StatusService::Port> ports;
  const auto add = [&](broker::Endpoint endpoint, bool has_page) -> Result<std::string> {
    ONCELOG_TRY_ASSIGN(std::vector<broker::Descriptor> sockets,
                       open_sockets(endpoint, broker::listen_on));
    endpoint.port = broker::port_of(sockets.front());
    for (broker::Descriptor& socket : sockets)
      ports.push_back({std::move(socket), has_page});
    return format_endpoint(endpoint);
  };
  StatusAddresses addresses;
  if (arguments.status_port) {
    // The page has no authentication, so it is served only to this machine.
    ONCELOG_TRY_ASSIGN(addresses.page,
                       add({"127.0.0.1", static_cast<std::int32_t>(*arguments.status_port)}, true));
  }
  ONCELOG_TRY_ASSIGN(const auto monitoring, monitoring_address(arguments));
  if (monitoring) {
    ONCELOG_TRY_ASSIGN(addresses.monitoring, add(*monitoring, false));
  }
  ONCELOG_TRY(service.start(std::move(ports)));
  return addresses;
}

std::shared_ptr<broker::Network> network_for(broker::EventLoop& loop, const std::string& listener,
                                             const broker::SecurityOptions& security,
                                             const broker::TlsContexts& tls) {
  const broker::ListenerSecurity& peer = security.of(listener);
  std::shared_ptr<broker::Network> sockets;
  if (broker::uses_tls(peer.protocol)) {
    sockets = std::make_shared<broker::TlsNetwork>(loop, tls.at(listener));
  } else {
    sockets = std::make_shared<broker::SocketNetwork>(loop);
  }
  if (!broker::uses_sasl(peer.protocol)) return sockets;
  return std::make_shared<broker::SaslNetwork>(loop, std::move(sockets), peer.sasl.login);
}

}  // namespace oncelog::tools
