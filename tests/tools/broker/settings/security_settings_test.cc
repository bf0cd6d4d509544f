// Kafka's settings for TLS, SASL and the authorizer.
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/tools/broker/settings/settings_file.h"
#include "tools/broker/settings/security_setting_names.h"

namespace oncelog::tools::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using SettingCases = std::vector<std::pair<BrokerSettings, std::string>>;

constexpr const char* kOutsideJaas = "listener.name.outside.plain.sasl.jaas.config";

std::string plain_jaas(const std::string& options) {
  return "org.apache.kafka.common.security.plain.PlainLoginModule required " + options;
}

/// Every secret contains "hunter2".
BrokerSettings secure_file(BrokerSettings changes = {}) {
  changes.insert({{"listeners", "OUTSIDE://:1,INSIDE://:2"},
                  {"listener.security.protocol.map", "OUTSIDE:SASL_SSL,INSIDE:SSL,CONTROLLER:SSL"},
                  {"ssl.keystore.location", "broker.p12"},
                  {"ssl.keystore.password", "hunter2"},
                  {"ssl.truststore.location", "ca.pem"},
                  {"sasl.enabled.mechanisms", "PLAIN, SCRAM-SHA-512"},
                  {kOutsideJaas, plain_jaas("username=me password=hunter2m user_al=hunter2a;")},
                  {"authorizer.class.name", kAuthorizerName}});
  return changes;
}

BrokerSettings secure_member_file(BrokerSettings changes = {}) {
  changes.insert({{"process.roles", "broker"},
                  {"node.id", "2"},
                  {"controller.listener.names", "CONTROLLER"},
                  {"controller.quorum.bootstrap.servers", "quorum:9093"},
                  {"inter.broker.listener.name", "INSIDE"}});
  return secure_file(std::move(changes));
}

SecurityOptions security_of(const BrokerSettings& file) {
  const Applied applied = apply_file(file);
  EXPECT_EQ(applied.error, "");
  return applied.options.security;
}

TEST(SecuritySettings, ReadTlsWithTheListenersOverrides) {
  const SecurityOptions security =
      security_of(secure_file({{"listener.name.inside.ssl.keystore.location", "inside.pem"},
                               {"listener.name.inside.ssl.keystore.password", ""},
                               {"ssl.key.password", "key"},
                               {"ssl.enabled.protocols", "TLSv1.3,TLSv1"},
                               {"ssl.cipher.suites", "[A, B]"},
                               {"ssl.principal.mapping.rules", "RULE:^CN=(.*)$/$1/"}}));
  const TlsOptions& outside = security.of("OUTSIDE").tls;
  EXPECT_EQ(outside.keystore.location, "broker.p12");
  EXPECT_EQ(outside.keystore.password.reveal(), "hunter2");
  EXPECT_EQ(outside.key_password.reveal(), "key");
  EXPECT_EQ(outside.truststore.location, "ca.pem");
  EXPECT_EQ(outside.protocols, std::vector<std::string>{"TLSv1.3"});
  EXPECT_EQ(outside.cipher_suites, (std::vector<std::string>{"A", "B"}));
  EXPECT_TRUE(outside.verify_host_names);
  const TlsOptions& inside = security.of("INSIDE").tls;
  EXPECT_EQ(inside.keystore.location, "inside.pem");
  EXPECT_TRUE(inside.keystore.password.empty());
  EXPECT_EQ(inside.principal_mapping_rules, "RULE:^CN=(.*)$/$1/");
}

TEST(SecuritySettings, AskForCertificatesOnSaslSslOnlyWithThePrefix) {
  const Applied global = apply_file(secure_file({{"ssl.client.auth", "required"}}));
  EXPECT_EQ(global.options.security.of("INSIDE").tls.client_auth, ClientAuth::kRequired);
  EXPECT_EQ(global.options.security.of("OUTSIDE").tls.client_auth, ClientAuth::kNone);
  EXPECT_THAT(global.warnings, HasSubstr("set listener.name.outside.ssl.client.auth=required"));
  const SecurityOptions prefixed =
      security_of(secure_file({{"listener.name.outside.ssl.client.auth", "requested"}}));
  EXPECT_EQ(prefixed.of("OUTSIDE").tls.client_auth, ClientAuth::kRequested);
  EXPECT_EQ(prefixed.of("INSIDE").tls.client_auth, ClientAuth::kNone);
}

