// The functions are declared here, so that a build of the libraries needs no OpenSSL headers. The
// library's file name fixes their ABI.
#include "storage/s3/libcrypto.h"

#include <array>
#include <utility>

#include "storage/s3/loaded_library.h"

namespace oncelog::s3 {
namespace {

/// EVP_MAX_MD_SIZE.
constexpr std::size_t kDigestBytesMax = 64;

struct Libcrypto {
  void* (*fetch_hash)(void* library, const char* name, const char* properties) = nullptr;
  void (*free_hash)(void* hash) = nullptr;
  void* (*new_context)() = nullptr;
  void (*free_context)(void* context) = nullptr;
  int (*init)(void* context, const void* hash, void* engine) = nullptr;
  int (*update)(void* context, const void* data, std::size_t size) = nullptr;
  int (*finish)(void* context, void* out, unsigned* size) = nullptr;
  void* (*mac)(void* library, const char* name, const char* properties, const char* hash,
               const void* parameters, const void* key, std::size_t key_size, const void* data,
               std::size_t data_size, void* out, std::size_t capacity, std::size_t* size) = nullptr;
  void (*clear_errors)() = nullptr;
};

Result<Libcrypto> open_libcrypto() {
  ONCELOG_TRY_ASSIGN(
      const LoadedLibrary library,
      LoadedLibrary::open("libcrypto.so.3", "OpenSSL 3's libcrypto (Debian: apt install libssl3)"));
  Libcrypto api;
  ONCELOG_TRY(library.find("EVP_MD_fetch", api.fetch_hash));
  ONCELOG_TRY(library.find("EVP_MD_free", api.free_hash));
  ONCELOG_TRY(library.find("EVP_MD_CTX_new", api.new_context));
  ONCELOG_TRY(library.find("EVP_MD_CTX_free", api.free_context));
  ONCELOG_TRY(library.find("EVP_DigestInit_ex", api.init));
  ONCELOG_TRY(library.find("EVP_DigestUpdate", api.update));
  ONCELOG_TRY(library.find("EVP_DigestFinal_ex", api.finish));
  ONCELOG_TRY(library.find("EVP_Q_mac", api.mac));
  ONCELOG_TRY(library.find("ERR_clear_error", api.clear_errors));
  return api;
}

const Result<Libcrypto>& loaded_libcrypto() {
  static const Result<Libcrypto> library = open_libcrypto();
  return library;
}

Error hash_failure(const char* name) {
  loaded_libcrypto()->clear_errors();  // the thread's next TLS call would report them
  return make_error(ErrorCode::kUnsupported,
                    std::string("libcrypto cannot compute ") + name +
                        " for an S3 request; check the providers in OpenSSL's configuration");
}

}  // namespace

Status load_libcrypto() {
  return loaded_libcrypto().status();
}

Digest::Digest(Context context, const char* name) : context_(std::move(context)), name_(name) {}

Result<Digest> Digest::start(Kind kind) {
  ONCELOG_TRY(load_libcrypto());
  const Libcrypto& api = *loaded_libcrypto();
  const char* const name = kind == Kind::kMd5 ? "MD5" : "SHA256";
  // MD5 is only a checksum here, so a preference for FIPS algorithms does not apply.
  const char* const properties = kind == Kind::kMd5 ? "-fips" : nullptr;
  const Context hash(api.fetch_hash(nullptr, name, properties), api.free_hash);
  Context context(api.new_context(), api.free_context);
  if (!hash || !context || api.init(context.get(), hash.get(), nullptr) != 1)
    return hash_failure(name);
  return Digest(std::move(context), name);
}

void Digest::update(std::span<const std::byte> bytes) {
  if (loaded_libcrypto()->update(context_.get(), bytes.data(), bytes.size()) != 1)
    has_failed_ = true;
}

Result<std::string> Digest::finish() && {
  std::array<char, kDigestBytesMax> out{};
  unsigned size = 0;
  if (has_failed_ || loaded_libcrypto()->finish(context_.get(), out.data(), &size) != 1)
    return hash_failure(name_);
  return std::string(out.data(), size);
}

Result<std::string> hmac_sha256(std::string_view key, std::string_view text) {
  ONCELOG_TRY(load_libcrypto());
  std::array<char, kDigestBytesMax> out{};
  std::size_t size = 0;
  if (loaded_libcrypto()->mac(nullptr, "HMAC", nullptr, "SHA256", nullptr, key.data(), key.size(),
                              text.data(), text.size(), out.data(), out.size(), &size) == nullptr)
    return hash_failure("HMAC-SHA256");
  return std::string(out.data(), size);
}

}  // namespace oncelog::s3
