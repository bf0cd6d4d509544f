// A Stream that encrypts.
#pragma once

#include <memory>
#include <string>

#include <openssl/types.h>

#include "tools/broker/net/stream.h"
#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

struct TlsRole {
  bool is_client = false;
  ClientAuth client_auth = ClientAuth::kNone;  ///< of a server
  std::string host = {};                       ///< of a client: the server's name or address
  bool verifies_host = true;
};

std::unique_ptr<Stream> make_tls_stream(Descriptor socket, std::shared_ptr<SSL_CTX> context,
                                        TlsRole role);

}  // namespace oncelog::tools::broker
