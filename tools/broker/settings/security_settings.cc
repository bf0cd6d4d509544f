// The authorizer's settings, and the checks that keep a security setting from being dropped.
#include "tools/broker/settings/security_settings.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>
#include <vector>

#include "tools/broker/settings/bound_setting.h"
#include "tools/broker/settings/listener_security.h"
#include "tools/broker/settings/security_setting_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kAuthorizerClass = "authorizer.class.name";
constexpr const char* kSuperUsers = "super.users";
constexpr const char* kAllowEveryone = "allow.everyone.if.no.acl.found";
constexpr const char* kStandardAuthorizer =
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

Status assign_if_set(SettingsReader& settings, const BoundSetting& setting) {
  const std::string value = settings.read(setting.name);
  return value.empty() ? Status() : of_setting(setting.name, setting.assign(value));
}

Status read_super_users(SettingsReader& settings, AuthorizerOptions& authorizer) {
  const std::string list = settings.read(kSuperUsers);
  for (std::size_t begin = 0; begin < list.size();) {
    const std::size_t end = std::min(list.find(';', begin), list.size());
    const std::string_view principal =
        trim_blanks(std::string_view(list).substr(begin, end - begin));
    begin = end + 1;
    if (principal.empty()) continue;
    if (!principal.contains(':')) return invalid_setting_value(kSuperUsers, principal, "User:NAME");
    if (!principal.starts_with("User:") || principal.rfind("User:") != 0 || principal == "User:*") {
      settings.warn({kSuperUsers, text("\"{}\" in super.users is unlikely to match a client; write "
                                       "User:NAME;User:NAME, without wildcards",
                                       principal)});
    }
    authorizer.super_users.emplace(principal);
  }
  return {};
}

Result<AuthorizerOptions> read_authorizer(SettingsReader& settings) {
  AuthorizerOptions authorizer;
  const std::string name = settings.read(kAuthorizerClass);
  authorizer.is_declined = name.empty() && settings.values().contains(kAuthorizerClass);
  if (name.empty()) return authorizer;
  if (name != kStandardAuthorizer) {
    return setting_error(
        kAuthorizerClass,
        text("{} is {}, but oncelog supports only {}", kAuthorizerClass, name, kStandardAuthorizer),
        ErrorCode::kUnsupported);
  }
  authorizer.enabled = true;
  ONCELOG_TRY(read_super_users(settings, authorizer));
  ONCELOG_TRY(assign_if_set(settings, {kAllowEveryone, &authorizer.allow_without_acls}));
  return authorizer;
}

bool has_default_value(const SecuritySetting& setting, std::string_view value) {
  constexpr std::string_view kClass = "class ";  // as Kafka prints the name of one
  if (value.starts_with(kClass)) value.remove_prefix(kClass.size());
  return value.empty() ||
         canonical_value(setting.type, value) == setting.default_value.value_or("");
}

/// Whether a listener that is in use would read the setting.
bool reaches_listener(const SecuritySettingName& name, const ListenerLayout& layout) {
  if (name.mechanism == "GSSAPI" || name.mechanism == "OAUTHBEARER") return false;
  return name.listener.empty() || layout.protocols.contains(name.listener);
}

std::string describe_unknown_name(const std::string& name, const std::string& similar) {
  std::string shown = printable_setting_name(name);
  const auto is_word_letter = [](char letter) {
    return std::isalpha(static_cast<unsigned char>(letter)) != 0 || letter == '_' || letter == '-';
  };
  // A word that is so close to a known name is not a secret.
  if (shown.empty() && !similar.empty() && std::ranges::all_of(name, is_word_letter)) shown = name;
  return text("unknown security setting{}{}; {}", shown.empty() ? "" : " ", shown,
              similar.empty() ? "check its name and prefix, or remove it"
                              : text("did you mean {}?", similar));
}

/// A file may carry settings that only tune a feature, but the command line has no reason to.
Status refuse_unsupported(const SettingsReader& settings, const ListenerLayout& layout) {
  for (const auto& [name, value] : settings.values()) {
    const std::optional<SecuritySettingName> parsed = parse_security_name(name);
    if (!parsed || value.empty()) continue;
    const SecuritySetting& setting = *parsed->setting;
    const bool is_explicit = !settings.is_from_file(name);
    if (is_explicit && setting.default_value == "GSSAPI") {
      for (const std::string& element : split_list(value))
        ONCELOG_TRY(parse_mechanism_setting(name, element));
    }
    if (setting.feature.empty() || has_default_value(setting, value)) continue;
    const bool turns_on = setting.support == SettingSupport::kRefused && value != kHiddenValue &&
                          reaches_listener(*parsed, layout);
    if (!turns_on && !is_explicit) continue;
    return setting_error(
        name, text("{} is set, but oncelog does not support {}; remove it", name, setting.feature),
        ErrorCode::kUnsupported);
  }
  return {};
}

