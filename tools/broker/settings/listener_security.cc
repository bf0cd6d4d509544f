// Binds `ssl.*` and `sasl.*` to the options of a listener.
#include "tools/broker/settings/listener_security.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/broker/sasl/mechanism.h"
#include "tools/broker/settings/bound_setting.h"
#include "tools/broker/settings/jaas.h"
#include "tools/broker/tls/principal_mapper.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr const char* kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";
constexpr const char* kScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";

/// A listener's view of the settings.
class ListenerScope {
 public:
  ListenerScope(SettingsReader& settings, const ListenerLayout& layout, std::string listener)
      : settings_(settings), layout_(layout), listener_(std::move(listener)) {}

  SettingsReader& settings() const { return settings_; }
  const std::string& listener() const { return listener_; }
  SecurityProtocol protocol() const { return layout_.protocols.at(listener_); }
  bool is_controller() const { return listener_ == layout_.controller; }
  bool is_outgoing() const { return is_controller() || listener_ == layout_.inter_broker; }

  std::string prefixed(std::string_view name) const {
    return text("listener.name.{}.{}", lower_cased(listener_), name);
  }
  std::string prefixed(SaslMechanism mechanism, std::string_view name) const {
    return prefixed(text("{}.{}", lower_cased(mechanism_name(mechanism)), name));
  }
  /// The name of the setting that applies to this listener.
  std::string resolve(const std::string& name) const {
    return settings_.values().contains(prefixed(name)) ? prefixed(name) : name;
  }
  std::string read(const std::string& name, std::string_view unset = {}) const {
    return settings_.read(resolve(name), unset);
  }

 private:
  SettingsReader& settings_;
  const ListenerLayout& layout_;
  const std::string listener_;
};

/// Refuses placeholders, which would be passwords that anybody can guess.
Result<Secret> read_secret(SettingsReader& settings, const std::string& name) {
  std::string value = settings.read(name);
  if (value == kHiddenValue) {
    return setting_error(
        name, text("{} is {}, as in Kafka's log; set its real value", name, kHiddenValue));
  }
  return Secret(std::move(value));
}

/// `kind` is "keystore" or "truststore", and `inline_name` the setting with its PEM text.
Result<CertificateStore> read_certificate_store(const ListenerScope& scope, std::string_view kind,
                                                const std::string& inline_name) {
  const std::string type_name = scope.resolve(text("ssl.{}.type", kind));
  const std::string type = scope.settings().read(type_name, "JKS");
  if (const std::string upper = upper_cased(type);
      upper != "JKS" && upper != "PKCS12" && upper != "PEM") {
    return invalid_setting_value(type_name, type, "PEM or PKCS12");
  }
  const std::string location_name = scope.resolve(text("ssl.{}.location", kind));
  CertificateStore store{.location = scope.settings().read(location_name)};
  ONCELOG_TRY_ASSIGN(store.password,
                     read_secret(scope.settings(), scope.resolve(text("ssl.{}.password", kind))));
  ONCELOG_TRY_ASSIGN(const Secret certificates,
                     read_secret(scope.settings(), scope.resolve(inline_name)));
  store.certificates = certificates.reveal();
  if (store.location.contains("-----BEGIN")) {
    return setting_error(location_name,
                         text("{} must be the path of a file, not PEM text", location_name));
  }
  if (store.location.empty() || store.certificates.empty()) return store;
  return setting_error(location_name, text("{} and {} are both set; remove one", location_name,
                                           scope.resolve(inline_name)));
}

Status read_key_store(const ListenerScope& scope, TlsOptions& tls) {
  ONCELOG_TRY_ASSIGN(tls.keystore,
                     read_certificate_store(scope, "keystore", "ssl.keystore.certificate.chain"));
  const std::string key_name = scope.resolve("ssl.keystore.key");
  ONCELOG_TRY_ASSIGN(tls.key, read_secret(scope.settings(), key_name));
  ONCELOG_TRY_ASSIGN(tls.key_password,
                     read_secret(scope.settings(), scope.resolve("ssl.key.password")));
  if (tls.key.empty() != tls.keystore.certificates.empty()) {
    return setting_error(
        tls.key.empty() ? scope.resolve("ssl.keystore.certificate.chain") : key_name,
        "ssl.keystore.key and ssl.keystore.certificate.chain must be set together");
  }
  if (scope.is_controller() || !tls.key.empty() || !tls.keystore.location.empty()) return {};
  return setting_error("listeners", text("the listener {} uses {} and needs a certificate; set "
                                         "ssl.keystore.location to a PEM or PKCS12 file",
                                         scope.listener(), protocol_name(scope.protocol())));
}

