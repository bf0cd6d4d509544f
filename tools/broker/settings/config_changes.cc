// The checks that need no knowledge of the settings.
#include "tools/broker/settings/config_changes.h"

#include <utility>

#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using ConfigOperation = ChangeConfigsRequest::Operation;

Refusal check_resource_form(const ChangeConfigsRequest::Resource& resource) {
  if (!repeated_keys(resource.changes, [](const auto& change) { return change.name; }).empty())
    return {KafkaError::kInvalidRequest, "duplicate config name"};
  for (const ChangeConfigsRequest::Change& change : resource.changes) {
    const auto operation = static_cast<ConfigOperation>(change.operation);
    if (operation < ConfigOperation::kSet || operation > ConfigOperation::kSubtract)
      return {KafkaError::kInvalidRequest, text("unknown operation {}", int{change.operation})};
    if (!change.value && operation != ConfigOperation::kDelete)
      return {KafkaError::kInvalidRequest, text("null value for {}", change.name)};
  }
  return {};
}

}  // namespace

ChangeConfigsRequest as_incremental(AlterConfigsRequest request) {
  ChangeConfigsRequest sets{{}, request.validate_only};
  for (AlterConfigsRequest::Resource& resource : request.resources) {
    sets.resources.push_back({resource.type, std::move(resource.name), {}});
    for (NamedValue& one : resource.configs) {
      sets.resources.back().changes.push_back({std::move(one.name),
                                               static_cast<std::int8_t>(ConfigOperation::kSet),
                                               std::move(one.value)});
    }
  }
  return sets;
}

AlterConfigsResponse check_request_form(const ChangeConfigsRequest& request) {
  const auto key_of = [](const auto& resource) { return std::pair(resource.type, resource.name); };
  const auto repeated = repeated_keys(request.resources, key_of);
  AlterConfigsResponse response;
  response.results.reserve(request.resources.size());
  for (const ChangeConfigsRequest::Resource& resource : request.resources) {
    const Refusal refusal = repeated.contains(key_of(resource))
                                ? Refusal{KafkaError::kInvalidRequest, "duplicate resource"}
                                : check_resource_form(resource);
    response.results.push_back({refusal.error, refusal.message, resource.type, resource.name});
  }
  return response;
}

}  // namespace oncelog::tools::broker
