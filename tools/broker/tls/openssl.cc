// The error queue, and the library context for stores.
#include "tools/broker/tls/openssl.h"

#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/provider.h>

namespace oncelog::tools::broker {

std::string take_openssl_error() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  std::string message = reason != nullptr ? reason : "unknown error";
  ERR_clear_error();
  return message;
}

OSSL_LIB_CTX* store_cipher_library() {
  struct Library {
    using Provider = OpensslPtr<OSSL_PROVIDER, OSSL_PROVIDER_unload>;
    OpensslPtr<OSSL_LIB_CTX, OSSL_LIB_CTX_free> context{OSSL_LIB_CTX_new()};
    Provider standard{OSSL_PROVIDER_load(context.get(), "default")};
    Provider legacy{OSSL_PROVIDER_load(context.get(), "legacy")};
  };
  // Never destroyed: OpenSSL's own exit handler may run first.
  static const Library* const library = new Library;
  return library->context.get();
}

}  // namespace oncelog::tools::broker
