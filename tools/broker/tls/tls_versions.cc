// Java's names of versions and cipher suites, translated to OpenSSL's.
#include "tools/broker/tls/tls_versions.h"

#include <string>
#include <string_view>

#include <openssl/ssl.h>

#include "tools/broker/tls/openssl.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Lists of OpenSSL's names, separated by colons.
struct CipherLists {
  std::string tls12;
  std::string tls13;
};

Result<CipherLists> cipher_lists_of(const std::vector<std::string>& suites) {
  CipherLists lists;
  for (const std::string& suite : suites) {
    if (suite == "TLS_EMPTY_RENEGOTIATION_INFO_SCSV") continue;  // Java lists it; it is no cipher
    const std::string_view name = OPENSSL_cipher_name(suite.c_str());
    if (name == "(NONE)") {
      return invalid_tls_setting(
          text("ssl.cipher.suites: unknown cipher suite {}; use IANA names such as "
               "TLS_AES_128_GCM_SHA256",
               suite));
    }
    if (suite.contains("_anon_") || suite.contains("_NULL_")) {
      return invalid_tls_setting(
          text("ssl.cipher.suites: {} lacks authentication or encryption", suite));
    }
    std::string& list = suite.contains("_WITH_") ? lists.tls12 : lists.tls13;
    list.append(list.empty() ? "" : ":").append(name);
  }
  return lists;
}

}  // namespace

Status set_versions_and_cipher_suites(SSL_CTX* context, const TlsOptions& options) {
  bool has_tls12 = false;
  bool has_tls13 = false;
  for (const std::string& protocol : options.protocols) {
    if (protocol == "TLSv1.2") {
      has_tls12 = true;
    } else if (protocol == "TLSv1.3") {
      has_tls13 = true;
    } else if (protocol != "TLSv1" && protocol != "TLSv1.1" && !protocol.starts_with("SSLv")) {
      return invalid_tls_setting(text("ssl.enabled.protocols: unknown protocol {}", protocol));
    }
  }
  if (!has_tls12 && !has_tls13)
    return invalid_tls_setting("ssl.enabled.protocols must include TLSv1.2 or TLSv1.3");
  if (!options.cipher_suites.empty()) {
    ONCELOG_TRY_ASSIGN(const CipherLists lists, cipher_lists_of(options.cipher_suites));
    has_tls12 = has_tls12 && !lists.tls12.empty();
    has_tls13 = has_tls13 && !lists.tls13.empty();
    if (!has_tls12 && !has_tls13)
      return invalid_tls_setting("ssl.cipher.suites has no suite for ssl.enabled.protocols");
    if ((has_tls13 && SSL_CTX_set_ciphersuites(context, lists.tls13.c_str()) != 1) ||
        (has_tls12 && SSL_CTX_set_cipher_list(context, lists.tls12.c_str()) != 1)) {
      return invalid_tls_setting("ssl.cipher.suites: " + take_openssl_error());
    }
  }
  if (SSL_CTX_set_min_proto_version(context, has_tls12 ? TLS1_2_VERSION : TLS1_3_VERSION) != 1 ||
      SSL_CTX_set_max_proto_version(context, has_tls13 ? TLS1_3_VERSION : TLS1_2_VERSION) != 1) {
    return invalid_tls_setting("ssl.enabled.protocols: " + take_openssl_error());
  }
  return {};
}

}  // namespace oncelog::tools::broker