TEST(SecuritySettings, ReadSaslAndTheAuthorizer) {
  const SecurityOptions security = security_of(
      secure_file({{"connections.max.reauth.ms", "9000"},
                   {"listener.name.outside.scram-sha-512.connections.max.reauth.ms", "5000"},
                   {"connection.failed.authentication.delay.ms", "0"},
                   {"sasl.server.max.receive.size", "2048"},
                   {"super.users", "User:admin; User:CN=a,O=b;"},
                   {"allow.everyone.if.no.acl.found", "TRUE"}}));
  const SaslOptions& sasl = security.of("OUTSIDE").sasl;
  EXPECT_EQ(sasl.mechanisms, (std::vector{SaslMechanism::kPlain, SaslMechanism::kScramSha512}));
  EXPECT_EQ(sasl.plain_users.size(), 1U);
  EXPECT_EQ(sasl.plain_users.at("al").reveal(), "hunter2a");
  EXPECT_EQ(sasl.reauthentication_ms, 5000);
  EXPECT_EQ(security.failed_authentication_delay_ms, 0);
  EXPECT_EQ(security.sasl_request_bytes_max, 2048);
  EXPECT_TRUE(security.authorizer.enabled);
  EXPECT_TRUE(security.authorizer.allow_without_acls);
  EXPECT_EQ(security.authorizer.super_users,
            (std::set<std::string>{"User:admin", "User:CN=a,O=b"}));
}

TEST(SecuritySettings, DeclineTheAuthorizerOnlyWithAnEmptyClass) {
  EXPECT_TRUE(security_of({{"authorizer.class.name", ""}}).authorizer.is_declined);
  EXPECT_FALSE(security_of({{"authorizer.class.name", "null"}}).authorizer.is_declined);
  EXPECT_FALSE(security_of({}).authorizer.is_declined);
}

TEST(SecuritySettings, GiveAMemberItsLogins) {
  const SecurityOptions security = security_of(secure_member_file(
      {{"listener.security.protocol.map", "OUTSIDE:SASL_SSL,INSIDE:SSL,CONTROLLER:SASL_SSL"},
       {"inter.broker.listener.name", "outside"},
       {"security.inter.broker.protocol", "PLAINTEXT"},
       {"sasl.mechanism.inter.broker.protocol", "PLAIN"},
       {"sasl.mechanism.controller.protocol", "SCRAM-SHA-256"},
       {"listener.name.controller.ssl.keystore.location", ""},
       {"listener.name.controller.ssl.endpoint.identification.algorithm", ""},
       {"listener.name.controller.scram-sha-256.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=b "
        "password=p;"}}));
  EXPECT_EQ(security.of("OUTSIDE").sasl.login.user, "me");
  EXPECT_EQ(security.of("OUTSIDE").sasl.login.password.reveal(), "hunter2m");
  EXPECT_TRUE(security.of("OUTSIDE").tls.verify_host_names);
  const ListenerSecurity& controller = security.of("CONTROLLER");
  EXPECT_EQ(controller.sasl.login.mechanism, SaslMechanism::kScramSha256);
  EXPECT_EQ(controller.sasl.login.user, "b");
  EXPECT_FALSE(controller.tls.verify_host_names);
}

TEST(SecuritySettings, AcceptTheDefaultsThatKafkaPrints) {
  const BrokerSettings printed{
      {"delegation.token.secret.key", "[hidden]"},
      {"delegation.token.max.lifetime.ms", "604800000"},
      {"principal.builder.class",
       "class org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder"},
      {"sasl.enabled.mechanisms", "[GSSAPI]"},
      {"sasl.jaas.config", "[hidden]"},
      {"sasl.kerberos.kinit.cmd", "/usr/bin/kinit"},
      {"sasl.mechanism.controller.protocol", "GSSAPI"},
      {"sasl.oauthbearer.scope.claim.name", "scope"},
      {"sasl.server.callback.handler.class", "null"},
      {"ssl.cipher.suites", "[]"},
      {"ssl.enabled.protocols", "[TLSv1.2, TLSv1.3]"},
      {"ssl.endpoint.identification.algorithm", "null"},
      {"ssl.key.password", "null"},
      {"ssl.keymanager.algorithm", "SunX509"},
      {"ssl.keystore.password", "[hidden]"},
      {"ssl.keystore.type", "JKS"}};
  EXPECT_EQ(apply_file(printed).error, "");
  BrokerSettings secure = secure_member_file();
  secure.insert(printed.begin(), printed.end());
  EXPECT_TRUE(security_of(secure).of("CONTROLLER").tls.verify_host_names);
}

void expect_refusals(const SettingCases& cases, BrokerSettings (*file_with)(BrokerSettings)) {
  for (const auto& [changes, expected] : cases) {
    const std::string error = apply_file(file_with(changes)).error;
    EXPECT_THAT(error, HasSubstr(expected));
    EXPECT_THAT(error.substr(error.find(':') + 1), Not(HasSubstr("hunter2")));
    EXPECT_FALSE(error.starts_with(':')) << "no setting is blamed" << error;
  }
}

