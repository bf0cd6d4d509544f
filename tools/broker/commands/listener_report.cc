// Describes each listener, and warns of those that the network reaches without protection.
#include "tools/broker/commands/listener_report.h"

#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include <arpa/inet.h>
#include <netinet/in.h>

#include "tools/broker/net/event_log.h"
#include "tools/broker/requests/request.h"
#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/security/security_state.h"
#include "tools/broker/settings/listener_settings.h"
#include "tools/broker/tls/tls_context.h"
#include "tools/common/metadata/security_file.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// Asks the socket, because a host name may resolve to any address.
bool is_bound_to_loopback(const broker::Descriptor& socket) {
  sockaddr_in6 address{};
  socklen_t size = sizeof(address);
  if (::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) return false;
  std::array<char, INET6_ADDRSTRLEN> printed{};
  if (address.sin6_family == AF_INET6) {
    ::inet_ntop(AF_INET6, &address.sin6_addr, printed.data(), printed.size());
  } else {
    sockaddr_in version4{};
    std::memcpy(&version4, &address, sizeof(version4));
    ::inet_ntop(AF_INET, &version4.sin_addr, printed.data(), printed.size());
  }
  const std::string_view host = printed.data();
  return host == "::1" || host.starts_with("127.") || host.starts_with("::ffff:127.");
}

std::string describe_protection(const broker::ListenerSecurity& security) {
  std::string out(broker::protocol_name(security.protocol));
  const char* separator = " with ";
  for (const broker::SaslMechanism mechanism : security.sasl.mechanisms)
    out += text("{}{}", std::exchange(separator, ", "), broker::mechanism_name(mechanism));
  if (security.tls.client_auth == broker::ClientAuth::kRequired)
    out += "; client certificates required";
  if (security.tls.client_auth == broker::ClientAuth::kRequested)
    out += "; client certificates requested";
  return out;
}

/// What a client without credentials may do; empty if only ACLs can allow it anything.
std::string_view anonymous_access(const broker::ListenerSecurity& security,
                                  const broker::AuthorizerOptions& authorizer) {
  if (broker::uses_sasl(security.protocol) ||
      security.tls.client_auth == broker::ClientAuth::kRequired) {
    return {};
  }
  if (!authorizer.enabled) return "can read, write and delete everything";
  if (authorizer.super_users.contains(broker::kAnonymous)) return "is a super user";
  return authorizer.allow_without_acls ? "can use every resource that has no ACL" : "";
}

void warn_of_exposure(const broker::Listener& listener, const broker::SecurityOptions& options) {
  const broker::ListenerSecurity& security = options.of(listener.name);
  std::string risks;
  if (!broker::uses_tls(security.protocol)) {
    const bool has_plain =
        std::ranges::count(security.sasl.mechanisms, broker::SaslMechanism::kPlain) > 0;
    risks = has_plain ? "records and passwords travel in plaintext" : "records travel in plaintext";
  }
  if (const std::string_view access = anonymous_access(security, options.authorizer);
      !access.empty()) {
    risks += text("{}anyone who connects {}", risks.empty() ? "" : ", and ", access);
  }
  if (risks.empty()) return;
  broker::log_event(broker::Level::kWarn, "unsafe_listener", format_endpoint(listener.bound),
                    text("the listener {} uses {} outside loopback: {}", listener.name,
                         broker::protocol_name(security.protocol), risks));
}

void warn_of_combinations(const broker::BrokerOptions& options) {
  const auto warn = [](std::string_view message) {
    broker::log_event(broker::Level::kWarn, "unsafe_setting", "broker", message);
  };
  const broker::SecurityOptions& security = options.security;
  const bool has_tls = std::ranges::any_of(
      security.listeners, [](const auto& entry) { return uses_tls(entry.second.protocol); });
  if (options.cluster) {
    if (has_tls && !uses_tls(security.of(options.cluster->controller_listener).protocol)) {
      warn("the controller listener has no TLS, so ACLs and SCRAM credentials travel in plaintext");
    }
  } else if (security.authorizer.enabled && security.authorizer.super_users.empty() &&
             !security.authorizer.allow_without_acls) {
    warn("super.users is empty, so only existing ACLs can allow anyone to create ACLs");
  }
}

void warn_of_public_credentials(const std::string& data_dir) {
  const std::string path = text("{}/{}", data_dir, kSecurityFileName);
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0 || (file.st_mode & S_IROTH) == 0) return;
  broker::log_event(broker::Level::kWarn, "unsafe_setting", "broker",
                    text("{} stores the SCRAM credentials, and its mode lets every user read it; "
                         "set the mode to 0600",
                         path));
}

const std::vector<broker::Listener>& served_listeners(const broker::BrokerOptions& options) {
  return options.cluster ? options.cluster->listeners : options.listeners;
}

}  // namespace

void warn_of_weak_security(const broker::BrokerOptions& options,
                           const std::vector<broker::Server::Socket>& sockets) {
  for (const broker::Listener& listener : served_listeners(options)) {
    const auto is_exposed = [&](const broker::Server::Socket& one) {
      return one.listener == listener.name && !is_bound_to_loopback(one.descriptor);
    };
    const broker::Server::Socket& socket =
        *std::ranges::find(sockets, listener.name, &broker::Server::Socket::listener);
    if (std::ranges::any_of(sockets, is_exposed)) warn_of_exposure(listener, options.security);
    if (!socket.tls) continue;
    for (const auto& notice : socket.tls->check_key_store(listener.advertised.host))
      broker::log_event(notice.level, notice.event, listener.name, notice.message);
  }
  warn_of_combinations(options);
  for (const std::string& data_dir : options.data_dirs)
    warn_of_public_credentials(data_dir);
}

void report_listeners(const broker::BrokerOptions& options) {
  for (const broker::Listener& listener : served_listeners(options)) {
    const broker::ListenerSecurity& security = options.security.of(listener.name);
    const bool has_own_name = listener.name != broker::protocol_name(security.protocol);
    broker::log_event(broker::Level::kInfo, "listening", format_endpoint(listener.bound),
                      text("{}{}; advertised as {}; {}", has_own_name ? listener.name + ": " : "",
                           describe_protection(security), format_endpoint(listener.advertised),
                           options.security.authorizer.enabled ? "ACLs apply" : "no authorizer"));
  }
}

void warn_of_missing_users(broker::Broker& node) {
  const auto needs_scram = [](const auto& entry) {
    return uses_sasl(entry.second.protocol) && entry.second.sasl.plain_users.empty();
  };
  if (node.cluster() != nullptr || !node.security().scram_credentials().empty() ||
      !std::ranges::all_of(node.options().security.listeners, needs_scram)) {
    return;
  }
  broker::log_event(broker::Level::kWarn, "no_users", "broker",
                    "every listener needs a SCRAM user, and there is none; stop the broker and "
                    "create one with oncelog scram-user");
}

}  // namespace oncelog::tools
