// Builds an SSL_CTX from the stores, and replaces it when they change.
#include "tools/broker/tls/tls_context.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "tools/broker/tls/certificate.h"
#include "tools/broker/tls/principal_mapper.h"
#include "tools/broker/tls/stores.h"
#include "tools/broker/tls/tls_stream.h"
#include "tools/broker/tls/tls_versions.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

/// The decoded stores, and the bytes from which they came.
struct TlsStores {
  std::optional<std::string> key_bytes;
  std::optional<std::string> trust_bytes;
  std::vector<KeyEntry> keys;
  Certificates trusted;  // empty: the system's certificate authorities
};

namespace {

/// Returns a description of the new contents, which is empty if nothing changed.
Result<std::string> update_key_store(const TlsOptions& options, TlsStores& stores) {
  if (key_store_name(options).empty() && options.key.empty()) return std::string();
  ONCELOG_TRY_ASSIGN(std::string bytes, read_store(options.keystore));
  const bool is_valid = std::none_of(stores.keys.begin(), stores.keys.end(), [](const auto& entry) {
    return validity_problem_of(entry.certificate.get()).has_value();
  });
  if (bytes == stores.key_bytes && is_valid) return std::string();
  ONCELOG_TRY_ASSIGN(stores.keys, decode_key_store(bytes, options));
  stores.key_bytes = std::move(bytes);
  const X509* const first = stores.keys.front().certificate.get();
  return text("key store {}: certificate {}, valid until {}", key_store_name(options),
              quoted_subject(first), format_certificate_time(X509_get0_notAfter(first)));
}

Result<std::string> update_trust_store(const TlsOptions& options, TlsStores& stores) {
  if (trust_store_name(options).empty()) return std::string();
  ONCELOG_TRY_ASSIGN(std::string bytes, read_store(options.truststore));
  if (bytes == stores.trust_bytes) return std::string();
  ONCELOG_TRY_ASSIGN(stores.trusted, decode_trust_store(bytes, options));
  stores.trust_bytes = std::move(bytes);
  return text("trust store {}: {}", trust_store_name(options),
              count_text(stores.trusted.size(), "certificate"));
}

bool is_key_public(const std::string& path, const std::string& bytes) {
  struct stat file {};
  return ::stat(path.c_str(), &file) == 0 && (file.st_mode & S_IROTH) != 0 &&
         decode_key_store(bytes, {.keystore = {.location = path}}).ok();  // without a password
}

/// OpenSSL keeps one entry for each type of key. That is the first one in the store.
Status use_keys(SSL_CTX* context, const std::vector<KeyEntry>& keys) {
  for (std::size_t left = keys.size(); left > 0; --left) {
    const KeyEntry* const entry = &keys[left - 1];
    bool is_used = SSL_CTX_use_cert_and_key(context, entry->certificate.get(), entry->key.get(),
                                            nullptr, 1) == 1;
    for (const Certificate& issuer : entry->issuers)
      is_used = is_used && SSL_CTX_add1_chain_cert(context, issuer.get()) == 1;
    if (!is_used) {
      return invalid_tls_setting(text("cannot use the certificate {}: {}",
                                      quoted_subject(entry->certificate.get()),
                                      take_openssl_error()));
    }
  }
  return {};
}

void trust_system_authorities(SSL_CTX* context) {
  SSL_CTX_set_default_verify_paths(context);
  if (::access(X509_get_default_cert_file(), R_OK) == 0) return;
  // A statically linked OpenSSL knows only the paths of the distribution that built it.
  for (const char* const bundle : {"/etc/ssl/certs/ca-certificates.crt",
                                   "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"}) {
    if (SSL_CTX_load_verify_file(context, bundle) == 1) return;
  }
}

bool has_signed(const X509* authority, X509* certificate) {
  return X509_NAME_cmp(X509_get_subject_name(authority), X509_get_issuer_name(certificate)) == 0 &&
         X509_verify(certificate, X509_get0_pubkey(authority)) == 1;
}

/// Without key identifiers, OpenSSL tries only the first trusted certificate with the issuer's
/// name. This puts the right one first, and leaves the verification to OpenSSL.
int verify_with_signers_first(X509_STORE_CTX* verification, void* /*unused*/) {
  constexpr int kPresentedMax = 10;
  STACK_OF(X509)* const trusted =
      X509_STORE_get1_all_certs(X509_STORE_CTX_get0_store(verification));
  if (trusted == nullptr) return X509_verify_cert(verification);
  const STACK_OF(X509)* const presented = X509_STORE_CTX_get0_untrusted(verification);
  ERR_set_mark();
  int signers = 0;
  for (int i = 0; i < sk_X509_num(trusted); ++i) {
    X509* const authority = sk_X509_value(trusted, i);
    for (int k = 0; k < std::min(sk_X509_num(presented), kPresentedMax); ++k) {
      if (!has_signed(authority, sk_X509_value(presented, k))) continue;
      (void)sk_X509_set(trusted, i, sk_X509_value(trusted, signers));
      (void)sk_X509_set(trusted, signers++, authority);
      break;
    }
  }
  ERR_pop_to_mark();
  X509_STORE_CTX_set0_trusted_stack(verification, trusted);
  const int result = X509_verify_cert(verification);
  X509_STORE_CTX_set0_trusted_stack(verification, nullptr);
  sk_X509_pop_free(trusted, X509_free);
  return result;
}

bool has_repeated_subject(Certificates trusted) {
  std::ranges::sort(trusted, [](const Certificate& left, const Certificate& right) {
    return X509_subject_name_cmp(left.get(), right.get()) < 0;
  });
  return std::ranges::adjacent_find(trusted, [](const Certificate& left, const Certificate& right) {
           return X509_subject_name_cmp(left.get(), right.get()) == 0;
         }) != trusted.end();
}

Status trust_certificates(SSL_CTX* context, const Certificates& trusted) {
  // Java clients choose their certificate by these names, and refuse a message above 32 KiB.
  constexpr int kAnnouncedBytesMax = 16 << 10;
  int name_bytes = 0;
  for (const Certificate& certificate : trusted)
    name_bytes += i2d_X509_NAME(X509_get_subject_name(certificate.get()), nullptr);
  for (const Certificate& certificate : trusted) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get()) != 1 ||
        (name_bytes <= kAnnouncedBytesMax &&
         SSL_CTX_add_client_CA(context, certificate.get()) != 1)) {
      return invalid_tls_setting(text("cannot trust the certificate {}: {}",
                                      quoted_subject(certificate.get()), take_openssl_error()));
    }
  }
  if (has_repeated_subject(trusted))
    SSL_CTX_set_cert_verify_callback(context, verify_with_signers_first, nullptr);
  // As in Java, every certificate of the trust store is an anchor, whether or not it is a root.
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

