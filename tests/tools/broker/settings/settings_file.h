// Applies settings as `serve` does.
#pragma once

#include <set>
#include <string>

#include "tools/broker/settings/broker_settings.h"

namespace oncelog::tools::broker {

inline constexpr const char* kAuthorizerName =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

struct Applied {
  BrokerOptions options;
  std::string error;     ///< "SETTING: MESSAGE"; empty on success
  std::string warnings;  ///< one per line
};

inline Applied apply_file(const BrokerSettings& file, BrokerSettings overrides = {}) {
  std::set<std::string> from_file;
  for (const auto& entry : file) {
    if (overrides.insert(entry).second) from_file.insert(entry.first);
  }
  Applied applied;
  const auto warnings = apply_settings(applied.options, overrides, from_file);
  if (!warnings.ok()) {
    applied.error = warnings.error().path + ": " + warnings.error().message;
    return applied;
  }
  for (const SettingWarning& warning : *warnings)
    applied.warnings += warning.message + '\n';
  return applied;
}

}  // namespace oncelog::tools::broker
