// Broker settings under Kafka's names: applying them and describing their effect.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/options/broker_options.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/broker/topics/topic_log_options.h"

namespace oncelog::tools::broker {

/// Converts the forms in which Kafka prints its configuration to those that it reads.
BrokerSettings from_printed_form(const BrokerSettings& printed);

/// Whether the settings are those of a member of a cluster: process.roles is exactly "broker".
bool selects_cluster(const BrokerSettings& given);
/// Leaves out listeners and security, for which there is `is_security_name`.
bool is_broker_setting(std::string_view name, bool in_cluster = false);

/// Sets the members of `options` that `given` names. Takes values as Kafka reads them, and as it
/// prints them: "null" if unset, and lists in brackets. `from_file` names the settings that the
/// command line does not override. Errors, as from `setting_error` if one setting causes them:
/// - kInvalidArgument: a name is unknown or a value is invalid.
/// - those of `cluster_options_of` and `read_security`.
Result<std::vector<SettingWarning>> apply_settings(BrokerOptions& options,
                                                   const BrokerSettings& given,
                                                   const std::set<std::string>& from_file = {});

/// Converts dynamic broker settings to the topic settings for which they are the defaults. Values
/// can be invalid, because Kafka's controller stores them unchecked.
TopicDefaults topic_defaults_of(const TopicConfig& broker_config);

/// The defaults in a cluster's metadata, by the names of topic settings.
struct DynamicDefaults {
  TopicConfig broker = {};  ///< of this broker; takes precedence
  TopicConfig cluster = {};
  friend bool operator==(const DynamicDefaults&, const DynamicDefaults&) = default;
};

std::vector<DescribeConfigsResponse::Config> describe_broker_config(const BrokerOptions& options);
/// Every setting of a topic with these overrides, with its source and synonyms.
std::vector<DescribeConfigsResponse::Config> describe_topic_config(
    const BrokerOptions& options, const TopicConfig& config, const DynamicDefaults& dynamic = {});

}  // namespace oncelog::tools::broker
