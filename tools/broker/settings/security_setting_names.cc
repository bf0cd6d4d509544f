// The table of security settings, their prefixes, and the search for misspelled names.
#include "tools/broker/settings/security_setting_names.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>
#include <numeric>
#include <utility>
#include <vector>

#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr std::size_t kTyposMax = 2;
constexpr std::string_view kImageVariables = "the variables of a container image's start script";

constexpr SecuritySetting applied_setting(std::string_view name, SettingScope scope,
                                          ConfigType type,
                                          std::optional<std::string_view> default_value = {}) {
  return {name, scope, type, default_value};
}

constexpr SecuritySetting tls_setting(std::string_view name, ConfigType type,
                                      std::optional<std::string_view> default_value = {}) {
  return {name, SettingScope::kListener, type, default_value};
}

constexpr SecuritySetting address_setting(std::string_view name, ConfigType type) {
  return {name, SettingScope::kBroker, type, {}, SettingSupport::kAddress};
}

constexpr SecuritySetting jvm_setting(std::string_view name) {
  return {name, SettingScope::kListener, ConfigType::kString, {}, SettingSupport::kJvmOnly};
}

constexpr SecuritySetting ignored_setting(std::string_view name, std::string_view feature) {
  return {name, SettingScope::kMechanism, ConfigType::kString,
          {},   SettingSupport::kIgnored, feature};
}

constexpr SecuritySetting refused_setting(std::string_view name, std::string_view feature,
                                          std::optional<std::string_view> default_value = {},
                                          ConfigType type = ConfigType::kString) {
  return {name, SettingScope::kMechanism, type, default_value, SettingSupport::kRefused, feature};
}

/// Without a prefix, it is an ordinary setting.
constexpr SecuritySetting listener_limit(std::string_view name) {
  SecuritySetting setting = ignored_setting(name, "limits for single listeners");
  setting.needs_prefix = true;
  return setting;
}

// The first match applies.
constexpr auto kSecuritySettings = std::to_array<SecuritySetting>({
    address_setting("listeners", ConfigType::kList),
    address_setting("advertised.listeners", ConfigType::kList),
    address_setting("listener.security.protocol.map", ConfigType::kString),
    address_setting("controller.listener.names", ConfigType::kList),
    address_setting("inter.broker.listener.name", ConfigType::kString),
    applied_setting("security.inter.broker.protocol", SettingScope::kBroker, ConfigType::kString,
                    "PLAINTEXT"),
    applied_setting("authorizer.class.name", SettingScope::kBroker, ConfigType::kString, ""),
    applied_setting("super.users", SettingScope::kBroker, ConfigType::kString),
    applied_setting("allow.everyone.if.no.acl.found", SettingScope::kBroker, ConfigType::kBoolean,
                    "false"),
    applied_setting("connection.failed.authentication.delay.ms", SettingScope::kBroker,
                    ConfigType::kInt, "100"),
    applied_setting("connections.max.reauth.ms", SettingScope::kMechanism, ConfigType::kLong, "0"),
    applied_setting("sasl.enabled.mechanisms", SettingScope::kListener, ConfigType::kList,
                    "GSSAPI"),
    applied_setting("sasl.jaas.config", SettingScope::kMechanism, ConfigType::kPassword),
    applied_setting("sasl.mechanism.controller.protocol", SettingScope::kBroker,
                    ConfigType::kString, "GSSAPI"),
    applied_setting("sasl.mechanism.inter.broker.protocol", SettingScope::kBroker,
                    ConfigType::kString, "GSSAPI"),
    applied_setting("sasl.server.max.receive.size", SettingScope::kBroker, ConfigType::kInt,
                    "16384"),
    tls_setting("ssl.cipher.suites", ConfigType::kList, ""),
    tls_setting("ssl.client.auth", ConfigType::kString, "none"),
    tls_setting("ssl.enabled.protocols", ConfigType::kList, "TLSv1.2,TLSv1.3"),
    tls_setting("ssl.endpoint.identification.algorithm", ConfigType::kString, "https"),
    tls_setting("ssl.key.password", ConfigType::kPassword),
    tls_setting("ssl.keystore.certificate.chain", ConfigType::kPassword),
    tls_setting("ssl.keystore.key", ConfigType::kPassword),
    tls_setting("ssl.keystore.location", ConfigType::kString),
    tls_setting("ssl.keystore.password", ConfigType::kPassword),
    tls_setting("ssl.keystore.type", ConfigType::kString, "JKS"),
    tls_setting("ssl.principal.mapping.rules", ConfigType::kString, "DEFAULT"),
    tls_setting("ssl.protocol", ConfigType::kString, "TLSv1.3"),
    tls_setting("ssl.truststore.certificates", ConfigType::kPassword),
    tls_setting("ssl.truststore.location", ConfigType::kString),
    tls_setting("ssl.truststore.password", ConfigType::kPassword),
    tls_setting("ssl.truststore.type", ConfigType::kString, "JKS"),
    jvm_setting("ssl.allow.dn.changes"),
    jvm_setting("ssl.allow.san.changes"),
    jvm_setting("ssl.keymanager.algorithm"),
    jvm_setting("ssl.secure.random.implementation"),
    jvm_setting("ssl.trustmanager.algorithm"),
    refused_setting("client.quota.callback.class", "quotas"),
    refused_setting("quota.consumer.default", "quotas", "9223372036854775807"),
    refused_setting("quota.producer.default", "quotas", "9223372036854775807"),
    refused_setting("delegation.token.master.key", "delegation tokens"),
    refused_setting("delegation.token.secret.key", "delegation tokens"),
    refused_setting("principal.builder.class", "custom principal builders",
                    "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"),
    refused_setting("sasl.client.callback.handler.class", "custom callback handlers"),
    refused_setting("sasl.login.callback.handler.class", "custom callback handlers"),
    refused_setting("sasl.server.callback.handler.class", "custom callback handlers"),
    refused_setting("sasl.login.class", "custom login classes"),
    refused_setting("security.providers", "Java security providers"),
    refused_setting("ssl.provider", "Java security providers"),
    refused_setting("ssl.engine.factory.class", "custom SSL engine factories",
                    "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory"),
    ignored_setting("ssl.key.credentials", kImageVariables),
    ignored_setting("ssl.keystore.credentials", kImageVariables),
    ignored_setting("ssl.keystore.filename", kImageVariables),
    ignored_setting("ssl.truststore.credentials", kImageVariables),
    ignored_setting("ssl.truststore.filename", kImageVariables),
    ignored_setting("delegation.token.", "delegation tokens"),
    ignored_setting("sasl.kerberos.", "Kerberos"),
    ignored_setting("sasl.login.", "OAuth"),
    ignored_setting("sasl.oauthbearer.", "OAuth"),
    ignored_setting("sasl.mechanism", "client settings in a broker's configuration"),
    ignored_setting("security.protocol", "client settings in a broker's configuration"),
    listener_limit("max.connections"),
    ignored_setting("max.connection.creation.rate", "connection quotas, apart from --connections"),
    listener_limit("num.network.threads"),
});

