// The TLS and SASL settings of one listener.
#pragma once

#include <string>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"
#include "tools/broker/settings/listener_settings.h"
#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {

/// Kafka prints this in place of a password.
inline constexpr const char* kHiddenValue = "[hidden]";

/// Settings with the prefix `listener.name.NAME.` take precedence. Reads no file.
/// REQUIRES: `layout.protocols` has `listener`. Errors: as `read_security`.
Result<ListenerSecurity> read_listener_security(SettingsReader& settings,
                                                const ListenerLayout& layout,
                                                const std::string& listener);

/// Errors: kUnsupported for Kerberos and OAuth, and kInvalidArgument for an unknown name.
Result<SaslMechanism> parse_mechanism_setting(const std::string& name, const std::string& value);

}  // namespace oncelog::tools::broker