/// A misspelled listener in a prefix would leave the real one without the setting.
Status check_prefixes(const SettingsReader& settings, const ListenerLayout& layout) {
  for (const auto& [name, value] : settings.values()) {
    const std::optional<SecuritySettingName> parsed = parse_security_name(name);
    if (!parsed || parsed->listener.empty() || value.empty() ||
        layout.mentioned.contains(parsed->listener)) {
      continue;
    }
    std::vector<std::string> names;
    names.reserve(layout.protocols.size());
    for (const auto& [listener, protocol] : layout.protocols)
      names.push_back(lower_cased(listener));
    return setting_error(name, text("{} names the unknown listener {}; the listeners are {}", name,
                                    lower_cased(parsed->listener), join_list(names)));
  }
  return {};
}

std::string why_unused(const SecuritySettingName& name, const ListenerLayout& layout) {
  const std::string_view base = name.setting->name;
  if (!name.setting->feature.empty())
    return text("oncelog does not support {}", name.setting->feature);
  if (base == kSuperUsers || base == kAllowEveryone)
    return text("{} is not set, so every client may do anything", kAuthorizerClass);
  if (base == "advertised.listeners") return "listeners does not apply; use --advertise";
  if (layout.controller.empty() && (base.contains("inter.broker") || base.contains("controller"))) {
    return "a single node connects to no other broker or controller";
  }
  if (!name.listener.empty() && !layout.protocols.contains(name.listener))
    return text("the listener {} is not in use", name.listener);
  if (base == "sasl.jaas.config" && name.mechanism.empty())
    return "it needs the prefix listener.name.LISTENER.MECHANISM., as in Kafka";
  return "no listener uses it; see listeners and listener.security.protocol.map";
}

void warn_of_unused(SettingsReader& settings, const ListenerLayout& layout) {
  for (const auto& [name, value] : settings.values()) {
    const std::optional<SecuritySettingName> parsed = parse_security_name(name);
    if (!parsed || settings.was_read(name) || has_default_value(*parsed->setting, value) ||
        parsed->setting->support == SettingSupport::kJvmOnly) {
      continue;
    }
    settings.warn({name, text("{} has no effect: {}", name, why_unused(*parsed, layout))});
  }
}

}  // namespace

Status check_security_names(const SettingsReader& settings) {
  for (const auto& [name, value] : settings.values()) {
    if (parse_security_name(name) || !is_security_name(name)) continue;
    if (value.empty() && !settings.is_from_file(name)) continue;
    return setting_error(name, describe_unknown_name(name, similar_security_name(name)));
  }
  return {};
}

Result<SecurityOptions> read_security(SettingsReader& settings, const ListenerLayout& layout) {
  SecurityOptions security;
  ONCELOG_TRY(refuse_unsupported(settings, layout));
  ONCELOG_TRY_ASSIGN(security.authorizer, read_authorizer(settings));
  if (has_secure_listener(layout)) ONCELOG_TRY(check_prefixes(settings, layout));
  for (const auto& [name, protocol] : layout.protocols) {
    ONCELOG_TRY_ASSIGN(security.listeners[name], read_listener_security(settings, layout, name));
  }
  ONCELOG_TRY(assign_if_set(settings, {"connection.failed.authentication.delay.ms",
                                       &security.failed_authentication_delay_ms}));
  ONCELOG_TRY(assign_if_set(
      settings, {"sasl.server.max.receive.size", &security.sasl_request_bytes_max, {512}}));
  warn_of_unused(settings, layout);
  return security;
}

std::map<std::string, std::string> security_settings_without_secrets(
    const SettingsReader& settings) {
  std::map<std::string, std::string> kept;
  for (const auto& [name, value] : settings.values()) {
    const std::optional<SecuritySettingName> parsed = parse_security_name(name);
    // An unused value was not checked, and may be a secret under the wrong name.
    if (!parsed || parsed->setting->support != SettingSupport::kApplied || !settings.was_read(name))
      continue;
    kept.emplace(name, parsed->setting->type == ConfigType::kPassword ? "" : value);
  }
  return kept;
}

}  // namespace oncelog::tools::broker
