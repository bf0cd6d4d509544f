// The broker settings that Kafka 4.4 can and cannot change at run time.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {

/// The widest scope in which a setting can be changed.
enum class UpdateScope : std::uint8_t { kCluster, kBroker, kListener };

struct DynamicSetting {
  Setting setting;
  UpdateScope scope = UpdateScope::kCluster;
};

/// `name` has no listener prefix. The default of a topic setting has a type but no range here.
std::optional<DynamicSetting> find_dynamic_setting(std::string_view name);
/// Whether Kafka knows the name and reads it only at startup.
bool is_read_only_setting(std::string_view name);

}  // namespace oncelog::tools::broker
