// Kafka's settings for TLS, SASL and authorization.
#pragma once

#include <map>
#include <string>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"
#include "tools/broker/settings/listener_settings.h"
#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {

/// Refuses the unknown names for which `is_security_name` holds, unless the command line
/// empties them. Call it first, because a misspelled name
/// explains later errors. Errors: kInvalidArgument.
Status check_security_names(const SettingsReader& settings);

/// Warns of each security setting that has no effect. No error or warning quotes a secret.
/// Errors, as from `setting_error`:
/// - kInvalidArgument: a value is invalid or missing.
/// - kUnsupported: a setting turns on a feature that oncelog lacks, such as Kerberos.
Result<SecurityOptions> read_security(SettingsReader& settings, const ListenerLayout& layout);

/// The supported security settings, with empty values in place of secrets.
std::map<std::string, std::string> security_settings_without_secrets(
    const SettingsReader& settings);

}  // namespace oncelog::tools::broker
