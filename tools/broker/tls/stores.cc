// Recognizes a store's format, and pairs its keys with their certificate chains.
#include "tools/broker/tls/stores.h"

#include <fcntl.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <utility>

#include <openssl/x509v3.h>

#include "tools/broker/net/descriptor.h"
#include "tools/broker/tls/certificate.h"
#include "tools/broker/tls/store_formats.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kStoreBytesMax = 16 << 20;

std::string quote_for_shell(const std::string& word) {
  std::string quoted = "'";
  for (const char character : word)
    quoted += character == '\'' ? std::string("'\\''") : std::string(1, character);
  return quoted + '\'';
}

Error java_store_error(std::string_view type, const std::string& path) {
  std::string converted = std::filesystem::path(path).replace_extension(".p12").string();
  if (converted == path) converted += ".p12";
  return invalid_tls_setting(
      text("{0} stores are not supported; convert this one to PKCS12 with: keytool -importkeystore "
           "-srckeystore {1} -srcstoretype {0} -destkeystore {2} -deststoretype PKCS12",
           type, quote_for_shell(path), quote_for_shell(converted)));
}

Result<StoreContents> decode_store(const std::string& bytes, const CertificateStore& store,
                                   const StorePasswords& passwords) {
  if (bytes.starts_with("\xfe\xed\xfe\xed")) return java_store_error("JKS", store.location);
  if (bytes.starts_with("\xce\xce\xce\xce")) return java_store_error("JCEKS", store.location);
  if (is_pem(bytes)) return decode_pem(bytes, passwords);
  if (!store.certificates.empty()) return invalid_tls_setting("the text has no PEM block");
  if (bytes.empty()) return invalid_tls_setting("the file is empty");
  return decode_pkcs12(bytes, passwords);
}

/// Of several candidates, such as a certificate and its renewal, one that is valid now.
template <class Predicate>
Certificate find_certificate(const Certificates& certificates, Predicate is_candidate) {
  Certificate found;
  for (const Certificate& certificate : certificates) {
    if (is_candidate(certificate) && (!found || validity_problem_of(found.get())))
      found = certificate;
  }
  return found;
}

Certificates issuers_of(Certificate certificate, const Certificates& candidates) {
  Certificates issuers;
  while (X509_self_signed(certificate.get(), 0) != 1) {
    certificate = find_certificate(candidates, [&](const Certificate& candidate) {
      return X509_check_issued(candidate.get(), certificate.get()) == X509_V_OK &&
             std::find(issuers.begin(), issuers.end(), candidate) == issuers.end();
    });
    if (!certificate) break;
    issuers.push_back(certificate);
  }
  return issuers;
}

Result<KeyEntry> entry_for(const PrivateKey& key, const Certificates& certificates) {
  const Certificate own = find_certificate(certificates, [&](const Certificate& candidate) {
    return X509_check_private_key(candidate.get(), key.get()) == 1;
  });
  if (!own) {
    return invalid_tls_setting("the private key does not match the certificate " +
                               quoted_subject(certificates.front().get()));
  }
  if (const std::optional<std::string> problem = validity_problem_of(own.get()))
    return invalid_tls_setting(text("the certificate {} {}", quoted_subject(own.get()), *problem));
  return KeyEntry{key, own, issuers_of(own, certificates)};
}

Result<std::vector<KeyEntry>> entries_of(const StoreContents& contents) {
  if (contents.certificates.empty()) return invalid_tls_setting("the key store has no certificate");
  if (contents.keys.empty()) return invalid_tls_setting("the key store has no private key");
  std::vector<KeyEntry> entries;
  Error problem;
  for (const PrivateKey& key : contents.keys) {
    Result<KeyEntry> entry = entry_for(key, contents.certificates);
    if (entry.ok()) {
      entries.push_back(std::move(entry).value());
    } else {
      problem = std::move(entry).error();
    }
  }
  if (entries.empty()) return problem;
  return entries;
}

}  // namespace

Result<std::string> read_store(const CertificateStore& store) {
  if (!store.certificates.empty() || store.location.empty()) return store.certificates;
  // O_NONBLOCK: a named pipe must not hold up the thread.
  const Descriptor file(::open(store.location.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.is_open()) {
    Error error = system_error("cannot open the store");
    if (error.sys_errno == ENOENT) error.code = ErrorCode::kNotFound;
    return std::move(error).at(store.location);
  }
  std::string bytes;
  std::array<char, 8192> piece{};
  while (bytes.size() <= kStoreBytesMax) {
    const ssize_t count = ::read(file.get(), piece.data(), piece.size());
    if (count == 0) return bytes;
    if (count > 0) {
      bytes.append(piece.data(), static_cast<std::size_t>(count));
    } else if (errno != EINTR) {
      return system_error("cannot read the store").at(store.location);
    }
  }
  return invalid_tls_setting(text("the store is larger than {} bytes", kStoreBytesMax))
      .at(store.location);
}

Result<std::vector<KeyEntry>> decode_key_store(const std::string& bytes,
                                               const TlsOptions& options) {
  const StorePasswords passwords{"ssl.keystore.password", options.keystore.password,
                                 options.key_password};
  if (options.keystore.location.empty() && options.keystore.certificates.empty())
    return invalid_tls_setting("ssl.keystore.key requires ssl.keystore.certificate.chain");
  Result<StoreContents> contents = decode_store(bytes, options.keystore, passwords);
  if (!contents.ok()) return std::move(contents).error().at(key_store_name(options));
  if (!options.key.empty()) {
    Result<StoreContents> keys = decode_pem(options.key.reveal(), passwords);
    if (keys.ok() && keys->keys.empty()) keys = invalid_tls_setting("the text has no private key");
    if (!keys.ok()) return std::move(keys).error().at("ssl.keystore.key");
    contents->keys = std::move(keys->keys);
  }
  Result<std::vector<KeyEntry>> entries = entries_of(*contents);
  if (!entries.ok()) return std::move(entries).error().at(key_store_name(options));
  return entries;
}

Result<Certificates> decode_trust_store(const std::string& bytes, const TlsOptions& options) {
  Result<StoreContents> contents = decode_store(
      bytes, options.truststore, {"ssl.truststore.password", options.truststore.password});
  if (contents.ok() && contents->trusted.empty())
    contents = invalid_tls_setting("the trust store has no certificate");
  if (!contents.ok()) return std::move(contents).error().at(trust_store_name(options));
  return std::move(contents->trusted);
}

std::string key_store_name(const TlsOptions& options) {
  return options.keystore.certificates.empty() ? options.keystore.location
                                               : "ssl.keystore.certificate.chain";
}

std::string trust_store_name(const TlsOptions& options) {
  return options.truststore.certificates.empty() ? options.truststore.location
                                                 : "ssl.truststore.certificates";
}

}  // namespace oncelog::tools::broker
