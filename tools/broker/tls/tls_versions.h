// ssl.enabled.protocols and ssl.cipher.suites.
#pragma once

#include <openssl/types.h>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

/// As in Java, versions before TLS 1.2 stay disabled even if they are listed, and a list of cipher
/// suites disables the versions for which it has none.
/// kInvalidArgument: a name is unknown, or no version remains.
Status set_versions_and_cipher_suites(SSL_CTX* context, const TlsOptions& options);

}  // namespace oncelog::tools::broker
