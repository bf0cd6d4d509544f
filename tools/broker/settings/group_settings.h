// The group.consumer.* settings, and their overrides for single groups.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/broker/options/broker_options.h"
#include "tools/broker/options/group_options.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/settings/bound_setting.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

inline constexpr const char* kGroupAssignors = "group.consumer.assignors";
inline constexpr const char* kGroupMigrationPolicy = "group.consumer.migration.policy";

/// All but the two settings above.
std::vector<BoundSetting> bind_group_settings(ConsumerGroupOptions& options);
/// Reads those two, and checks the bound ones against each other. Errors: as from `setting_error`.
Result<std::vector<SettingWarning>> apply_group_settings(ConsumerGroupOptions& options,
                                                         const BrokerSettings& settings);
std::string migration_policy_of(const ConsumerGroupOptions& options);

/// An override outside the broker's range counts as the nearest bound.
ConsumerGroupOptions with_overrides(ConsumerGroupOptions options, const TopicConfig& overrides);
/// Returns the new overrides. In a cluster, names that only Java brokers use are left to the
/// controller. Errors: kInvalidArgument.
Result<TopicConfig> change_group_config(const BrokerOptions& options, TopicConfig overrides,
                                        const ChangeConfigsRequest::Resource& resource);
std::vector<DescribeConfigsResponse::Config> describe_group_config(
    const ConsumerGroupOptions& options, TopicConfig overrides);

}  // namespace oncelog::tools::broker
