// DescribeConfigs, AlterConfigs, IncrementalAlterConfigs.
#include <algorithm>
#include <array>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/handlers.h"
#include "tools/broker/repeated.h"
#include "tools/broker/topic_defaults.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using Described = DescribeConfigsResponse::Config;

Described describe_value(std::string_view name, std::string value, ConfigSource source) {
  Described out;
  out.name = name;
  out.value = std::move(value);
  out.is_default = source == ConfigSource::kDefault;
  out.source = static_cast<std::int8_t>(source);
  out.synonyms.push_back({out.name, out.value, out.source});
  return out;
}

std::vector<Described> describe_topic(const TopicConfig& config) {
  std::vector<Described> out;
  out.reserve(kTopicDefaults.size());
  for (const TopicDefault& known : kTopicDefaults) {
    const auto set = config.find(std::string(known.name));
    out.push_back(set == config.end()
                      ? describe_value(known.name, std::string(known.value), ConfigSource::kDefault)
                      : describe_value(known.name, set->second, ConfigSource::kTopic));
    out.back().type = static_cast<std::int8_t>(known.type);
  }
  return out;
}

std::vector<Described> describe_broker(const BrokerOptions& options) {
  const std::array values{
      std::pair("auto.create.topics.enable", text("{}", options.auto_create)),
      std::pair("broker.id", text("{}", options.node_id)),
      std::pair("log.dirs", options.data_dir),
      std::pair("num.partitions", text("{}", options.partitions)),
  };
  std::vector<Described> out;
  out.reserve(values.size());
  for (const auto& [name, value] : values) {
    out.push_back(describe_value(name, value, ConfigSource::kBroker));
    out.back().read_only = true;
  }
  return out;
}

DescribeConfigsResponse::Result describe_resource(
    const Broker& broker, const Topics& topics, const DescribeConfigsRequest::Resource& resource) {
  DescribeConfigsResponse::Result out;
  out.type = resource.type;
  out.name = resource.name;
  if (resource.type == static_cast<std::int8_t>(ResourceType::kTopic)) {
    const Topic* const topic = topics.find(resource.name);
    if (topic == nullptr) {
      out.error = KafkaError::kUnknownTopicOrPartition;
    } else {
      out.configs = describe_topic(topic->config);
    }
  } else if (resource.type == static_cast<std::int8_t>(ResourceType::kBroker)) {
    out.configs = describe_broker(broker.options());
  } else {
    out.error = KafkaError::kInvalidRequest;
    out.message = text("unsupported resource type {}", int{resource.type});
  }
  if (resource.keys) {
    std::erase_if(out.configs, [&](const Described& config) {
      return std::find(resource.keys->begin(), resource.keys->end(), config.name) ==
             resource.keys->end();
    });
  }
  return out;
}

/// Adds `words` to a list, or takes them out of it.
std::string change_list(std::string_view list, std::string_view words, bool add) {
  const auto split = [](std::string_view rest) {
    std::vector<std::string> out;
    while (!rest.empty()) {
      out.emplace_back(rest.substr(0, rest.find(',')));
      rest.remove_prefix(std::min(rest.size(), out.back().size() + 1));
    }
    return out;
  };
  std::vector<std::string> now = split(list);
  for (const std::string& word : split(words)) {
    std::erase(now, word);
    if (add) now.push_back(word);
  }
  std::string joined;
  for (const std::string& word : now)
    joined += (joined.empty() ? "" : ",") + word;
  return joined;
}

TopicConfig change_values(TopicConfig config,
                          const std::vector<ChangeConfigsRequest::Change>& changes) {
  using Operation = ChangeConfigsRequest::Operation;
  for (const ChangeConfigsRequest::Change& change : changes) {
    const std::string value = change.value.value_or("");
    const auto operation = static_cast<Operation>(change.operation);
    if (operation == Operation::kSet) {
      config[change.name] = value;
    } else if (operation == Operation::kDelete) {
      config.erase(change.name);
    } else {
      const std::string now = config.contains(change.name)
                                  ? config[change.name]
                                  : std::string(default_of(change.name).value_or(""));
      config[change.name] = change_list(now, value, operation == Operation::kAppend);
    }
  }
  return config;
}

/// Applies `change_of(resource)` to each topic, then answers.
template <class Request, class ChangeOf>
void alter(Broker& broker, const Request& request, const Reply<AlterConfigsResponse>& reply,
           const ChangeOf& change_of) {
  struct Pending {
    AlterConfigsResponse response;
    std::size_t left = 1;
  };
  const auto pending = std::make_shared<Pending>();
  const auto finish_one = [pending, reply] {
    if (--pending->left == 0) reply(std::move(pending->response));
  };
  pending->response.results.reserve(request.resources.size());
  for (const auto& resource : request.resources) {
    AlterConfigsResponse::Result& result = pending->response.results.emplace_back();
    result.type = resource.type;
    result.name = resource.name;
    if (resource.type != static_cast<std::int8_t>(ResourceType::kTopic)) {
      result.error = KafkaError::kInvalidRequest;
      result.message = "only topic configurations can be altered";
      continue;
    }
    const auto tell = [&result, finish_one](const Status& status) {
      const bool is_invalid = !status.ok() && status.error().code == ErrorCode::kInvalidArgument;
      result.error = is_invalid ? KafkaError::kInvalidConfig : error_of(status);
      if (!status.ok()) result.message = to_string(status.error());
      finish_one();
    };
    ++pending->left;
    const Topics::ConfigChange change = change_of(resource);
    if (request.validate_only) {
      tell(broker.topics().check_config(resource.name, change));
    } else {
      broker.topics().configure(resource.name, change, tell);
    }
  }
  finish_one();
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void describe_configs(Broker& broker, const RequestContext&, DescribeConfigsRequest request,
                      Reply<DescribeConfigsResponse> reply) {
  drop_repeated(request.resources, [](const DescribeConfigsRequest::Resource& resource) {
    return std::pair(resource.type, resource.name);
  });
  DescribeConfigsResponse response;
  response.results.reserve(request.resources.size());
  for (const DescribeConfigsRequest::Resource& resource : request.resources) {
    response.results.push_back(describe_resource(broker, broker.topics(), resource));
    if (request.synonyms) continue;
    for (Described& config : response.results.back().configs)
      config.synonyms.clear();
  }
  reply(std::move(response));
}

void alter_configs(Broker& broker, const RequestContext&, AlterConfigsRequest request,
                   Reply<AlterConfigsResponse> reply) {
  alter(broker, request, reply, [](const AlterConfigsRequest::Resource& resource) {
    TopicConfig config;
    for (const NamedValue& one : resource.configs)
      config[one.name] = one.value.value_or("");
    return [config](const TopicConfig&) { return config; };
  });
}

void change_configs(Broker& broker, const RequestContext&, ChangeConfigsRequest request,
                    Reply<AlterConfigsResponse> reply) {
  alter(broker, request, reply, [](const ChangeConfigsRequest::Resource& resource) {
    return [changes = resource.changes](TopicConfig now) {
      return change_values(std::move(now), changes);
    };
  });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
