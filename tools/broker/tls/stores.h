// Key stores and trust stores. Errors name the file, or the setting that has the PEM text.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"
#include "tools/broker/tls/openssl.h"

namespace oncelog::tools::broker {

struct KeyEntry {
  PrivateKey key;
  Certificate certificate;
  Certificates issuers = {};
};

/// The contents of the file, or the PEM text. Blocks.
Result<std::string> read_store(const CertificateStore& store);

/// The keys whose certificates are valid now, of which there is at least one.
Result<std::vector<KeyEntry>> decode_key_store(const std::string& bytes, const TlsOptions& options);
/// At least one certificate.
Result<Certificates> decode_trust_store(const std::string& bytes, const TlsOptions& options);

/// For messages: the path, or the setting that has the PEM text.
std::string key_store_name(const TlsOptions& options);
std::string trust_store_name(const TlsOptions& options);

}  // namespace oncelog::tools::broker
