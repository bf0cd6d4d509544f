// NAME=VALUE settings: client properties and topic configuration.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/result.h"

namespace oncelog::tools::migrate {

using Properties = std::map<std::string, std::string>;

/// Splits at the first '='. The error does not quote the text, which may be a password.
Result<std::pair<std::string, std::string>> parse_property(std::string_view setting);
/// One setting per line. Blank lines and lines that start with '#' are ignored.
Result<Properties> parse_properties(std::string_view lines);

/// Empty if the property is missing.
std::string value_of(const Properties& properties, const std::string& name);
std::int64_t integer_of(const Properties& properties, const std::string& name,
                        std::int64_t otherwise);
/// Whether cleanup.policy, which defaults to "delete", includes `policy`.
bool has_cleanup_policy(const Properties& config, std::string_view policy);

}  // namespace oncelog::tools::migrate