TEST(SecuritySettings, RefuseUnsupportedFeaturesByName) {
  expect_refusals(
      {{{{"sasl.enabled.mechanisms", "null"}}, "defaults to GSSAPI"},
       {{{"sasl.enabled.mechanisms", "PLAIN,GSSAPI"}}, "does not support Kerberos"},
       {{{"listener.name.outside.sasl.enabled.mechanisms", "OAUTHBEARER"}}, "support OAuth"},
       {{{kOutsideJaas, "com.sun.security.auth.module.Krb5LoginModule required;"}}, "Kerberos"},
       {{{kOutsideJaas, plain_jaas("tokenauth=true;")}}, "delegation tokens"},
       {{{kOutsideJaas, "hunter2 required;"}}, "the login module in"},
       {{{"delegation.token.secret.key", "hunter2"}}, "delegation tokens"},
       {{{"client.quota.callback.class", "a.B"}}, "quotas"},
       {{{"principal.builder.class", "a.B"}}, "custom principal builders"},
       {{{"listener.name.outside.plain.sasl.server.callback.handler.class", "a.B"}}, "callback"},
       {{{"ssl.engine.factory.class", "a.B"}}, "SSL engine"},
       {{{"authorizer.class.name", "kafka.security.authorizer.AclAuthorizer"}}, "supports only"}},
      secure_file);
  EXPECT_THAT(apply_file({}, {{"sasl.kerberos.service.name", "k"}}).error, HasSubstr("Kerberos"));
  EXPECT_THAT(apply_file({}, {{"sasl.enabled.mechanisms", "GSSAPI"}}).error, HasSubstr("Kerberos"));
}

TEST(SecuritySettings, RefuseMisspelledNames) {
  expect_refusals(
      {{{{"ssl.client.auht", "required"}}, "did you mean ssl.client.auth?"},
       {{{"sl.client.auth", "required"}}, "did you mean ssl.client.auth?"},
       {{{"KAFKA_SSL_CLIENT_AUTH", "required"}}, "did you mean ssl.client.auth?"},
       {{{"authoriser.class.name", kAuthorizerName}}, "did you mean authorizer.class.name?"},
       {{{"listener", "SSL://:1"}}, "did you mean listeners?"},
       {{{"connection.max.reauth.ms", "1"}}, "did you mean connections.max.reauth.ms?"},
       {{{"ssl.client.authentication", "required"}}, "unknown security setting"},
       {{{"ssl.keystore.passwordhunter2", ""}}, "setting ssl.keystore.password..."},
       {{{"listeners.name.inside.ssl.client.auth", "required"}}, "unknown security setting"},
       {{{"listener.name.INSIDE.ssl.client.auth", "required"}}, "mean listener.name.inside."},
       {{{"listener.name.insde.ssl.client.auth", "required"}}, "unknown listener insde"},
       {{{"listener.name.outside.plain.ssl.client.auth", "required"}}, "unknown listener"},
       {{{"listener.name.inside.super.users", "User:a"}}, "unknown security setting"}},
      secure_file);
  for (const char* const name : {"num.io.threads", "log.dirs", "zookeeper.ssl.keystore.location"})
    EXPECT_FALSE(is_security_name(name)) << name;
}

TEST(SecuritySettings, AreAlsoRefusedOnASingleNodeWithoutSecurity) {
  for (const std::string name :
       {"ssl.unknown", "ssl.client.auht", "listener.name.a.unknown", "principal.builder.class",
        "listners", "authoriser.class.name", "authorizer.class.name", "delegation.token.secret.key",
        "client.quota.callback.class"}) {
    EXPECT_THAT(apply_file({{name, "a.B"}}).error, HasSubstr(name));
  }
}

TEST(SecuritySettings, RefuseInvalidAndIncompleteValues) {
  expect_refusals(
      {{{{"ssl.client.auth", "true"}}, "expected required, requested or none"},
       {{{"ssl.client.auth", ""}}, "expected required, requested or none"},
       {{{"ssl.keystore.location", ""}}, "needs a certificate"},
       {{{"ssl.keystore.location", "-----BEGIN hunter2"}}, "not PEM text"},
       {{{"ssl.keystore.key", "hunter2"}}, "must be set together"},
       {{{"ssl.truststore.certificates", "hunter2"}}, "are both set"},
       {{{"ssl.keystore.type", "PKCS11"}}, "expected PEM or PKCS12"},
       {{{"ssl.keystore.password", "[hidden]"}}, "set its real value"},
       {{{"ssl.enabled.protocols", "TLSv1.1"}}, "expected TLSv1.2 or TLSv1.3"},
       {{{"ssl.endpoint.identification.algorithm", "none"}}, "expected https or an empty"},
       {{{"ssl.principal.mapping.rules", "RULE"}}, "ssl.principal.mapping.rules: "},
       {{{"sasl.enabled.mechanisms", "SCRAM"}}, "expected PLAIN, SCRAM-SHA-256"},
       {{{kOutsideJaas, ""}}, "enables PLAIN but has no users"},
       {{{kOutsideJaas, plain_jaas("user_a=\"hunter2\"")}}, "expected a final ';'"},
       {{{kOutsideJaas, plain_jaas("user_a=\"\";")}}, "empty name or password"},
       {{{"connections.max.reauth.ms", "1h"}}, "for connections.max.reauth.ms"},
       {{{"super.users", "admin"}}, "expected User:NAME"},
       {{{"allow.everyone.if.no.acl.found", "no"}}, "true or false"}},
      secure_file);
}

