// Topic administration through librdkafka.
#pragma once

#include <cstdint>
#include <string>

#include "tools/common/kafka_client/client.h"

namespace oncelog::tools::kafka_client {

struct DescribedConfig {
  Properties effective;
  Properties overrides;  ///< the values set on the topic itself
};

struct NewTopic {
  std::string name;
  std::int32_t partitions = 1;
  int replication_factor = -1;  ///< -1: the cluster's default
  Properties config;
};

Status create_topic(const Client& client, const NewTopic& topic, bool validate_only);
/// Asks `broker`, or any broker if it is -1.
Result<DescribedConfig> describe_topic(const Client& client, const std::string& topic,
                                       std::int32_t broker = -1);
Result<DescribedConfig> describe_broker(const Client& client, std::int32_t broker);
/// Checks that the topic's overrides could be replaced. The broker checks permissions first, and
/// then fails with kBusy if the topic does not exist.
Status validate_overrides(const Client& client, const std::string& topic,
                          const Properties& overrides);
/// Sets overrides, or removes those with an empty value. Waits until all brokers report them.
Status alter_topic(const Client& client, const std::string& topic, const Properties& changes);

}  // namespace oncelog::tools::kafka_client
