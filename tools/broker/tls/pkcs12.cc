// PKCS12, bag by bag. PKCS12_parse handles only one key, and only with the store's password.
#include <utility>

#include <openssl/err.h>
#include <openssl/pkcs12.h>

#include "tools/broker/tls/store_formats.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using SafeBags = STACK_OF(PKCS12_SAFEBAG);
using Safes = STACK_OF(PKCS7);

void free_safe_bags(SafeBags* bags) {
  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
}

void free_safes(Safes* safes) {
  sk_PKCS7_pop_free(safes, PKCS7_free);
}

/// Whether Java lists the certificate as an entry: a trusted certificate, or that of a key.
bool is_java_entry(const PKCS12_SAFEBAG* bag) {
  const OpensslPtr<ASN1_OBJECT, ASN1_OBJECT_free> trusted_usage(
      OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
  return PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr ||
         X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), trusted_usage.get(), -1) >= 0;
}

class Pkcs12Decoder {
 public:
  explicit Pkcs12Decoder(const StorePasswords& passwords)
      : passwords_(passwords), password_(passwords.store.reveal().c_str()) {}

  Result<StoreContents> decode(PKCS12* store) {
    ONCELOG_TRY(check_password(store));
    const OpensslPtr<Safes, free_safes> safes(PKCS12_unpack_authsafes(store));
    if (!safes) return malformed();
    for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i)
      ONCELOG_TRY(add_safe(sk_PKCS7_value(safes.get(), i)));
    // `openssl pkcs12 -export -nokeys` does not mark its certificates.
    if (!has_keys_ && contents_.trusted.empty()) contents_.trusted = contents_.certificates;
    return std::move(contents_);
  }

 private:
  static Error malformed() {
    return invalid_tls_setting("invalid PKCS12 contents: " + take_openssl_error());
  }

  int password_length() const { return password_ == nullptr ? 0 : -1; }

  Status check_password(PKCS12* store) {
    if (PKCS12_mac_present(store) == 0) return {};
    is_verified_ = PKCS12_verify_mac(store, password_, password_length()) == 1;
    if (is_verified_) return {};
    if (!passwords_.store.empty()) return wrong_password();
    // As in Java, the parts that are not encrypted can be read without the password.
    password_ = nullptr;
    is_verified_ = PKCS12_verify_mac(store, password_, password_length()) == 1;
    return {};
  }

  Error wrong_password() const {
    if (passwords_.store.empty())
      return invalid_tls_setting(
          text("the file is encrypted, and {} is not set", passwords_.setting));
    return invalid_tls_setting(text("wrong {}, or the file is corrupt", passwords_.setting));
  }

  Result<SafeBags*> decrypt_safe(const PKCS7* safe) const {
    if (safe->d.encrypted == nullptr) return malformed();
    const PKCS7_ENC_CONTENT* const content = safe->d.encrypted->enc_data;
    if (content->enc_data == nullptr) return malformed();
    void* const bags = PKCS12_item_decrypt_d2i_ex(
        content->algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), password_, password_length(),
        content->enc_data, 1, store_cipher_library(), nullptr);
    if (bags != nullptr) return static_cast<SafeBags*>(bags);
    if (!is_verified_) return wrong_password();
    return invalid_tls_setting(
        text("cannot decrypt the certificates, which use {}; rewrite the file with a current "
             "keytool: keytool -importkeystore -srckeystore OLD.p12 -destkeystore NEW.p12",
             OBJ_nid2ln(OBJ_obj2nid(content->algorithm->algorithm))));
  }

  Status add_safe(PKCS7* safe) {
    OpensslPtr<SafeBags, free_safe_bags> bags;
    if (OBJ_obj2nid(safe->type) == NID_pkcs7_encrypted) {
      ONCELOG_TRY_ASSIGN(SafeBags* const decrypted, decrypt_safe(safe));
      bags.reset(decrypted);
    } else {
      bags.reset(PKCS12_unpack_p7data(safe));
    }
    if (!bags) return malformed();
    for (int i = 0; i < sk_PKCS12_SAFEBAG_num(bags.get()); ++i)
      ONCELOG_TRY(add_bag(sk_PKCS12_SAFEBAG_value(bags.get(), i)));
    return {};
  }

  Status add_bag(const PKCS12_SAFEBAG* bag) {
    const int type = PKCS12_SAFEBAG_get_nid(bag);
    if (type == NID_certBag) {
      const Certificate certificate(PKCS12_SAFEBAG_get1_cert(bag), X509_free);
      if (!certificate) return malformed();
      contents_.certificates.push_back(certificate);
      if (is_java_entry(bag)) contents_.trusted.push_back(certificate);
    }
    if (type != NID_keyBag && type != NID_pkcs8ShroudedKeyBag) return {};
    has_keys_ = true;
    if (!passwords_.key) return {};
    PrivateKey key;
    if (type == NID_keyBag) {
      key.reset(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag)), EVP_PKEY_free);
      if (!key) return malformed();
    } else {
      Result<PrivateKey> decrypted =
          decrypt_private_key(PKCS12_SAFEBAG_get0_pkcs8(bag), passwords_);
      if (!decrypted.ok())
        return password_ == nullptr && !is_verified_ ? wrong_password() : decrypted.error();
      key = std::move(decrypted).value();
    }
    contents_.keys.push_back(std::move(key));
    return {};
  }

  const StorePasswords& passwords_;
  const char* password_;  // null differs from empty in PKCS12
  bool is_verified_ = false;
  bool has_keys_ = false;
  StoreContents contents_;
};

}  // namespace

Result<StoreContents> decode_pkcs12(std::string_view bytes, const StorePasswords& passwords) {
  const auto* next = reinterpret_cast<const unsigned char*>(bytes.data());
  const OpensslPtr<PKCS12, PKCS12_free> store(d2i_PKCS12(nullptr, &next, std::ssize(bytes)));
  if (!store) return invalid_tls_setting("the contents are neither PEM nor complete PKCS12");
  return Pkcs12Decoder(passwords).decode(store.get());
}

}  // namespace oncelog::tools::broker
