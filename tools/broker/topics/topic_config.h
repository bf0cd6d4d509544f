// Topic settings: Kafka's names, types, defaults and ranges, and their effect on a log.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/result.h"

#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

/// Numbered as in the protocol.
enum class ConfigType : std::int8_t {
  kBoolean = 1,
  kString = 2,
  kInt = 3,
  kLong = 5,
  kDouble = 6,
  kList = 7,
  kPassword = 9
};

struct Setting {
  std::string_view name;
  ConfigType type = ConfigType::kString;
  std::optional<std::string_view> default_value = {};  ///< none: described only when it is set
  std::int64_t min = INT64_MIN;
  std::int64_t max = INT64_MAX;
};

/// With the defaults of a single node, which deletes no record unless a retention is set.
std::span<const Setting> topic_settings();
/// Null if the name is unknown.
const Setting* find_topic_setting(std::string_view name);

std::string_view trim_blanks(std::string_view value);
/// The trimmed elements of a comma-separated list.
std::vector<std::string> split_list(std::string_view list);
/// Omits repeated elements.
std::string join_list(const std::vector<std::string>& elements);
std::optional<std::int64_t> parse_integer(std::string_view value);
/// Accepts all that Java's Double.parseDouble does, such as "1e3", ".5d" and "Infinity".
std::optional<double> parse_double(std::string_view value);
/// The value as Kafka prints it after parsing; nothing if it is not of that type.
std::optional<std::string> canonical_value(ConfigType type, std::string_view value);
/// Checks type and range, and returns the canonical value. Errors: kInvalidArgument.
Result<std::string> check_value(const Setting& setting, std::string_view value);

/// Applies Kafka's rules to a topic's new overrides. Values that are unchanged from `previous` may
/// have been stored under older rules, and are kept. See also `check_tiered_config`.
/// Errors: kInvalidArgument.
Status check_topic_config(const TopicConfig& config, const TopicConfig& previous,
                          const TopicConfig& defaults);

/// Applies `defaults` and then `config` to `base`, ignoring names that have no effect on a log.
/// Errors: kInvalidArgument if a value is invalid.
Result<LogOptions> log_options_of(LogOptions base, TopicConfig config, const TopicConfig& defaults);

/// Removes from a topic's options those that could make a coordinator's write fail or change its
/// records, such as a lower max.message.bytes than the default.
LogOptions for_internal_topic(LogOptions options);

}  // namespace oncelog::tools::broker
