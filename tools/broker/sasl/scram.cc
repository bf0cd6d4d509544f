// SCRAM on OpenSSL's digests, HMAC and PBKDF2.
#include "tools/broker/sasl/scram.h"

#include <array>
#include <climits>
#include <cstddef>
#include <utility>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include "tools/broker/sasl/scram_messages.h"

namespace oncelog::tools::broker {
namespace {

using DigestBuffer = std::array<unsigned char, EVP_MAX_MD_SIZE>;

const EVP_MD* digest_algorithm(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kScramSha512 ? EVP_sha512() : EVP_sha256();
}

/// Never null, which some OpenSSL functions read as "keep the previous value".
const unsigned char* unsigned_chars(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.empty() ? "" : bytes.data());
}

std::string digest_string(const DigestBuffer& buffer, std::size_t size) {
  return {reinterpret_cast<const char*>(buffer.data()), size};
}

std::string scram_hash(SaslMechanism mechanism, std::string_view bytes) {
  DigestBuffer digest{};
  unsigned int size = 0;
  if (EVP_Digest(unsigned_chars(bytes), bytes.size(), digest.data(), &size,
                 digest_algorithm(mechanism), nullptr) != 1)
    return {};
  return digest_string(digest, size);
}

/// Empty if the lengths differ.
std::string exclusive_or(std::string first, std::string_view second) {
  if (first.size() != second.size()) return {};
  for (std::size_t i = 0; i < first.size(); ++i)
    first[i] = static_cast<char>(first[i] ^ second[i]);
  return first;
}

bool equal_digests(std::string_view first, std::string_view second) {
  return !first.empty() && first.size() == second.size() &&
         CRYPTO_memcmp(first.data(), second.data(), first.size()) == 0;
}

/// The time to hash a secret of up to 1 KiB does not depend on its length.
std::string padded_digest(std::string_view secret) {
  constexpr std::size_t kBlockBytes = 1024;
  std::string padded((secret.size() / kBlockBytes + 1) * kBlockBytes, '\0');
  padded[secret.copy(padded.data(), secret.size())] = '\x01';  // keeps trailing zeros significant
  return scram_hash(SaslMechanism::kScramSha256, padded);
}

}  // namespace

std::string salt_password(SaslMechanism mechanism, std::string_view password, std::string_view salt,
                          std::int32_t iterations) {
  const EVP_MD* const algorithm = digest_algorithm(mechanism);
  const int size = EVP_MD_get_size(algorithm);
  DigestBuffer salted{};
  if (size <= 0 || password.size() > INT_MAX || salt.size() > INT_MAX ||
      PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), unsigned_chars(salt),
                        static_cast<int>(salt.size()), iterations, algorithm, size,
                        salted.data()) != 1)
    return {};
  return digest_string(salted, static_cast<std::size_t>(size));
}

ScramKeys derive_scram_keys(SaslMechanism mechanism, std::string_view salted_password) {
  const std::string client_key = scram_hmac(mechanism, salted_password, "Client Key");
  if (client_key.empty()) return {};
  return {scram_hash(mechanism, client_key), scram_hmac(mechanism, salted_password, "Server Key")};
}

std::string scram_salt_from(std::string digest) {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyz";
  digest.resize(17);
  digest.front() = static_cast<char>(digest.front() & 3);
  std::string salt;
  while (digest.find_first_not_of('\0') != std::string::npos) {
    std::size_t remainder = 0;
    for (char& byte : digest) {
      const std::size_t value = remainder << 8 | static_cast<unsigned char>(byte);
      byte = static_cast<char>(value / kDigits.size());
      remainder = value % kDigits.size();
    }
    salt.insert(salt.begin(), kDigits[remainder]);
  }
  return salt;
}

ScramCredential make_scram_credential(SaslMechanism mechanism, std::string_view password,
                                      std::int32_t iterations) {
  std::string salt = scram_salt_from(scram_hmac(mechanism, random_scram_text(), "salt"));
  if (salt.empty()) return {};
  ScramKeys keys =
      derive_scram_keys(mechanism, salt_password(mechanism, password, salt, iterations));
  return {std::move(salt), std::move(keys.stored_key), std::move(keys.server_key), iterations};
}

std::string scram_hmac(SaslMechanism mechanism, std::string_view key, std::string_view message) {
  DigestBuffer mac{};
  unsigned int size = 0;
  if (key.empty() || key.size() > INT_MAX ||
      HMAC(digest_algorithm(mechanism), key.data(), static_cast<int>(key.size()),
           unsigned_chars(message), message.size(), mac.data(), &size) == nullptr)
    return {};
  return digest_string(mac, size);
}

std::string scram_client_proof(SaslMechanism mechanism, std::string_view salted_password,
                               std::string_view auth_message) {
  const std::string client_key = scram_hmac(mechanism, salted_password, "Client Key");
  return exclusive_or(client_key,
                      scram_hmac(mechanism, scram_hash(mechanism, client_key), auth_message));
}

bool verify_scram_proof(SaslMechanism mechanism, std::string_view stored_key,
                        std::string_view auth_message, std::string_view proof) {
  const std::string client_key =
      exclusive_or(scram_hmac(mechanism, stored_key, auth_message), proof);
  return !client_key.empty() && equal_digests(scram_hash(mechanism, client_key), stored_key);
}

bool equal_secrets(std::string_view first, std::string_view second) {
  return equal_digests(padded_digest(first), padded_digest(second));
}

std::string random_scram_text() {
  constexpr int kRandomBytes = 24;
  DigestBuffer random{};
  if (RAND_bytes(random.data(), kRandomBytes) != 1) return {};
  return encode_scram_base64(digest_string(random, kRandomBytes));
}

}  // namespace oncelog::tools::broker
