// The hashes of OpenSSL's libcrypto, which is loaded at run time like libcurl.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::s3 {

/// Errors:
/// - kUnsupported: the library is missing.
Status load_libcrypto();

/// The hash of a sequence of bytes.
class Digest {
 public:
  enum class Kind : std::uint8_t { kMd5, kSha256 };

  /// Errors:
  /// - kUnsupported: the library is missing, or its configuration disables the hash.
  static Result<Digest> start(Kind kind);

  void update(std::span<const std::byte> bytes);
  /// Returns the raw bytes.
  ///
  /// Errors:
  /// - kUnsupported: the library has failed.
  Result<std::string> finish() &&;

 private:
  using Context = std::unique_ptr<void, void (*)(void*)>;

  Digest(Context context, const char* name);

  Context context_;
  const char* name_;
  bool has_failed_ = false;
};

/// Returns the raw bytes.
///
/// Errors:
/// - kUnsupported: the library is missing, or its configuration disables the hash.
Result<std::string> hmac_sha256(std::string_view key, std::string_view text);

}  // namespace oncelog::s3