Result<ClientAuth> read_client_auth(const ListenerScope& scope) {
  const std::string prefixed = scope.prefixed("ssl.client.auth");
  const std::string name = scope.resolve("ssl.client.auth");
  if (!scope.settings().values().contains(name)) return ClientAuth::kNone;
  const std::string given = scope.settings().read(name);
  const std::string value = lower_cased(given);
  if (value == "none") return ClientAuth::kNone;
  if (value != "required" && value != "requested")
    return invalid_setting_value(name, given, "required, requested or none");
  if (uses_sasl(scope.protocol()) && name != prefixed) {
    scope.settings().warn(
        {name, text("{} does not apply to the listener {}, which uses SASL; as in Kafka, set {}={}",
                    name, scope.listener(), prefixed, value)});
    return ClientAuth::kNone;
  }
  return value == "required" ? ClientAuth::kRequired : ClientAuth::kRequested;
}

Status read_tls_versions(const ListenerScope& scope, TlsOptions& tls) {
  const std::string protocol = scope.read("ssl.protocol", "TLS");
  if (protocol != "TLS" && protocol != "TLSv1.2" && protocol != "TLSv1.3")
    return invalid_setting_value(scope.resolve("ssl.protocol"), protocol, "TLSv1.2 or TLSv1.3");
  const std::string name = scope.resolve("ssl.enabled.protocols");
  const std::string list = scope.settings().read(name);
  if (list.empty()) return {};
  tls.protocols.clear();
  for (const std::string& version : split_list(list)) {
    if (version == "TLSv1.2" || version == "TLSv1.3") {
      tls.protocols.push_back(version);
    } else if (version == "TLSv1" || version == "TLSv1.1") {
      scope.settings().warn({name, text("{} in {} is obsolete and stays disabled", version, name)});
    } else {
      return invalid_setting_value(name, version, "TLSv1.2 or TLSv1.3");
    }
  }
  if (tls.protocols.empty()) return invalid_setting_value(name, list, "TLSv1.2 or TLSv1.3");
  return {};
}

Status read_host_name_check(const ListenerScope& scope, TlsOptions& tls) {
  const std::string name = scope.resolve("ssl.endpoint.identification.algorithm");
  if (!scope.settings().values().contains(name)) return {};
  const std::string algorithm = scope.settings().read(name);
  if (lower_cased(algorithm) == "https") return {};
  if (!algorithm.empty()) return invalid_setting_value(name, algorithm, "https or an empty value");
  tls.verify_host_names = false;
  if (scope.is_outgoing()) {
    scope.settings().warn({name,
                           text("{} is empty, so any holder of a trusted certificate can pose as "
                                "a broker or a controller",
                                name),
                           true});
  }
  return {};
}

Result<TlsOptions> read_tls(const ListenerScope& scope) {
  TlsOptions tls;
  ONCELOG_TRY(read_key_store(scope, tls));
  ONCELOG_TRY_ASSIGN(tls.truststore,
                     read_certificate_store(scope, "truststore", "ssl.truststore.certificates"));
  ONCELOG_TRY(read_tls_versions(scope, tls));
  ONCELOG_TRY(read_host_name_check(scope, tls));
  tls.cipher_suites = split_list(scope.read("ssl.cipher.suites"));
  if (scope.is_controller()) return tls;
  ONCELOG_TRY_ASSIGN(tls.client_auth, read_client_auth(scope));
  const std::string rules = scope.resolve("ssl.principal.mapping.rules");
  tls.principal_mapping_rules = scope.settings().read(rules, "DEFAULT");
  ONCELOG_TRY(of_setting(rules, PrincipalMapper::parse(tls.principal_mapping_rules)));
  if (tls.client_auth != ClientAuth::kNone && tls.truststore.location.empty() &&
      tls.truststore.certificates.empty()) {
    scope.settings().warn({scope.resolve("ssl.client.auth"),
                           text("the listener {} accepts client certificates of every authority "
                                "that the system trusts; set ssl.truststore.location",
                                scope.listener()),
                           true});
  }
  return tls;
}