Result<std::shared_ptr<SSL_CTX>> make_ssl_context(const TlsOptions& options,
                                                  const TlsStores& stores) {
  ERR_clear_error();
  std::shared_ptr<SSL_CTX> owner(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  SSL_CTX* const context = owner.get();
  if (context == nullptr) return invalid_tls_setting("cannot set up TLS: " + take_openssl_error());
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION |
                                   SSL_OP_CIPHER_SERVER_PREFERENCE);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_dh_auto(context, 1);
  ONCELOG_TRY(set_versions_and_cipher_suites(context, options));
  if (Status used = use_keys(context, stores.keys); !used.ok())
    return std::move(used).error().at(key_store_name(options));
  if (stores.trusted.empty()) {
    trust_system_authorities(context);
  } else if (Status trusted = trust_certificates(context, stores.trusted); !trusted.ok()) {
    return std::move(trusted).error().at(trust_store_name(options));
  }
  return owner;
}

}  // namespace

struct TlsContext::Loaded {
  TlsStores stores;
  std::shared_ptr<SSL_CTX> context;
};

Result<std::shared_ptr<TlsContext>> TlsContext::load(TlsOptions options, std::string listener) {
  ONCELOG_TRY_ASSIGN(PrincipalMapper mapper,
                     PrincipalMapper::parse(options.principal_mapping_rules));
  Loaded loaded;
  ONCELOG_TRY(update_key_store(options, loaded.stores));
  ONCELOG_TRY(update_trust_store(options, loaded.stores));
  auto context = std::make_shared<TlsContext>(std::move(options), std::move(listener),
                                              std::make_shared<PrincipalMapper>(std::move(mapper)));
  ONCELOG_TRY(context->install(std::move(loaded)));
  return context;
}

