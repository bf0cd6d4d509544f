// Messages for failed TLS connections. The caller adds the peer's address.
#pragma once

#include <string>

#include <openssl/types.h>

namespace oncelog::tools::broker {

/// For use in a verification callback. `host` is the name that the certificate had to have.
std::string explain_rejected_certificate(X509_STORE_CTX* verification, const std::string& host);

/// Explains this thread's first queued error, and empties the queue.
std::string explain_tls_error(const SSL* connection);

}  // namespace oncelog::tools::broker
