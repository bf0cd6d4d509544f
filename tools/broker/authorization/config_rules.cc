// The rules of DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/authorization/rules.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr auto kTypeAndName = [](const auto& resource) {
  return std::pair(resource.type, resource.name);
};

/// The type of the ACLs that govern a configuration, or kUnknown.
ResourceType acl_type_of(std::int8_t config_type) {
  switch (static_cast<ConfigResource>(config_type)) {
    case ConfigResource::kTopic:
      return ResourceType::kTopic;
    case ConfigResource::kGroup:
      return ResourceType::kGroup;
    case ConfigResource::kBroker:
    case ConfigResource::kBrokerLogger:
    case ConfigResource::kClientMetrics:
      return ResourceType::kCluster;
  }
  return ResourceType::kUnknown;
}

template <class Resource>
std::vector<Resource> take_denied_resources(const Access& access, AclOperation operation,
                                            std::vector<Resource>& resources) {
  return take_refused(resources, [&](const Resource& resource) {
    const ResourceType type = acl_type_of(resource.type);
    if (type == ResourceType::kCluster) return access.allows_cluster(operation);
    return type != ResourceType::kUnknown && access.allows(operation, type, resource.name);
  });
}

Refusal config_denial(std::int8_t config_type) {
  const ResourceType type = acl_type_of(config_type);
  if (type == ResourceType::kTopic)
    return {KafkaError::kTopicAuthorizationFailed, "Topic authorization failed."};
  if (type == ResourceType::kGroup)
    return {KafkaError::kGroupAuthorizationFailed, "Group authorization failed."};
  if (type == ResourceType::kCluster)
    return {KafkaError::kClusterAuthorizationFailed, "Cluster authorization failed."};
  return {KafkaError::kInvalidRequest, text("unsupported resource type {}", int{config_type})};
}

template <class Value>
bool has_repeated_name(const std::vector<Value>& values) {
  return !repeated_keys(values, [](const Value& value) { return value.name; }).empty();
}

// Kafka's brokers make these checks before the controller authorizes the request.

bool is_malformed(const AlterConfigsRequest::Resource& resource) {
  return static_cast<ConfigResource>(resource.type) == ConfigResource::kBrokerLogger ||
         has_repeated_name(resource.configs) ||
         std::ranges::any_of(resource.configs, [](const NamedValue& it) { return !it.value; });
}

bool is_malformed(const ChangeConfigsRequest::Resource& resource) {
  constexpr auto kDelete = static_cast<std::int8_t>(ChangeConfigsRequest::Operation::kDelete);
  return has_repeated_name(resource.changes) ||
         std::ranges::any_of(resource.changes,
                             [](const auto& it) { return !it.value && it.operation != kDelete; });
}

template <class Request>
void authorize_config_changes(const Access& access, Request request,
                              Reply<AlterConfigsResponse> reply,
                              Next<Request, AlterConfigsResponse> next) {
  const auto refused =
      take_denied_resources(access, AclOperation::kAlterConfigs, request.resources);
  const auto repeated = repeated_keys(refused, kTypeAndName);
  std::vector<AlterConfigsResponse::Result> denied;
  for (const auto& resource : refused) {
    Refusal refusal = config_denial(resource.type);
    if (repeated.contains(kTypeAndName(resource))) {
      refusal = {KafkaError::kInvalidRequest, "duplicate resource"};
    } else if (is_malformed(resource)) {
      refusal = {KafkaError::kInvalidRequest,
                 "duplicate config name, null value or unsupported resource type"};
    }
    denied.push_back({refusal.error, refusal.message, resource.type, resource.name});
  }
  next(std::move(request),
       with_appended(std::move(reply), &AlterConfigsResponse::results, std::move(denied)));
}

}  // namespace

void authorize_describe_configs(const Access& access, DescribeConfigsRequest request,
                                Reply<DescribeConfigsResponse> reply,
                                Next<DescribeConfigsRequest, DescribeConfigsResponse> next) {
  drop_repeated(request.resources, kTypeAndName);
  std::vector<DescribeConfigsResponse::Result> denied;
  for (const DescribeConfigsRequest::Resource& resource :
       take_denied_resources(access, AclOperation::kDescribeConfigs, request.resources)) {
    const Refusal refusal = config_denial(resource.type);
    denied.push_back({refusal.error, refusal.message, resource.type, resource.name, {}});
  }
  next(std::move(request),
       with_appended(std::move(reply), &DescribeConfigsResponse::results, std::move(denied)));
}

void authorize_alter_configs(const Access& access, AlterConfigsRequest request,
                             Reply<AlterConfigsResponse> reply,
                             Next<AlterConfigsRequest, AlterConfigsResponse> next) {
  authorize_config_changes(access, std::move(request), std::move(reply), next);
}

void authorize_change_configs(const Access& access, ChangeConfigsRequest request,
                              Reply<AlterConfigsResponse> reply,
                              Next<ChangeConfigsRequest, AlterConfigsResponse> next) {
  authorize_config_changes(access, std::move(request), std::move(reply), next);
}

}  // namespace oncelog::tools::broker
