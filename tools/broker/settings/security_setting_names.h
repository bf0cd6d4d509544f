// The names of Kafka's settings for listeners and security, including the unsupported ones.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {

/// The longest prefix that a setting takes: none, `listener.name.NAME.` or
/// `listener.name.NAME.MECHANISM.`.
enum class SettingScope : std::uint8_t { kBroker, kListener, kMechanism };

enum class SettingSupport : std::uint8_t {
  kApplied,
  kAddress,  ///< applied, and described by the code for listeners
  kJvmOnly,  ///< has no counterpart in OpenSSL
  kIgnored,  ///< only tunes `feature`, which another setting turns on
  kRefused,  ///< turns `feature` on unless it is empty or has its default
};

struct SecuritySetting {
  std::string_view name;  ///< with a final dot: all names that start so
  SettingScope scope = SettingScope::kBroker;
  ConfigType type = ConfigType::kString;
  std::optional<std::string_view> default_value = {};
  SettingSupport support = SettingSupport::kApplied;
  std::string_view feature = {};  ///< its name in messages, if it is unsupported
  bool needs_prefix = false;
};

struct SecuritySettingName {
  const SecuritySetting* setting = nullptr;  ///< never null
  std::string listener = {};                 ///< of the prefix, in upper case
  std::string mechanism = {};                ///< of the prefix, in upper case
};

/// The number of letters to insert, delete or replace. It is exact up to 100.
std::size_t edit_distance(std::string_view left, std::string_view right);
/// Undoes the spelling of environment variables, and drops quotes and invisible characters.
std::string normalized_setting_name(std::string_view name);

std::span<const SecuritySetting> security_settings();
/// Nothing if the name is unknown or its prefix is not allowed.
std::optional<SecuritySettingName> parse_security_name(std::string_view name);
/// The known name that differs only by a typing mistake, or an empty string.
std::string similar_security_name(std::string_view name);
/// Whether the name is known, similar to a known one, or in their namespaces, such as `ssl.`.
/// Such a setting must not be dropped as merely unsupported.
bool is_security_name(std::string_view name);

}  // namespace oncelog::tools::broker
