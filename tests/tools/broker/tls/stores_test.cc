// Key stores and trust stores in each format, and the errors for bad ones.
#include "tools/broker/tls/stores.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <openssl/pkcs12.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/broker/tls/certificates.h"
#include "tests/tools/broker/tls/messages.h"
#include "tools/broker/tls/certificate.h"
#include "tools/broker/tls/tls_context.h"

namespace oncelog::tools::broker {
namespace {

/// Writes PKCS12 with the attributes that keytool writes.
class Pkcs12Writer {
 public:
  Pkcs12Writer() = default;
  Pkcs12Writer(const Pkcs12Writer&) = delete;
  Pkcs12Writer& operator=(const Pkcs12Writer&) = delete;
  ~Pkcs12Writer() {
    sk_PKCS12_SAFEBAG_pop_free(keys_, PKCS12_SAFEBAG_free);
    sk_PKCS12_SAFEBAG_pop_free(certificates_, PKCS12_SAFEBAG_free);
  }

  Pkcs12Writer& key_entry(const TestIdentity& identity, const char* password) {
    unsigned char id = ++entries_;
    PKCS12_add_localkeyid(PKCS12_add_key(&keys_, identity.key(), 0, 1, NID_aes_256_cbc, password),
                          &id, 1);
    PKCS12_add_localkeyid(PKCS12_add_cert(&certificates_, identity.certificate()), &id, 1);
    return *this;
  }
  Pkcs12Writer& unmarked(const TestIdentity& identity) {
    PKCS12_add_cert(&certificates_, identity.certificate());
    return *this;
  }
  Pkcs12Writer& trusted(const TestIdentity& identity) {
    const unsigned char usage = 0;
    PKCS12_add1_attr_by_txt(PKCS12_add_cert(&certificates_, identity.certificate()),
                            "2.16.840.1.113894.746875.1.1", V_ASN1_OCTET_STRING, &usage, 1);
    return *this;
  }

  /// `cipher` -1 leaves the certificates unencrypted.
  std::string finish(const char* password, int cipher = NID_aes_256_cbc) {
    STACK_OF(PKCS7)* safes = nullptr;
    if (keys_ != nullptr) PKCS12_add_safe(&safes, keys_, -1, 0, nullptr);
    PKCS12_add_safe(&safes, certificates_, cipher, 1, password);
    const OpensslPtr<PKCS12, PKCS12_free> store(PKCS12_add_safes(safes, 0));
    sk_PKCS7_pop_free(safes, PKCS7_free);
    PKCS12_set_mac(store.get(), password, -1, nullptr, 0, 1, nullptr);
    return TestIdentity::written([&](BIO* out) { i2d_PKCS12_bio(out, store.get()); });
  }

 private:
  STACK_OF(PKCS12_SAFEBAG) * keys_ = nullptr;
  STACK_OF(PKCS12_SAFEBAG) * certificates_ = nullptr;
  unsigned char entries_ = 0;
};

class Stores : public ::testing::Test {
 protected:
  /// The subjects of each entry's chain, or the error.
  static std::string keys_in(const std::string& bytes, const char* password = "",
                             const char* key_password = "") {
    return describe_keys(decode_key_store(
        bytes, {.keystore = {"store", Secret(password)}, .key_password = Secret(key_password)}));
  }
  static std::string describe_keys(const Result<std::vector<KeyEntry>>& entries) {
    if (!entries.ok()) return outcome_of(entries);
    std::string subjects;
    for (const KeyEntry& entry : *entries)
      subjects += quoted_subject(entry.certificate.get()) + subjects_of(entry.issuers) + ';';
    return subjects;
  }
  static std::string trusted_in(const std::string& bytes, const char* password = "") {
    const Result<Certificates> trusted =
        decode_trust_store(bytes, {.truststore = {"store", Secret(password)}});
    return trusted.ok() ? subjects_of(*trusted) : outcome_of(trusted);
  }
  static std::string subjects_of(const Certificates& certificates) {
    std::string subjects;
    for (const Certificate& certificate : certificates)
      subjects += quoted_subject(certificate.get());
    return subjects;
  }

