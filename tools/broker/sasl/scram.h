// The computations of SCRAM (RFC 5802, RFC 7677). Strings hold raw bytes.
//
// Every `mechanism` must be a SCRAM mechanism. If OpenSSL fails, a function returns empty strings,
// with which no proof or signature verifies.
//
// THREADS  any.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tools/broker/options/security_options.h"
#include "tools/common/metadata/scram_credential.h"

namespace oncelog::tools::broker {

/// The part of a credential that is derived from the password.
struct ScramKeys {
  std::string stored_key;
  std::string server_key;
};

/// Takes milliseconds: use `Loop::block`. Like Kafka, it does not apply SASLprep to the password.
std::string salt_password(SaslMechanism mechanism, std::string_view password, std::string_view salt,
                          std::int32_t iterations);
ScramKeys derive_scram_keys(SaslMechanism mechanism, std::string_view salted_password);
/// 130 bits of `digest` in base 36, as Kafka's tools write a salt. Real and made-up salts share
/// this form, so that it does not reveal which users exist.
std::string scram_salt_from(std::string digest);
/// With a random salt. Takes as long as `salt_password`.
ScramCredential make_scram_credential(SaslMechanism mechanism, std::string_view password,
                                      std::int32_t iterations = kScramIterationsMin);

std::string scram_hmac(SaslMechanism mechanism, std::string_view key, std::string_view message);
std::string scram_client_proof(SaslMechanism mechanism, std::string_view salted_password,
                               std::string_view auth_message);
bool verify_scram_proof(SaslMechanism mechanism, std::string_view stored_key,
                        std::string_view auth_message, std::string_view proof);

/// Compares digests of both, so the time reveals neither a common prefix nor equal lengths.
bool equal_secrets(std::string_view first, std::string_view second);

/// Printable characters with 192 random bits, as for a nonce.
std::string random_scram_text();

}  // namespace oncelog::tools::broker