Status check_login_module(const std::string& name, const JaasEntry& entry) {
  const auto unsupported = [&name](std::string_view feature) {
    return setting_error(name, text("{} selects {}, which oncelog does not support", name, feature),
                         ErrorCode::kUnsupported);
  };
  if (entry.module.ends_with("Krb5LoginModule")) return unsupported("Kerberos");
  if (entry.module.ends_with("OAuthBearerLoginModule")) return unsupported("OAuth");
  if (entry.module != kPlainModule && entry.module != kScramModule) {
    return setting_error(
        name, text("the login module in {} must be {} or {}", name, kPlainModule, kScramModule),
        ErrorCode::kUnsupported);
  }
  const auto token = entry.options.find("tokenauth");
  if (token != entry.options.end() && lower_cased(token->second.reveal()) == "true")
    return unsupported("delegation tokens");
  return {};
}

/// An entry without a module if the setting is missing.
Result<JaasEntry> read_jaas(SettingsReader& settings, const std::string& name) {
  ONCELOG_TRY_ASSIGN(const Secret config, read_secret(settings, name));
  if (config.empty()) return JaasEntry();
  Result<JaasEntry> entry = parse_jaas(config.reveal());
  if (!entry.ok()) {
    return setting_error(name, text("invalid {}: {}; a value that spans lines needs a backslash "
                                    "at the end of each but the last",
                                    name, entry.error().message));
  }
  ONCELOG_TRY(check_login_module(name, *entry));
  return entry;
}

/// Reads the users of PLAIN, and only checks the entry of a SCRAM mechanism, which is optional.
Status read_server_jaas(const ListenerScope& scope, SaslMechanism mechanism, SaslOptions& sasl) {
  constexpr std::string_view kUser = "user_";
  const std::string name = scope.prefixed(mechanism, "sasl.jaas.config");
  ONCELOG_TRY_ASSIGN(const JaasEntry entry, read_jaas(scope.settings(), name));
  const bool is_plain = mechanism == SaslMechanism::kPlain;
  for (const auto& [option, value] : entry.options) {
    if (option == "username" || option == "password") continue;
    if (!is_plain || !option.starts_with(kUser)) {
      scope.settings().warn(
          {name, text("{} has options that have no effect; only username, password and, for "
                      "PLAIN, user_NAME are used",
                      name)});
    } else if (option == kUser || value.empty()) {
      return setting_error(name, text("{} has a user with an empty name or password", name));
    } else {
      sasl.plain_users.emplace(option.substr(kUser.size()), value);
    }
  }
  if (!is_plain || (entry.module == kPlainModule && !sasl.plain_users.empty())) return {};
  return setting_error(entry.module.empty() ? scope.resolve("sasl.enabled.mechanisms") : name,
                       text("the listener {} enables PLAIN but has no users; set {}={} required "
                            "user_NAME=\"PASSWORD\"; (JAAS files are not read)",
                            scope.listener(), name, kPlainModule));
}

/// A listener has one session lifetime, so the shortest of its mechanisms applies.
Status read_session_lifetime(const ListenerScope& scope, SaslMechanism mechanism,
                             SaslOptions& sasl) {
  std::string name = scope.prefixed(mechanism, "connections.max.reauth.ms");
  if (!scope.settings().values().contains(name)) name = scope.resolve("connections.max.reauth.ms");
  std::int64_t lifetime_ms = 0;
  const BoundSetting setting{name, &lifetime_ms, {0}, {0, std::int64_t{1} << 40}};
  ONCELOG_TRY(of_setting(name, setting.assign(scope.settings().read(name, "0"))));
  if (lifetime_ms > 0 && (sasl.reauthentication_ms == 0 || lifetime_ms < sasl.reauthentication_ms))
    sasl.reauthentication_ms = lifetime_ms;
  return {};
}

