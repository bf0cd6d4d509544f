// From OpenSSL's error codes to causes and settings.
#include "tools/broker/tls/tls_errors.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "tools/broker/tls/certificate.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// The predicate of a sentence about the certificate.
std::string certificate_problem(int error, X509* certificate, const std::string& host) {
  switch (error) {
    case X509_V_ERR_CERT_HAS_EXPIRED:
    case X509_V_ERR_CERT_NOT_YET_VALID:
      return validity_problem_of(certificate).value_or("is outside its validity period");
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
      return wrong_name_problem(certificate, host);
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
      if (X509_self_signed(certificate, 1) != 1) {
        return "has the subject of its issuer and lacks key identifiers, so OpenSSL takes it for "
               "self-signed; reissue it with another subject, or with subjectKeyIdentifier=hash "
               "and authorityKeyIdentifier=keyid";
      }
      return "is not trusted: it is self-signed and not in the trust store";
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
      return text("is not trusted: its issuer {} is not in the trust store",
                  quoted_issuer(certificate));
    case X509_V_ERR_CERT_SIGNATURE_FAILURE:
      return text("is not trusted: it was not signed with the key of the trusted issuer {}",
                  quoted_issuer(certificate));
    case X509_V_ERR_INVALID_PURPOSE:
      return text("has a key usage or extended key usage that does not allow {}",
                  host.empty() ? "clientAuth" : "serverAuth");
    default:
      return text("is invalid: {}", X509_verify_cert_error_string(error));
  }
}

bool is_certificate_alert(int alert) {
  return (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
         alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_CERTIFICATE_REQUIRED;
}

std::string explain_alert(const SSL* connection, int alert) {
  const std::string name = alert == SSL_AD_CERTIFICATE_REQUIRED ? "certificate required"
                                                                : SSL_alert_desc_string_long(alert);
  const X509* const own = SSL_get_certificate(connection);
  if (is_certificate_alert(alert) && own == nullptr) {
    return text("the peer requires a client certificate, but no key store is set (TLS alert: {})",
                name);
  }
  if (is_certificate_alert(alert)) {
    return text("the peer rejected this broker's certificate {}, issued by {} (TLS alert: {})",
                quoted_subject(own), quoted_issuer(own), name);
  }
  if (alert == SSL_AD_PROTOCOL_VERSION)
    return "the peer supports none of ssl.enabled.protocols (TLS alert: protocol version)";
  if (alert == SSL_AD_HANDSHAKE_FAILURE) {
    return "the peer aborted the TLS handshake; it may require a client certificate or other "
           "cipher suites (TLS alert: handshake failure)";
  }
  return text("the peer aborted the connection (TLS alert: {})", name);
}

}  // namespace

std::string explain_rejected_certificate(X509_STORE_CTX* verification, const std::string& host) {
  X509* const presented = X509_STORE_CTX_get0_cert(verification);
  X509* failed = X509_STORE_CTX_get_current_cert(verification);
  if (failed == nullptr) failed = presented;
  const std::string problem =
      certificate_problem(X509_STORE_CTX_get_error(verification), failed, host);
  if (X509_STORE_CTX_get_error_depth(verification) == 0)
    return text("the peer's certificate {} {}", quoted_subject(presented), problem);
  return text("the peer's certificate {} depends on the certificate {}, which {}",
              quoted_subject(presented), quoted_subject(failed), problem);
}

std::string explain_tls_error(const SSL* connection) {
  const auto error = ERR_peek_error();
  const int reason = ERR_GET_LIB(error) == ERR_LIB_SSL ? ERR_GET_REASON(error) : 0;
  const std::string detail = take_openssl_error();
  if (reason >= SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + UINT8_MAX)
    return explain_alert(connection, reason - SSL_AD_REASON_OFFSET);
  switch (reason) {
    case SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE:
      return "the client sent no certificate, but ssl.client.auth is required; it has no key "
             "store, "
             "or no certificate from an issuer in this broker's trust store";
    case SSL_R_UNSUPPORTED_PROTOCOL:
    case SSL_R_VERSION_TOO_LOW:
      return "the peer supports none of ssl.enabled.protocols";
    case SSL_R_NO_SHARED_CIPHER:
      return "the client supports no cipher suite that fits ssl.cipher.suites and this broker's "
             "key";
    default:
      return "TLS error: " + detail;
  }
}

}  // namespace oncelog::tools::broker
