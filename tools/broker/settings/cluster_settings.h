// The settings of a cluster member under Kafka's names.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/options/broker_options.h"
#include "tools/broker/options/cluster_options.h"
#include "tools/broker/settings/bound_setting.h"

namespace oncelog::tools::broker {

inline constexpr const char* kProcessRoles = "process.roles";

/// The settings that only a member of a cluster reads.
std::map<std::string, ConfigType> cluster_setting_types();
/// Whether Kafka prints the setting in brackets.
bool is_cluster_list(std::string_view name);

/// Leaves the listeners, the networks and `seed` unset. Errors:
/// - kInvalidArgument: a required setting is missing, or a value is invalid.
/// - kUnsupported: the settings enable remote storage.
Result<ClusterOptions> cluster_options_of(const BrokerSettings& settings);
/// Accepts no roles, and "broker,controller" from the file of a combined Kafka node.
/// Errors: kInvalidArgument.
Status check_single_node_roles(const BrokerSettings& settings);

std::vector<BoundSetting> bind_cluster_settings(ClusterOptions& options);
/// The settings that `bind_cluster_settings` leaves out, as Kafka reads them.
std::map<std::string, std::string> describe_cluster_addresses(const ClusterOptions& options);

}  // namespace oncelog::tools::broker
