// Owners of OpenSSL's objects, and its error queue.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <openssl/types.h>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

template <auto Free>
struct OpensslDeleter {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
template <class T, auto Free>
using OpensslPtr = std::unique_ptr<T, OpensslDeleter<Free>>;

using Certificate = std::shared_ptr<X509>;
using Certificates = std::vector<Certificate>;
using PrivateKey = std::shared_ptr<EVP_PKEY>;

/// The reason of this thread's first queued error. Empties the queue.
std::string take_openssl_error();

inline Error invalid_tls_setting(std::string message) {
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

/// For decrypting stores only. It includes the legacy ciphers, such as the RC2 of older keytool
/// versions, if OpenSSL's legacy provider is installed.
OSSL_LIB_CTX* store_cipher_library();

}  // namespace oncelog::tools::broker