const SecuritySetting* find_security_setting(std::string_view name, SettingScope prefix) {
  const auto* const found = std::ranges::find_if(kSecuritySettings, [&](const auto& setting) {
    return setting.name.ends_with('.') ? name.starts_with(setting.name) : name == setting.name;
  });
  if (found == kSecuritySettings.end() || found->scope < prefix) return nullptr;
  return prefix == SettingScope::kBroker && found->needs_prefix ? nullptr : found;
}

/// `rest` follows the name of the listener.
std::optional<SecuritySettingName> parse_after_listener(std::string_view rest) {
  if (const SecuritySetting* const setting = find_security_setting(rest, SettingScope::kListener))
    return SecuritySettingName{setting};
  for (const std::string_view prefix :
       {"plain.", "scram-sha-256.", "scram-sha-512.", "gssapi.", "oauthbearer."}) {
    if (!rest.starts_with(prefix)) continue;
    const SecuritySetting* const setting =
        find_security_setting(rest.substr(prefix.size()), SettingScope::kMechanism);
    if (setting != nullptr)
      return SecuritySettingName{setting, {}, upper_cased(prefix.substr(0, prefix.size() - 1))};
  }
  return std::nullopt;
}

}  // namespace

std::size_t edit_distance(std::string_view left, std::string_view right) {
  constexpr std::size_t kDifferenceMax = 100;  // a malformed file can have a name of megabytes
  if (left.size() > right.size() + kDifferenceMax || right.size() > left.size() + kDifferenceMax)
    return kDifferenceMax;
  std::vector<std::size_t> row(right.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : left) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 0; i < right.size(); ++i) {
      const std::size_t replaced = diagonal + (letter == right[i] ? 0U : 1U);
      diagonal = std::exchange(row[i + 1], std::min({replaced, row[i] + 1, row[i + 1] + 1}));
    }
  }
  return row.at(right.size());
}

std::string normalized_setting_name(std::string_view name) {
  std::string out;
  for (const char letter : lower_cased(name)) {
    if (std::isalnum(static_cast<unsigned char>(letter)) != 0) out += letter;
    if (letter == '.' || letter == '_' || letter == '-') out += '.';
  }
  return out.starts_with("kafka.") ? out.substr(out.find('.') + 1) : out;
}

std::span<const SecuritySetting> security_settings() {
  return kSecuritySettings;
}

std::optional<SecuritySettingName> parse_security_name(std::string_view name) {
  if (const SecuritySetting* const setting = find_security_setting(name, SettingScope::kBroker))
    return SecuritySettingName{setting};
  // Kafka would ignore a prefix with capitals.
  if (!name.starts_with(kListenerPrefix) || name != lower_cased(name)) return std::nullopt;
  name.remove_prefix(kListenerPrefix.size());
  // A listener's name may have dots.
  for (std::size_t dot = name.find('.', 1); dot != std::string_view::npos;
       dot = name.find('.', dot + 1)) {
    std::optional<SecuritySettingName> parsed = parse_after_listener(name.substr(dot + 1));
    if (!parsed) continue;
    parsed->listener = upper_cased(name.substr(0, dot));
    return parsed;
  }
  return std::nullopt;
}

std::string similar_security_name(std::string_view name) {
  if (parse_security_name(lower_cased(name))) return lower_cased(name);
  const std::string normalized = normalized_setting_name(name);
  std::string_view nearest;
  std::size_t least = kTyposMax + 1;
  for (const SecuritySetting& setting : kSecuritySettings) {
    if (setting.support == SettingSupport::kIgnored) continue;
    const std::size_t distance = edit_distance(normalized, setting.name);
    if (distance < least) nearest = setting.name;
    least = std::min(least, distance);
  }
  return std::string(nearest);
}

bool is_security_name(std::string_view name) {
  if (!similar_security_name(name).empty()) return true;
  const std::string normalized = normalized_setting_name(name);
  const std::size_t dot = normalized.find('.');
  if (dot == std::string::npos) return false;
  const std::string_view first = std::string_view(normalized).substr(0, dot);
  constexpr auto kNamespaces = std::to_array<std::string_view>(
      {"ssl", "tls", "sasl", "security", "authorizer", "super", "principal"});
  return std::ranges::count(kNamespaces, first) > 0 || normalized.starts_with("allow.everyone") ||
         edit_distance(first, "listener") <= kTyposMax;
}

}  // namespace oncelog::tools::broker
