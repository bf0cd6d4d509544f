// A static quorum names its voters by id, and a dynamic one only by address.
#include "tools/broker/settings/other_voters.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/cluster_settings.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Whether a listener has the port of `address`, and either its host or no particular one.
bool may_be_own_address(const Endpoint& address, const std::string& listeners) {
  const bool is_local =
      address.host == "localhost" || address.host == "127.0.0.1" || address.host == "::1";
  bool has_port = false;
  bool has_other_host = false;
  for (const std::string& listener : split_list(listeners)) {
    if (listener.ends_with("://" + format_endpoint(address))) return true;
    if (!listener.ends_with(text(":{}", address.port))) continue;
    const auto has_host = [&](const char* host) {
      return listener.ends_with(text("://{}:{}", host, address.port));
    };
    has_port = true;
    has_other_host = has_other_host || !(has_host("") || has_host("0.0.0.0") || has_host("[::]"));
  }
  return has_port && (is_local || !has_other_host);
}

}  // namespace

Status check_no_other_voters(const BrokerSettings& given) {
  BrokerSettings settings = from_printed_form(given);
  ONCELOG_TRY(check_single_node_roles(settings));
  if (!settings["zookeeper.connect"].empty()) {
    return setting_error(
        "zookeeper.connect",
        "zookeeper.connect is set, but oncelog joins only KRaft clusters, and a ZooKeeper cluster "
        "would discard the records that a single node acknowledges. To run a single node anyway, "
        "remove the setting or add --override process.roles=");
  }
  const bool has_ids = !settings["controller.quorum.voters"].empty();
  const std::string name =
      has_ids ? "controller.quorum.voters" : "controller.quorum.bootstrap.servers";
  if (settings[name].empty()) return {};
  ONCELOG_TRY_ASSIGN(const std::vector<ControllerAddress> voters,
                     of_setting(name, has_ids ? parse_quorum_voters(settings[name])
                                              : parse_bootstrap_controllers(settings[name])));
  if (voters.size() == 1) {
    const std::optional<std::int64_t> own_id =
        parse_integer(settings[settings.contains("node.id") ? "node.id" : "broker.id"]);
    const std::string listeners = settings["listeners"] + ',' + settings["advertised.listeners"];
    if (has_ids ? !own_id || *own_id == voters[0].node
                : may_be_own_address(voters[0].endpoint, listeners))
      return {};
  }
  return setting_error(
      name,
      text("{} names other nodes ({}), and their cluster would discard the records that a single "
           "node acknowledges. To join it, set process.roles=broker and run Kafka's controllers "
           "separately. To run a single node anyway, add --override process.roles=",
           name, settings[name]));
}

}  // namespace oncelog::tools::broker
