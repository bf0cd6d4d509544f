// PEM blocks, and encrypted PKCS#8 keys.
#include <algorithm>
#include <cctype>
#include <utility>

#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pkcs12.h>

#include "tools/broker/tls/store_formats.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::string_view kPemBegin = "-----BEGIN ";
constexpr std::string_view kPemDashes = "-----";

using DerBytes = std::vector<unsigned char>;

Result<DerBytes> decode_pem_body(std::string_view body) {
  DerBytes base64;
  for (std::size_t i = 0; i < body.size(); ++i) {
    const auto character = static_cast<unsigned char>(body[i]);
    if (body.substr(i, 2) == "\\n" || body.substr(i, 2) == "\\r") {
      ++i;
    } else if (std::isspace(character) == 0 && character != '\\') {
      base64.push_back(character);
    }
  }
  // The padding becomes zeros after the DER value, where they are ignored.
  DerBytes der(base64.size());
  const int size = EVP_DecodeBlock(der.data(), base64.data(), static_cast<int>(base64.size()));
  if (size <= 0) return invalid_tls_setting("invalid base64");
  der.resize(static_cast<std::size_t>(size));
  return der;
}

Result<PrivateKey> decode_pem_key(std::string_view label, std::string_view body,
                                  const StorePasswords& passwords) {
  if (body.contains("Proc-Type:")) {
    return invalid_tls_setting(
        "the key is encrypted in OpenSSL's traditional format; convert it to PKCS#8 with: openssl "
        "pkcs8 -topk8 -in OLD.key -out NEW.key");
  }
  ONCELOG_TRY_ASSIGN(const DerBytes der, decode_pem_body(body));
  const unsigned char* next = der.data();
  if (label == "ENCRYPTED PRIVATE KEY") {
    const OpensslPtr<X509_SIG, X509_SIG_free> encrypted(
        d2i_X509_SIG(nullptr, &next, std::ssize(der)));
    if (encrypted) return decrypt_private_key(encrypted.get(), passwords);
  } else if (PrivateKey key(d2i_AutoPrivateKey(nullptr, &next, std::ssize(der)), EVP_PKEY_free);
             key) {
    return key;
  }
  return invalid_tls_setting("invalid private key: " + take_openssl_error());
}

/// Ignores other blocks, such as EC PARAMETERS.
Status add_pem_block(std::string_view label, std::string_view body, const StorePasswords& passwords,
                     StoreContents& contents) {
  if (label == "CERTIFICATE") {
    ONCELOG_TRY_ASSIGN(const DerBytes der, decode_pem_body(body));
    const unsigned char* next = der.data();
    Certificate certificate(d2i_X509(nullptr, &next, std::ssize(der)), X509_free);
    if (!certificate) return invalid_tls_setting("invalid certificate: " + take_openssl_error());
    contents.certificates.push_back(std::move(certificate));
  } else if (label.ends_with("PRIVATE KEY") && passwords.key) {
    ONCELOG_TRY_ASSIGN(PrivateKey key, decode_pem_key(label, body, passwords));
    contents.keys.push_back(std::move(key));
  }
  return {};
}

}  // namespace

bool is_pem(std::string_view bytes) {
  return bytes.contains(kPemBegin);
}

Result<StoreContents> decode_pem(std::string_view bytes, const StorePasswords& passwords) {
  StoreContents contents;
  for (int number = 1; is_pem(bytes); ++number) {
    bytes.remove_prefix(bytes.find(kPemBegin) + kPemBegin.size());
    const std::string_view label = bytes.substr(0, bytes.find(kPemDashes));
    bytes.remove_prefix(std::min(bytes.size(), label.size() + kPemDashes.size()));
    // The label is not printed: in a malformed block it may include the key.
    const std::size_t end = bytes.find(text("-----END {}-----", label));
    if (end == std::string_view::npos)
      return invalid_tls_setting(text("PEM block {} has no END line", number));
    if (Status added = add_pem_block(label, bytes.substr(0, end), passwords, contents); !added.ok())
      return invalid_tls_setting(text("PEM block {}: {}", number, added.error().message));
    bytes.remove_prefix(end);
  }
  contents.trusted = contents.certificates;
  return contents;
}

Result<PrivateKey> decrypt_private_key(const X509_SIG* encrypted, const StorePasswords& passwords) {
  const Secret key_password = passwords.key.value_or(Secret());
  // PKCS12 distinguishes an empty password from none.
  for (const char* const password :
       {key_password.reveal().c_str(), passwords.store.reveal().c_str(),
        static_cast<const char*>(nullptr)}) {
    const OpensslPtr<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(PKCS8_decrypt_ex(
        encrypted, password, password == nullptr ? 0 : -1, store_cipher_library(), nullptr));
    ERR_clear_error();
    if (!info) continue;
    PrivateKey key(EVP_PKCS82PKEY(info.get()), EVP_PKEY_free);
    if (!key) return invalid_tls_setting("invalid private key: " + take_openssl_error());
    return key;
  }
  return invalid_tls_setting(key_password.empty()
                                 ? "the private key is encrypted, and ssl.key.password is not set"
                                 : "cannot decrypt the private key: wrong ssl.key.password");
}

}  // namespace oncelog::tools::broker
