// The settings for TLS, SASL and authorization. security_settings.cc binds them to Kafka's names.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace oncelog::tools::broker {

/// A password or a private key. It has no formatter, so it cannot be logged by accident.
class Secret {
 public:
  Secret() = default;
  explicit Secret(std::string value) : value_(std::move(value)) {}

  bool empty() const { return value_.empty(); }
  const std::string& reveal() const { return value_; }

 private:
  std::string value_;
};

/// The values are Kafka's ids.
enum class SecurityProtocol : std::uint8_t { kPlaintext, kSsl, kSaslPlaintext, kSaslSsl };

constexpr bool uses_tls(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSsl || protocol == SecurityProtocol::kSaslSsl;
}
constexpr bool uses_sasl(SecurityProtocol protocol) {
  return protocol == SecurityProtocol::kSaslPlaintext || protocol == SecurityProtocol::kSaslSsl;
}

/// A key store or a trust store. A file's format is recognized from its contents.
struct CertificateStore {
  std::string location = {};
  Secret password = {};
  std::string certificates = {};  ///< PEM text, in place of a file
};

enum class ClientAuth : std::uint8_t { kNone, kRequested, kRequired };

struct TlsOptions {
  CertificateStore keystore = {};
  Secret key = {};  ///< PEM text of the private key for `keystore.certificates`
  Secret key_password = {};
  CertificateStore truststore = {};  ///< empty: the system's certificate authorities
  ClientAuth client_auth = ClientAuth::kNone;
  bool verify_host_names = true;  ///< of the brokers and controllers to which this one connects
  std::vector<std::string> protocols = {"TLSv1.2", "TLSv1.3"};
  std::vector<std::string> cipher_suites = {};  ///< IANA names; empty: OpenSSL's defaults
  std::string principal_mapping_rules = "DEFAULT";
};

/// The values of the SCRAM mechanisms are Kafka's ids.
enum class SaslMechanism : std::uint8_t { kPlain, kScramSha256, kScramSha512 };

/// How this broker authenticates itself to other brokers or to the controllers.
struct SaslLogin {
  SaslMechanism mechanism = SaslMechanism::kPlain;
  std::string user = {};
  Secret password = {};
};

struct SaslOptions {
  std::vector<SaslMechanism> mechanisms = {};  ///< that clients may use
  std::map<std::string, Secret> plain_users = {};
  std::int64_t reauthentication_ms = 0;  ///< connections.max.reauth.ms; 0: never
  SaslLogin login = {};                  ///< on the inter-broker and controller listeners
};

struct ListenerSecurity {
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  TlsOptions tls = {};
  SaslOptions sasl = {};
};

struct AuthorizerOptions {
  bool enabled = false;
  std::set<std::string> super_users = {};  ///< such as "User:admin"
  bool allow_without_acls = false;         ///< allow.everyone.if.no.acl.found
  /// authorizer.class.name is given and empty, so a single node may ignore its stored ACLs.
  bool is_declined = false;
};

struct SecurityOptions {
  /// By upper-case name, including the controller listener.
  std::map<std::string, ListenerSecurity> listeners = {};
  AuthorizerOptions authorizer = {};
  /// For the TLS handshake and the SASL exchange together.
  std::int32_t authentication_timeout_ms = 10'000;
  std::int32_t failed_authentication_delay_ms = 100;
  std::int32_t sasl_request_bytes_max = 16 << 10;  ///< of a request before authentication

  /// A listener without an entry is PLAINTEXT.
  const ListenerSecurity& of(const std::string& listener) const {
    static const ListenerSecurity plaintext;
    const auto found = listeners.find(listener);
    return found == listeners.end() ? plaintext : found->second;
  }
};

}  // namespace oncelog::tools::broker
