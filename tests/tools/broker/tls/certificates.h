// Keys and certificates for tests, generated at run time.
#pragma once

#include <atomic>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "tools/broker/options/security_options.h"
#include "tools/broker/tls/openssl.h"

namespace oncelog::tools::broker {

struct CertificateRequest {
  std::string common_name;
  std::string alternative_names = "DNS:localhost,IP:127.0.0.1";  ///< empty: none
  std::string extended_key_usage = {};
  bool is_authority = false;
  int from_day = -1;  ///< relative to now
  int until_day = 30;
};

/// An EC key with its certificate.
class TestIdentity {
 public:
  static TestIdentity authority(const std::string& common_name) {
    return {{.common_name = common_name, .alternative_names = "", .is_authority = true}, nullptr};
  }
  TestIdentity issue(const CertificateRequest& request) const { return {request, this}; }

  X509* certificate() const { return certificate_.get(); }
  EVP_PKEY* key() const { return key_.get(); }

  std::string certificate_pem() const {
    return written([this](BIO* out) { PEM_write_bio_X509(out, certificate()); });
  }
  /// PKCS#8, which is encrypted if there is a password.
  std::string key_pem(const std::string& password = {}) const {
    return written([&](BIO* out) {
      PEM_write_bio_PKCS8PrivateKey(out, key(), password.empty() ? nullptr : EVP_aes_128_cbc(),
                                    password.c_str(), static_cast<int>(password.size()), nullptr,
                                    nullptr);
    });
  }
  /// The contents of a PEM key store.
  std::string pem() const { return key_pem() + certificate_pem(); }

  /// Settings that present this identity and trust `trusted`, without files.
  TlsOptions options(const TestIdentity& trusted) const {
    return {.keystore = {.certificates = certificate_pem()},
            .key = Secret(key_pem()),
            .truststore = {.certificates = trusted.certificate_pem()}};
  }

  /// The bytes that `write` puts into a BIO.
  template <class Write>
  static std::string written(Write write) {
    const OpensslPtr<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
    write(out.get());
    std::string bytes(BIO_ctrl_pending(out.get()), '\0');
    BIO_read(out.get(), bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }

 private:
  TestIdentity(const CertificateRequest& request, const TestIdentity* issuer) {
    static std::atomic<long> serial = 0;
    if (issuer == nullptr) issuer = this;
    X509_set_version(certificate(), X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate()), ++serial);
    X509_time_adj_ex(X509_getm_notBefore(certificate()), request.from_day, 0, nullptr);
    X509_time_adj_ex(X509_getm_notAfter(certificate()), request.until_day, 0, nullptr);
    X509_NAME_add_entry_by_NID(X509_get_subject_name(certificate()), NID_commonName, MBSTRING_UTF8,
                               reinterpret_cast<const unsigned char*>(request.common_name.c_str()),
                               -1, -1, 0);
    X509_set_issuer_name(certificate(), X509_get_subject_name(issuer->certificate()));
    X509_set_pubkey(certificate(), key());
    extend(NID_basic_constraints, request.is_authority ? "critical,CA:TRUE" : "CA:FALSE");
    extend(NID_subject_alt_name, request.alternative_names);
    extend(NID_ext_key_usage, request.extended_key_usage);
    X509_sign(certificate(), issuer->key(), EVP_sha256());
  }

  void extend(int type, const std::string& value) const {
    if (value.empty()) return;
    const OpensslPtr<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_nconf_nid(nullptr, nullptr, type, value.c_str()));
    X509_add_ext(certificate(), extension.get(), -1);
  }

  PrivateKey key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
  Certificate certificate_{X509_new(), X509_free};
};

/// Returns `path`.
inline std::string write_store(const std::string& path, const std::string& bytes) {
  std::ofstream(path, std::ios::binary) << bytes;
  return path;
}

}  // namespace oncelog::tools::broker
