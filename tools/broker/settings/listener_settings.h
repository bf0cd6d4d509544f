// Kafka's settings for the names, addresses and protocols of listeners.
//
// A listener binds every local address of its host, or all interfaces if it has none. A broker in a
// cluster reaches the controllers through the first of controller.listener.names.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/options/listener.h"
#include "tools/broker/options/security_options.h"
#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {

struct ListenerLayout {
  /// At least one. An advertised host is empty where Kafka would use the name of the machine.
  std::vector<Listener> served = {};
  std::string inter_broker = {};                           ///< empty on a single node
  std::string controller = {};                             ///< empty on a single node
  std::map<std::string, SecurityProtocol> protocols = {};  ///< of all the above
  std::set<std::string> mentioned = {};  ///< every name in the settings, whether it is used or not
};

/// Errors of both functions: kInvalidArgument, as from `setting_error`.
Result<ListenerLayout> read_member_listeners(SettingsReader& settings);
/// Skips controller listeners. Uses PLAINTEXT://127.0.0.1:9092 in place of a file's `listeners`
/// that have no protection, so that Kafka's stock file opens no port to the network. The caller
/// applies its flags and then calls `check_advertised`.
Result<ListenerLayout> read_single_node_listeners(SettingsReader& settings);
/// Whether a listener uses TLS or SASL.
bool has_secure_listener(const ListenerLayout& layout);
/// Errors: kInvalidArgument if a listener advertises a wildcard address.
Status check_advertised(const std::vector<Listener>& listeners);

std::string_view protocol_name(SecurityProtocol protocol);
/// `listeners`, `advertised.listeners` and `listener.security.protocol.map`, as Kafka reads them.
std::map<std::string, std::string> describe_listeners(const std::vector<Listener>& listeners,
                                                      const SecurityOptions& security);

}  // namespace oncelog::tools::broker
