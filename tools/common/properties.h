// NAME=VALUE settings, and the Java properties files in which Kafka keeps them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/result.h"

#include "storage/internal/java_properties.h"

namespace oncelog::tools {

using Properties = std::map<std::string, std::string>;

/// Parses a configuration file with `parse_java_properties`, and trims the values as Kafka does. A
/// line is read as UTF-8, or as ISO 8859-1 if it is not valid UTF-8; a byte order mark is skipped.
///
/// Errors:
/// - kInvalidArgument: a \u escape is malformed, or the file has NUL bytes, as UTF-16 does.
Result<PropertiesFile> parse_properties(std::string_view contents);

/// Splits a command-line argument at the first '=', without unescaping it.
///
/// Errors:
/// - kInvalidArgument: there is no '=' or no name.
Result<std::pair<std::string, std::string>> parse_property(std::string_view setting);

/// Empty if the property is missing.
std::string value_of(const Properties& properties, const std::string& name);
std::int64_t integer_of(const Properties& properties, const std::string& name,
                        std::int64_t otherwise);
/// Whether cleanup.policy, which defaults to "delete", includes `policy`.
bool has_cleanup_policy(const Properties& config, std::string_view policy);

}  // namespace oncelog::tools
