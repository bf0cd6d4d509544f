// Broker settings under Kafka's names: applying them and describing their effect.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/broker.h"
#include "tools/broker/protocol/messages/configs.h"

namespace oncelog::tools::broker {

bool is_broker_setting(std::string_view name);

/// Sets the members of `options` that `given` names. Takes values as Kafka reads them, and as it
/// prints them: "null" if unset, and lists in brackets. Errors:
/// - kInvalidArgument: a name is unknown or a value is invalid.
Status apply_settings(BrokerOptions& options, const BrokerSettings& given);

std::vector<DescribeConfigsResponse::Config> describe_broker_config(const BrokerOptions& options);
/// Every setting of a topic with these overrides, with its source and synonyms.
std::vector<DescribeConfigsResponse::Config> describe_topic_config(const BrokerOptions& options,
                                                                   const TopicConfig& config);

}  // namespace oncelog::tools::broker
