// The settings of a member, apart from its listeners and their security.
#include "tools/broker/settings/cluster_settings.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kVoters = "controller.quorum.voters";
constexpr const char* kBootstrapServers = "controller.quorum.bootstrap.servers";
constexpr const char* kClusterId = "cluster.id";
constexpr const char* kRack = "broker.rack";

constexpr auto kListSettings =
    std::to_array<std::string_view>({kProcessRoles, kVoters, kBootstrapServers});

std::string setting_or(const BrokerSettings& settings, const char* name, const char* unset = "") {
  const auto found = settings.find(name);
  return found == settings.end() || found->second.empty() ? unset : found->second;
}

Error invalid_setting(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

Error missing_setting(std::string_view name, std::string_view alternative = {}) {
  return setting_error(name, text("process.roles=broker requires {}{}{}", name,
                                  alternative.empty() ? "" : " or ", alternative));
}

Result<std::vector<ControllerAddress>> parse_controllers(const BrokerSettings& settings) {
  if (const std::string voters = setting_or(settings, kVoters); !voters.empty())
    return of_setting(kVoters, parse_quorum_voters(voters));
  if (const std::string servers = setting_or(settings, kBootstrapServers); !servers.empty())
    return of_setting(kBootstrapServers, parse_bootstrap_controllers(servers));
  return missing_setting(kBootstrapServers, kVoters);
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

}  // namespace

std::vector<BoundSetting> bind_cluster_settings(ClusterOptions& options) {
  constexpr ValueRange kReplicas{1, INT16_MAX};
  constexpr std::int64_t kFetchBytesMax = 128 << 20;  // half of the largest response that is read
  constexpr ValueRange kSegmentBytes{1 << 20};
  ReplicationOptions& replication = options.replication;
  return {
      {"broker.eligible.after.crash", &replication.is_eligible_after_crash},
      {"broker.heartbeat.interval.ms", &options.heartbeat_interval_ms, {1}},
      {"broker.session.timeout.ms", &options.session_timeout_ms, {1}},
      {"controlled.shutdown.enable", &options.controlled_shutdown},
      {"group.coordinator.enable", &options.coordination.coordinates_groups},
      {"controller.quorum.request.timeout.ms", &options.quorum_request_timeout_ms, {1}},
      {"default.replication.factor", &options.replication_factor, kReplicas},
      {"initial.broker.registration.timeout.ms", &options.registration_timeout_ms, {1}},
      {"num.replica.fetchers", &replication.fetchers, {1}, {1, 64}},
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
      {"replica.repair.bytes.per.second", &replication.repair_bytes_per_second, {1024}},
      {"replica.socket.timeout.ms", &replication.socket_timeout_ms, {1}},
      {"replica.survey.timeout.ms", &replication.survey_timeout_ms, {0}},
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

std::map<std::string, ConfigType> cluster_setting_types() {
  std::map<std::string, ConfigType> types{{kClusterId, ConfigType::kString},
                                          {kRack, ConfigType::kString}};
  for (const std::string_view name : kListSettings)
    types.emplace(name, ConfigType::kList);
  ClusterOptions options;
  for (const BoundSetting& setting : bind_cluster_settings(options))
    types.emplace(setting.name, setting.type());
  return types;
}

Result<ClusterOptions> cluster_options_of(const BrokerSettings& settings) {
  ClusterOptions options;
  ONCELOG_TRY(assign_settings(bind_cluster_settings(options), settings));
  ONCELOG_TRY(check_fetch_wait(options.replication));
  if (!settings.contains("node.id") && !settings.contains("broker.id"))
    return missing_setting("node.id");
  ONCELOG_TRY_ASSIGN(options.controllers, parse_controllers(settings));
  options.cluster_id = setting_or(settings, kClusterId);
  if (const std::string rack = setting_or(settings, kRack); !rack.empty()) options.rack = rack;
  return options;
}

Status check_single_node_roles(const BrokerSettings& settings) {
  const std::string given = setting_or(settings, kProcessRoles);
  const std::string roles = join_list(split_list(given));
  if (roles.empty() || roles == "broker,controller" || roles == "controller,broker") return {};
  return setting_error(
      kProcessRoles,
      text("invalid value \"{}\" for process.roles: oncelog is only a broker; set it to broker, "
           "and start controllers with kafka-server-start.sh",
           given));
}

std::map<std::string, std::string> describe_cluster_addresses(const ClusterOptions& options) {
  std::vector<std::string> controllers;
  controllers.reserve(options.controllers.size());
  for (const ControllerAddress& controller : options.controllers)
    controllers.push_back(format_endpoint(controller.endpoint));
  std::map<std::string, std::string> described{
      {kProcessRoles, "broker"},
      {"inter.broker.listener.name", options.inter_broker_listener},
      {"controller.listener.names", options.controller_listener},
      {kBootstrapServers, join_list(controllers)}};
  if (options.rack) described.emplace(kRack, *options.rack);
  return described;
}

}  // namespace oncelog::tools::broker
