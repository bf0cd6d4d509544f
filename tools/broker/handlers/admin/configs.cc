// DescribeConfigs, AlterConfigs, IncrementalAlterConfigs.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/net/countdown.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/config_changes.h"
#include "tools/broker/settings/group_settings.h"
#include "tools/broker/settings/replica_config.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/broker/topics/topic_settings.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using ConfigOperation = ChangeConfigsRequest::Operation;

constexpr auto kResourceKey = [](const auto& resource) {
  return std::pair(resource.type, resource.name);
};

DescribeConfigsResponse::Result describe_resource(AdminServices& broker,
                                                  const DescribeConfigsRequest::Resource& resource,
                                                  const DynamicDefaults& dynamic) {
  DescribeConfigsResponse::Result out;
  out.type = resource.type;
  out.name = resource.name;
  const auto type = static_cast<ConfigResource>(resource.type);
  if (type == ConfigResource::kTopic) {
    if (const Topic* const topic = broker.topics().find(resource.name)) {
      const TopicConfig config =
          broker.is_member()
              ? topic->config
              : single_node_config(resource.name, topic->config, broker.options().topic_defaults);
      out.configs = describe_topic_config(broker.options(), config, dynamic);
    } else {
      out.error = check_name(resource.name).ok() ? KafkaError::kUnknownTopicOrPartition
                                                 : KafkaError::kInvalidTopic;
    }
  } else if (type == ConfigResource::kGroup && resource.name.empty()) {
    report(out, {KafkaError::kInvalidRequest, "the group id is empty"});
  } else if (type == ConfigResource::kGroup) {
    out.configs = describe_group_config(broker.options().group.consumer,
                                        broker.image().group_config(resource.name));
  } else if (type != ConfigResource::kBroker) {
    report(out,
           {KafkaError::kInvalidRequest, text("unsupported resource type {}", int{resource.type})});
  } else if (resource.name == std::to_string(broker.options().node_id)) {
    out.configs = describe_broker_config(broker.options());
  } else if (!resource.name.empty()) {  // the empty name means the dynamic defaults
    report(out, {KafkaError::kInvalidRequest,
                 text("expected broker id {}, got {}", broker.options().node_id, resource.name)});
  }
  if (broker.is_member() && type == ConfigResource::kBroker && out.error == KafkaError::kNone)
    add_dynamic_configs(broker, resource.name, out.configs);
  if (resource.keys && !resource.keys->empty()) {
    std::erase_if(out.configs, [&](const auto& config) {
      return std::ranges::count(*resource.keys, config.name) == 0;
    });
  }
  return out;
}

Status change_value(TopicConfig& config, const ChangeConfigsRequest::Change& change,
                    const TopicConfig& defaults) {
  const std::string& name = change.name;
  const auto operation = static_cast<ConfigOperation>(change.operation);
  if (operation == ConfigOperation::kSet) config[name] = change.value.value_or("");
  if (operation == ConfigOperation::kDelete) config.erase(name);
  if (operation == ConfigOperation::kSet || operation == ConfigOperation::kDelete) return {};
  const Setting* const setting = find_topic_setting(name);
  if (setting == nullptr || setting->type != ConfigType::kList) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("cannot append to or subtract from {}: it is not a list", name));
  }
  if (defaults.contains(name)) config.emplace(name, defaults.at(name));
  config.emplace(name, setting->default_value.value_or(""));
  std::vector<std::string> elements = split_list(config.at(name));
  for (const std::string& element : split_list(change.value.value_or(""))) {
    if (operation == ConfigOperation::kSubtract) {
      std::erase(elements, element);
    } else if (!element.empty()) {
      elements.push_back(element);
    }
  }
  config[name] = join_list(elements);
  return {};
}

Refusal check_resource(const ChangeConfigsRequest::Resource& resource) {
  if (static_cast<ConfigResource>(resource.type) == ConfigResource::kGroup) return {};
  if (static_cast<ConfigResource>(resource.type) != ConfigResource::kTopic)
    return {KafkaError::kInvalidRequest,
            "only the configuration of a topic or group can be altered"};
  for (const ChangeConfigsRequest::Change& change : resource.changes) {
    TopicConfig unused;
    if (const Status valid = change_value(unused, change, {}); !valid.ok())
      return refusal_of(valid, KafkaError::kInvalidConfig);
  }
  return refusal_of(check_name(resource.name), resource.name.empty() ? KafkaError::kInvalidRequest
                                                                     : KafkaError::kInvalidTopic);
}

/// With `replace`, overrides that the request does not set are deleted.
void alter_resources(AdminServices& broker, const ChangeConfigsRequest& request, bool replace,
                     const Reply<AlterConfigsResponse>& reply) {
  const auto response = std::make_shared<AlterConfigsResponse>(check_request_form(request));
  const Countdown altered([response, reply] { reply(std::move(*response)); });
  for (std::size_t i = 0; i < request.resources.size(); ++i) {
    const ChangeConfigsRequest::Resource& resource = request.resources[i];
    AlterConfigsResponse::Result& result = response->results[i];
    if (result.error == KafkaError::kNone) report(result, check_resource(resource));
    if (result.error != KafkaError::kNone) continue;
    const auto respond = [&result, end = altered.add()](const Status& status) {
      report(result, refusal_of(status, KafkaError::kInvalidConfig));
      end();
    };
    const bool is_group = static_cast<ConfigResource>(resource.type) == ConfigResource::kGroup;
    const auto change = [&broker, replace, is_group,
                         resource](TopicConfig config) -> Result<TopicConfig> {
      if (replace) config.clear();
      if (is_group) return change_group_config(broker.options(), std::move(config), resource);
      for (const ChangeConfigsRequest::Change& one : resource.changes)
        ONCELOG_TRY(change_value(config, one, broker.options().topic_defaults));
      return config;
    };
    if (request.validate_only) {
      respond(is_group ? change(broker.image().group_config(resource.name)).status()
                       : broker.topic_changes().check_config(resource.name, change).status());
    } else if (is_group) {
      broker.topic_changes().configure_group(resource.name, change, respond);
    } else {
      broker.topic_changes().configure(resource.name, change, respond);
    }
  }
  altered.start();
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the API table passes requests by value.

void describe_configs(AdminServices& broker, const RequestContext&, DescribeConfigsRequest request,
                      Reply<DescribeConfigsResponse> reply) {
  drop_repeated(request.resources, kResourceKey);
  DynamicDefaults dynamic;
  if (broker.is_member()) dynamic = dynamic_defaults_of(broker.image(), broker.options().node_id);
  DescribeConfigsResponse response;
  response.results.reserve(request.resources.size());
  for (const DescribeConfigsRequest::Resource& resource : request.resources) {
    response.results.push_back(describe_resource(broker, resource, dynamic));
    if (request.synonyms) continue;
    for (DescribeConfigsResponse::Config& config : response.results.back().configs)
      config.synonyms.clear();
  }
  reply(std::move(response));
}

void alter_configs(AdminServices& broker, const RequestContext&, AlterConfigsRequest request,
                   Reply<AlterConfigsResponse> reply) {
  alter_resources(broker, as_incremental(std::move(request)), true, reply);
}

void change_configs(AdminServices& broker, const RequestContext&, ChangeConfigsRequest request,
                    Reply<AlterConfigsResponse> reply) {
  alter_resources(broker, request, false, reply);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