Error missing_mechanism(const ListenerScope& scope, const std::string& name) {
  return setting_error(name,
                       text("the listener {} uses SASL, and {} defaults to GSSAPI, but oncelog "
                            "does not support Kerberos; set it to PLAIN, SCRAM-SHA-256 or "
                            "SCRAM-SHA-512",
                            scope.listener(), name),
                       ErrorCode::kUnsupported);
}

Status read_sasl_server(const ListenerScope& scope, SaslOptions& sasl) {
  const std::string name = scope.resolve("sasl.enabled.mechanisms");
  const std::string list = scope.settings().read(name);
  if (list.empty()) return missing_mechanism(scope, name);
  for (const std::string& element : split_list(list)) {
    ONCELOG_TRY_ASSIGN(const SaslMechanism mechanism, parse_mechanism_setting(name, element));
    if (std::ranges::count(sasl.mechanisms, mechanism) == 0) sasl.mechanisms.push_back(mechanism);
  }
  for (const SaslMechanism mechanism : sasl.mechanisms) {
    ONCELOG_TRY(read_server_jaas(scope, mechanism, sasl));
    ONCELOG_TRY(read_session_lifetime(scope, mechanism, sasl));
  }
  return {};
}

Status read_sasl_login(const ListenerScope& scope, SaslOptions& sasl) {
  const std::string name = scope.is_controller() ? "sasl.mechanism.controller.protocol"
                                                 : "sasl.mechanism.inter.broker.protocol";
  const std::string given = scope.settings().read(name);
  if (given.empty()) return missing_mechanism(scope, name);
  ONCELOG_TRY_ASSIGN(sasl.login.mechanism, parse_mechanism_setting(name, given));
  if (!scope.is_controller() && std::ranges::count(sasl.mechanisms, sasl.login.mechanism) == 0) {
    return setting_error(name, text("{} is {}, which is not in {}", name, given,
                                    scope.resolve("sasl.enabled.mechanisms")));
  }
  const std::string jaas = scope.prefixed(sasl.login.mechanism, "sasl.jaas.config");
  ONCELOG_TRY_ASSIGN(JaasEntry entry, read_jaas(scope.settings(), jaas));
  sasl.login.user = entry.options["username"].reveal();
  sasl.login.password = entry.options["password"];
  if (!sasl.login.user.empty() && !sasl.login.password.empty()) return {};
  return setting_error(entry.module.empty() ? name : jaas,
                       text("{} needs the username and password with which this broker "
                            "authenticates to {} (JAAS files are not read)",
                            jaas, scope.is_controller() ? "the controllers" : "other brokers"));
}

}  // namespace

Result<ListenerSecurity> read_listener_security(SettingsReader& settings,
                                                const ListenerLayout& layout,
                                                const std::string& listener) {
  const ListenerScope scope(settings, layout, listener);
  ListenerSecurity security{.protocol = scope.protocol()};
  // First, so that Kerberos and OAuth are named before a missing certificate is.
  if (uses_sasl(security.protocol)) {
    if (!scope.is_controller()) ONCELOG_TRY(read_sasl_server(scope, security.sasl));
    if (scope.is_outgoing()) ONCELOG_TRY(read_sasl_login(scope, security.sasl));
  }
  if (uses_tls(security.protocol)) {
    ONCELOG_TRY_ASSIGN(security.tls, read_tls(scope));
  }
  return security;
}

Result<SaslMechanism> parse_mechanism_setting(const std::string& name, const std::string& value) {
  const std::string upper = upper_cased(value);
  if (const std::optional<SaslMechanism> mechanism = find_mechanism(upper)) return *mechanism;
  if (upper != "GSSAPI" && upper != "OAUTHBEARER")
    return invalid_setting_value(name, value, "PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
  return setting_error(name,
                       text("{} has {}, but oncelog does not support {}; use PLAIN, SCRAM-SHA-256 "
                            "or SCRAM-SHA-512",
                            name, upper, upper == "GSSAPI" ? "Kerberos" : "OAuth"),
                       ErrorCode::kUnsupported);
}

}  // namespace oncelog::tools::broker
