// Decoding of PEM and PKCS12. Errors are kInvalidArgument and do not name the file.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <openssl/x509.h>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"
#include "tools/broker/tls/openssl.h"

namespace oncelog::tools::broker {

struct StoreContents {
  std::vector<PrivateKey> keys = {};
  Certificates certificates = {};
  /// Those that count if this is a trust store. As in Java, the issuers in the chain of a PKCS12
  /// key entry do not.
  Certificates trusted = {};
};

struct StorePasswords {
  std::string setting;  ///< the name of the setting for `store`
  Secret store = {};
  std::optional<Secret> key = {};  ///< unset: private keys are skipped
};

bool is_pem(std::string_view bytes);
/// Line breaks may be missing, or have become blanks or the two characters \n.
Result<StoreContents> decode_pem(std::string_view bytes, const StorePasswords& passwords);
Result<StoreContents> decode_pkcs12(std::string_view bytes, const StorePasswords& passwords);

/// Tries the key password, and then the store's.
Result<PrivateKey> decrypt_private_key(const X509_SIG* encrypted, const StorePasswords& passwords);

}  // namespace oncelog::tools::broker