TEST(SecuritySettings, RefuseAMemberThatCannotReachItsPeers) {
  expect_refusals(
      {{{{"inter.broker.listener.name", "OUTSIDE"}}, "inter.broker.protocol defaults to GSSAPI"},
       {{{"inter.broker.listener.name", "OUTSIDE"},
         {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-256"}},
        "not in sasl.enabled.mechanisms"},
       {{{"inter.broker.listener.name", "OUTSIDE"},
         {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-512"}},
        "scram-sha-512.sasl.jaas.config needs the username and password"},
       {{{"security.inter.broker.protocol", "SASL_SSL"}}, "listener INSIDE uses SSL"},
       {{{"listeners", "SSL://:1"}, {"listener.security.protocol.map", "null"}},
        "the listener CONTROLLER has no security protocol"}},
      secure_member_file);
}

TEST(SecuritySettings, WarnOfWhatHasNoEffectOrIsUnsafe) {
  EXPECT_EQ(apply_file(secure_member_file()).warnings, "");
  const SettingCases cases{
      {{{"authorizer.class.name", ""}, {"super.users", "User:a"}}, "every client may do anything"},
      {{{"super.users", "User:a,User:b"}}, "unlikely to match"},
      {{{"listeners", "INSIDE://:2"}}, "the listener OUTSIDE is not in use"},
      {{{"sasl.jaas.config", "hunter2"}}, "needs the prefix"},
      {{{"sasl.kerberos.service.name", "kafka"}}, "does not support Kerberos"},
      {{{kOutsideJaas, plain_jaas("user_a=b hunter2=c;")}}, "options that have no effect"},
      {{{"ssl.endpoint.identification.algorithm", ""}}, "can pose as a broker"},
      {{{"ssl.client.auth", "required"}, {"ssl.truststore.location", ""}}, "every authority"}};
  for (const auto& [changes, expected] : cases) {
    const Applied applied = apply_file(secure_member_file(changes));
    EXPECT_THAT(applied.warnings, HasSubstr(expected)) << applied.error;
    EXPECT_THAT(applied.warnings, Not(HasSubstr("hunter2")));
  }
}

TEST(SecuritySettings, AreDescribedWithoutSecrets) {
  const Applied applied = apply_file(secure_file());
  std::map<std::string, std::string> shown;
  for (const auto& config : describe_broker_config(applied.options)) {
    shown[config.name] = config.value.value_or("null") + (config.sensitive ? " sensitive" : "") +
                         (config.is_default ? " default" : "");
    EXPECT_THAT(shown[config.name], Not(HasSubstr("hunter2")));
    for (const auto& synonym : config.synonyms)
      EXPECT_TRUE(!config.sensitive || !synonym.value) << config.name;
  }
  EXPECT_EQ(shown["ssl.keystore.password"], "null sensitive");
  EXPECT_EQ(shown[kOutsideJaas], "null sensitive");
  EXPECT_EQ(shown["ssl.key.password"], "null sensitive default");
  EXPECT_EQ(shown["ssl.keystore.location"], "broker.p12");
  EXPECT_EQ(shown["ssl.client.auth"], "none default");
  EXPECT_EQ(shown["sasl.enabled.mechanisms"], "PLAIN,SCRAM-SHA-512");
  EXPECT_EQ(shown["listeners"], "OUTSIDE://:1,INSIDE://:2");
}

TEST(SecuritySettings, AcceptTheLeftoversOfContainerImages) {
  const Applied applied = apply_file({{"listeners", "SSL://:1"},
                                      {"ssl.keystore.location", "k"},
                                      {"ssl.keystore.filename", "k"},
                                      {"ssl.key.credentials", "c"}});
  EXPECT_EQ(applied.error, "");
  EXPECT_THAT(applied.warnings, HasSubstr("ssl.keystore.filename has no effect"));
}

}  // namespace
}  // namespace oncelog::tools::broker
