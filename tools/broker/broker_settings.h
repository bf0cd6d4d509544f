// Broker settings under Kafka's names: reading them, applying them and describing their effect.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/broker.h"
#include "tools/broker/protocol/messages/configs.h"

namespace oncelog::tools::broker {

/// Parses a Java properties file such as server.properties. A later line overrides an earlier one.
/// Errors: kInvalidArgument, with the line number.
Result<BrokerSettings> parse_properties(std::string_view contents);

bool is_broker_setting(std::string_view name);

/// Sets the members of `options` that `settings` name. Errors:
/// - kInvalidArgument: a name is unknown or a value is invalid.
Status apply_settings(BrokerOptions& options, const BrokerSettings& settings);

std::vector<DescribeConfigsResponse::Config> describe_broker_config(const BrokerOptions& options);
/// Every setting of a topic with these overrides, with its source and synonyms.
std::vector<DescribeConfigsResponse::Config> describe_topic_config(const BrokerOptions& options,
                                                                   const TopicConfig& config);

}  // namespace oncelog::tools::broker