  const TestIdentity root_ = TestIdentity::authority("root");
  const TestIdentity middle_ = root_.issue({.common_name = "middle", .is_authority = true});
  const TestIdentity leaf_ = middle_.issue({"leaf"});
};

TEST_F(Stores, PemMayHaveItsBlocksInAnyOrder) {
  EXPECT_EQ(keys_in(root_.certificate_pem() + "Bag Attributes\r\n" + leaf_.pem() +
                    middle_.certificate_pem()),
            "'CN=leaf''CN=middle''CN=root';");
  EXPECT_EQ(trusted_in(root_.certificate_pem() + leaf_.key_pem("x") + middle_.certificate_pem()),
            "'CN=root''CN=middle'");
}

TEST_F(Stores, InlinePemMayHaveLostItsLineBreaks) {
  for (const std::string separator : {"", " ", "\\n", "\r\n   "}) {
    const auto flatten = [&](const std::string& pem) {
      std::string line;
      for (const char character : pem)
        line += character == '\n' ? separator : std::string(1, character);
      return line;
    };
    const TlsOptions options{
        .keystore = {.certificates = flatten(leaf_.certificate_pem() + middle_.certificate_pem())},
        .key = Secret(flatten(leaf_.key_pem("word"))),
        .key_password = Secret("word")};
    EXPECT_EQ(describe_keys(decode_key_store(options.keystore.certificates, options)),
              "'CN=leaf''CN=middle';");
  }
}

TEST_F(Stores, BadPemIsRefusedWithItsCause) {
  const std::string encrypted = leaf_.key_pem("word") + leaf_.certificate_pem();
  EXPECT_EQ(keys_in(encrypted),
            "store: PEM block 1: the private key is encrypted, and ssl.key.password is not set");
  EXPECT_EQ(keys_in(encrypted, "", "other"),
            "store: PEM block 1: cannot decrypt the private key: wrong ssl.key.password");
  EXPECT_EQ(keys_in(root_.key_pem() + leaf_.certificate_pem()),
            "store: the private key does not match the certificate 'CN=leaf'");
  EXPECT_EQ(keys_in(leaf_.key_pem()), "store: the key store has no certificate");
  EXPECT_EQ(keys_in(leaf_.certificate_pem()), "store: the key store has no private key");
  EXPECT_EQ(trusted_in(leaf_.key_pem()), "store: the trust store has no certificate");
  EXPECT_EQ(keys_in(leaf_.pem().substr(0, 400)), "store: PEM block 2 has no END line");
  EXPECT_EQ(keys_in(leaf_.pem().replace(40, 1, "!")), "store: PEM block 1: invalid base64");
  EXPECT_EQ(keys_in(""), "store: the file is empty");
}

TEST_F(Stores, OwnCertificateMustBeValidNow) {
  EXPECT_TRUE(
      has_text(keys_in(root_.issue({.common_name = "old", .from_day = -9, .until_day = -1}).pem()),
               "store: the certificate 'CN=old' expired on 2"));
  EXPECT_TRUE(has_text(keys_in(root_.issue({.common_name = "new", .from_day = 1}).pem()),
                       "store: the certificate 'CN=new' is not valid before 2"));
}

TEST_F(Stores, Pkcs12MayHaveSeveralAliasesAndAKeyPassword) {
  const std::string bytes =
      Pkcs12Writer()
          .key_entry(root_.issue({.common_name = "old", .from_day = -9, .until_day = -1}), "key")
          .key_entry(leaf_, "key")
          .unmarked(middle_)
          .key_entry(root_.issue({"second"}), "key")
          .trusted(root_)
          .finish("store");
  EXPECT_EQ(keys_in(bytes, "store", "key"), "'CN=leaf''CN=middle''CN=root';'CN=second''CN=root';");
  EXPECT_TRUE(has_text(keys_in(bytes, "store"), "ssl.key.password is not set"));
  EXPECT_EQ(keys_in(bytes, "key", "key"),
            "store: wrong ssl.keystore.password, or the file is corrupt");
  EXPECT_EQ(keys_in(bytes), "store: the file is encrypted, and ssl.keystore.password is not set");
  EXPECT_EQ(keys_in(bytes.substr(0, bytes.size() / 2), "store"),
            "store: the contents are neither PEM nor complete PKCS12");
}

TEST_F(Stores, Pkcs12TrustsItsEntriesButNotTheirIssuers) {
  EXPECT_EQ(
      trusted_in(Pkcs12Writer().key_entry(leaf_, "k").unmarked(middle_).trusted(root_).finish("s"),
                 "s"),
      "'CN=leaf''CN=root'");
  EXPECT_EQ(trusted_in(Pkcs12Writer().unmarked(root_).unmarked(middle_).finish("s"), "s"),
            "'CN=root''CN=middle'");
}

TEST_F(Stores, Pkcs12NeedsAPasswordOnlyForItsEncryptedParts) {
  EXPECT_EQ(trusted_in(Pkcs12Writer().trusted(root_).finish("s", -1)), "'CN=root'");
  EXPECT_EQ(trusted_in(Pkcs12Writer().trusted(root_).finish("s")),
            "store: the file is encrypted, and ssl.truststore.password is not set");
  for (const char* const none : {"", static_cast<const char*>(nullptr)})
    EXPECT_EQ(keys_in(Pkcs12Writer().key_entry(leaf_, none).finish(none)), "'CN=leaf';");
}

TEST_F(Stores, JavaFormatsGiveTheCommandThatConvertsThem) {
  EXPECT_EQ(outcome_of(decode_key_store("\xfe\xed\xfe\xed",
                                        {.keystore = {"/a b/it's.jks", Secret("word")}})),
            "/a b/it's.jks: JKS stores are not supported; convert this one to PKCS12 with: keytool "
            "-importkeystore -srckeystore '/a b/it'\\''s.jks' -srcstoretype JKS -destkeystore "
            "'/a b/it'\\''s.p12' -deststoretype PKCS12");
  EXPECT_TRUE(
      has_text(trusted_in("\xce\xce\xce\xce"), "-srcstoretype JCEKS -destkeystore 'store.p12'"));
}

TEST_F(Stores, AnUnreadableFileIsNamed) {
  const test::TempDirectory directory;
  const std::string path = directory.path("missing.pem");
  EXPECT_TRUE(has_text(outcome_of(TlsContext::load({.truststore = {path}}, "SSL")),
                       path + ": cannot open the store (No such file"));
  EXPECT_TRUE(has_text(outcome_of(TlsContext::load({.keystore = {directory.string()}}, "SSL")),
                       ": cannot read the store (Is a directory"));
}

TEST_F(Stores, UnusableVersionsAndCipherSuitesAreRefused) {
  const auto load = [this](std::vector<std::string> protocols, std::vector<std::string> suites) {
    TlsOptions options = leaf_.options(root_);
    options.protocols = std::move(protocols);
    options.cipher_suites = std::move(suites);
    return outcome_of(TlsContext::load(options, "SSL"));
  };
  EXPECT_EQ(load({"TLSv1.2", "TLSv1.1", "TLSv1"}, {}), "ok");
  EXPECT_TRUE(has_text(load({"TLSv1.1"}, {}), "must include TLSv1.2 or TLSv1.3"));
  EXPECT_TRUE(has_text(load({"TLSv1.4"}, {}), "unknown protocol TLSv1.4"));
  EXPECT_TRUE(has_text(load({"TLSv1.2"}, {"AES128-SHA"}), "unknown cipher suite AES128-SHA"));
  EXPECT_TRUE(has_text(load({"TLSv1.2"}, {"TLS_RSA_WITH_NULL_SHA256"}), "lacks authentication"));
  EXPECT_TRUE(has_text(load({"TLSv1.2"}, {"TLS_AES_128_GCM_SHA256"}), "has no suite for"));
}

}  // namespace
}  // namespace oncelog::tools::broker
