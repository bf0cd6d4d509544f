// Kafka's built-in config providers: variables for the environment, files and directories.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/common/properties.h"

namespace oncelog::tools {

/// Whether the setting declares or configures a provider.
inline bool is_provider_setting(const std::string& name) {
  return name == "config.providers" || name.starts_with("config.providers.");
}

/// Replaces each `${PROVIDER:KEY}` and `${PROVIDER:PATH:KEY}` in `value`, with the providers of
/// `settings`. Any other `${...}` is an error, unless `allows_braces` and it has no colon.
/// Errors: kInvalidArgument. They quote only the variables of declared providers.
Result<std::string> resolve_variables(const std::string& value, const Properties& settings,
                                      bool allows_braces);

}  // namespace oncelog::tools
