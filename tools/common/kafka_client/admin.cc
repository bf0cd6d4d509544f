// Blocking wrappers for librdkafka's admin requests.
#include "tools/common/kafka_client/admin.h"

#include <array>
#include <cstddef>
#include <span>
#include <utility>

#include "tools/common/kafka_client/admin_request.h"
#include "tools/common/text.h"

namespace oncelog::tools::kafka_client {
namespace {

Result<DescribedConfig> describe_resource(const Client& client, rd_kafka_ResourceType_t type,
                                          const std::string& name, std::int32_t broker) {
  AdminRequest request(client, text("read the configuration of {}", name));
  if (broker >= 0) rd().rd_kafka_AdminOptions_set_broker(request.options(), broker, nullptr, 0);
  rd_kafka_ConfigResource_t* resource = rd().rd_kafka_ConfigResource_new(type, name.c_str());
  rd().rd_kafka_DescribeConfigs(client.get(), &resource, 1, request.options(), request.queue());
  rd().rd_kafka_ConfigResource_destroy(resource);
  ONCELOG_TRY_ASSIGN(const auto* const result,
                     request.await(rd().rd_kafka_DescribeConfigs_result_resources));
  ONCELOG_TRY(request.check(rd().rd_kafka_ConfigResource_error(result),
                            rd().rd_kafka_ConfigResource_error_string(result)));
  std::size_t count = 0;
  const auto** const entries = rd().rd_kafka_ConfigResource_configs(result, &count);
  DescribedConfig out;
  for (const rd_kafka_ConfigEntry_t* const entry : std::span(entries, count)) {
    const char* const key = rd().rd_kafka_ConfigEntry_name(entry);
    const char* const value = rd().rd_kafka_ConfigEntry_value(entry);
    if (value == nullptr) continue;
    out.effective[key] = value;
    if (rd().rd_kafka_ConfigEntry_source(entry) == RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG)
      out.overrides[key] = value;
  }
  return out;
}

Status replace_overrides(const Client& client, const std::string& topic,
                         const Properties& overrides, bool validate_only) {
  AdminRequest request(client, text("change the configuration of {}", topic));
  rd().rd_kafka_AdminOptions_set_validate_only(request.options(), validate_only ? 1 : 0, nullptr,
                                               0);
  rd_kafka_ConfigResource_t* resource =
      rd().rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, topic.c_str());
  for (const auto& [name, value] : overrides)
    rd().rd_kafka_ConfigResource_set_config(resource, name.c_str(), value.c_str());
  rd().rd_kafka_AlterConfigs(client.get(), &resource, 1, request.options(), request.queue());
  rd().rd_kafka_ConfigResource_destroy(resource);
  ONCELOG_TRY_ASSIGN(const auto* const result,
                     request.await(rd().rd_kafka_AlterConfigs_result_resources));
  return request.check(rd().rd_kafka_ConfigResource_error(result),
                       rd().rd_kafka_ConfigResource_error_string(result));
}

Status check_propagated(const Client& client, const std::string& topic, const Properties& changes) {
  ONCELOG_TRY_ASSIGN(const ClusterLayout layout, client.layout());
  for (const std::int32_t broker : layout.brokers) {
    ONCELOG_TRY_ASSIGN(const DescribedConfig config, describe_topic(client, topic, broker));
    for (const auto& [name, value] : changes) {
      if (value_of(config.overrides, name) == value) continue;
      return make_error(ErrorCode::kBusy,
                        text("broker {} has not applied {}={} to {}", broker, name, value, topic));
    }
  }
  return {};
}

}  // namespace

Status create_topic(const Client& client, const NewTopic& topic, bool validate_only) {
  AdminRequest request(client, text("create topic {}", topic.name));
  rd().rd_kafka_AdminOptions_set_validate_only(request.options(), validate_only ? 1 : 0, nullptr,
                                               0);
  std::array<char, 512> reason{};
  rd_kafka_NewTopic_t* created = rd().rd_kafka_NewTopic_new(
      topic.name.c_str(), topic.partitions, topic.replication_factor, reason.data(), reason.size());
  if (created == nullptr) return request.check(RD_KAFKA_RESP_ERR__INVALID_ARG, reason.data());
  for (const auto& [name, value] : topic.config)
    rd().rd_kafka_NewTopic_set_config(created, name.c_str(), value.c_str());
  rd().rd_kafka_CreateTopics(client.get(), &created, 1, request.options(), request.queue());
  rd().rd_kafka_NewTopic_destroy(created);
  ONCELOG_TRY_ASSIGN(const auto* const result,
                     request.await(rd().rd_kafka_CreateTopics_result_topics));
  const rd_kafka_resp_err_t code = rd().rd_kafka_topic_result_error(result);
  const char* const detail = rd().rd_kafka_topic_result_error_string(result);
  if (code == RD_KAFKA_RESP_ERR_TOPIC_ALREADY_EXISTS)
    return make_error(ErrorCode::kBusy, text("topic {} was created concurrently", topic.name));
  if (code == RD_KAFKA_RESP_ERR_INVALID_CONFIG && detail != nullptr)
    return request.check(code, text("{}; correct it with --topic-config", detail).c_str());
  return request.check(code, detail);
}

Result<DescribedConfig> describe_topic(const Client& client, const std::string& topic,
                                       std::int32_t broker) {
  return describe_resource(client, RD_KAFKA_RESOURCE_TOPIC, topic, broker);
}

Result<DescribedConfig> describe_broker(const Client& client, std::int32_t broker) {
  return describe_resource(client, RD_KAFKA_RESOURCE_BROKER, std::to_string(broker), broker);
}

Status validate_overrides(const Client& client, const std::string& topic,
                          const Properties& overrides) {
  return replace_overrides(client, topic, overrides, true);
}

Status alter_topic(const Client& client, const std::string& topic, const Properties& changes) {
  if (changes.empty()) return {};
  // librdkafka 2.0 has no IncrementalAlterConfigs, and AlterConfigs replaces all overrides.
  ONCELOG_TRY_ASSIGN(DescribedConfig config, describe_topic(client, topic));
  for (const auto& [name, value] : changes) {
    config.overrides[name] = value;
    if (value.empty()) config.overrides.erase(name);
  }
  ONCELOG_TRY(replace_overrides(client, topic, config.overrides, false));
  return retry_while_busy(client.timeout_ms(),
                          [&] { return check_propagated(client, topic, changes); });
}

}  // namespace oncelog::tools::kafka_client