TlsContext::TlsContext(TlsOptions options, std::string listener,
                       std::shared_ptr<const PrincipalMapper> principals)
    : options_(std::move(options)),
      listener_(std::move(listener)),
      principals_(std::move(principals)) {}

Status TlsContext::install(Loaded loaded) {
  ONCELOG_TRY_ASSIGN(loaded.context, make_ssl_context(options_, loaded.stores));
  std::shared_ptr<const Loaded> other = std::make_shared<Loaded>(std::move(loaded));
  const std::lock_guard lock(mutex_);
  loaded_.swap(other);
  return {};
}

std::shared_ptr<const TlsContext::Loaded> TlsContext::current() const {
  const std::lock_guard lock(mutex_);
  return loaded_;
}

std::optional<std::int64_t> TlsContext::expiry_s() const {
  const std::shared_ptr<const Loaded> loaded = current();
  std::optional<std::int64_t> first;
  for (const KeyEntry& entry : loaded->stores.keys)
    first = std::min(first.value_or(INT64_MAX), expiry_of(entry.certificate.get()));
  return first;
}

std::unique_ptr<Stream> TlsContext::accept(Descriptor socket) const {
  return make_tls_stream(std::move(socket), current()->context,
                         {.client_auth = options_.client_auth});
}

std::unique_ptr<Stream> TlsContext::connect(Descriptor socket, const std::string& host) const {
  return make_tls_stream(
      std::move(socket), current()->context,
      {.is_client = true, .host = host, .verifies_host = options_.verify_host_names});
}

std::vector<TlsContext::Notice> TlsContext::check_key_store(std::string advertised_host) {
  const std::lock_guard lock(reload_mutex_);
  advertised_host_ = std::move(advertised_host);
  std::vector<Notice> notices;
  warn_of_key_store(notices);
  return notices;
}

void TlsContext::warn_of_key_store(std::vector<Notice>& notices) const {
  if (advertised_host_.empty()) return;
  const std::shared_ptr<const Loaded> loaded = current();
  for (const KeyEntry& entry : loaded->stores.keys) {
    X509* const certificate = entry.certificate.get();
    if (covers_host(certificate, advertised_host_)) continue;
    notices.push_back(
        {Level::kWarn, "certificate_mismatch",
         text("{}: the certificate {} {}; the listener advertises that host, so clients "
              "that verify host names will refuse it",
              key_store_name(options_), quoted_subject(certificate),
              wrong_name_problem(certificate, advertised_host_))});
  }
  if (is_key_public(options_.keystore.location, loaded->stores.key_bytes.value_or(""))) {
    notices.push_back(
        {Level::kWarn, "unsafe_setting",
         text("{} has an unencrypted private key, and its mode lets every user read it",
              options_.keystore.location)});
  }
  ERR_clear_error();
}

std::vector<TlsContext::Notice> TlsContext::reload() {
  const std::lock_guard lock(reload_mutex_);
  std::vector<Notice> notices;
  const std::vector<std::string> reported = std::exchange(problems_, {});
  // Separately, so that an unusable key store does not keep a removed authority trusted.
  for (const auto update : {update_key_store, update_trust_store}) {
    Loaded next = *current();
    const Result<std::string> change = update(options_, next.stores);
    if (change.ok() && change->empty()) continue;
    const Status installed = change.ok() ? install(std::move(next)) : change.status();
    if (installed.ok()) {
      notices.push_back({Level::kInfo, "tls_reloaded", "reloaded " + *change});
      if (update == &update_key_store) warn_of_key_store(notices);
      continue;
    }
    const std::string problem = to_string(installed.error());
    if (std::find(reported.begin(), reported.end(), problem) == reported.end())
      notices.push_back(
          {Level::kWarn, "tls_reload_failed", "the previous certificates stay in use: " + problem});
    problems_.push_back(problem);
  }
  return notices;
}

}  // namespace oncelog::tools::broker
