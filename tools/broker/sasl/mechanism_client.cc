// Building a client's tokens and checking the server's.
#include "tools/broker/sasl/mechanism_client.h"

#include <optional>
#include <utility>

#include "tools/broker/sasl/scram.h"
#include "tools/broker/sasl/scram_messages.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

std::string plain_token(const SaslLogin& login) {
  return '\0' + login.user + '\0' + login.password.reveal();
}

ScramClient::ScramClient(SaslMechanism mechanism, std::string_view user, std::string nonce)
    : mechanism_(mechanism),
      nonce_(std::move(nonce)),
      first_bare_(text("n={},r={}", escape_scram_name(user), nonce_)) {}

std::string ScramClient::first_message() const {
  return "n,," + first_bare_;
}

Result<ScramSalt> ScramClient::read_server_first(std::string_view message) {
  std::optional<ScramServerFirst> first = parse_server_first(message);
  if (!first) return make_error(ErrorCode::kInvalidArgument, "malformed server-first message");
  if (nonce_.empty() || first->nonce.size() <= nonce_.size() || !first->nonce.starts_with(nonce_))
    return make_error(ErrorCode::kInvalidArgument,
                      "the server's nonce does not extend the client's");
  if (first->iterations < kScramIterationsMin || first->iterations > kScramIterationsMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("the server requests {} iterations; the allowed range is {} to {}",
                           first->iterations, kScramIterationsMin, kScramIterationsMax));
  }
  final_without_proof_ = text("c=biws,r={}", first->nonce);  // "biws" is "n,," in base64
  auth_message_ = text("{},{},{}", first_bare_, message, final_without_proof_);
  return ScramSalt{std::move(first->salt), first->iterations};
}

std::string ScramClient::final_message(std::string_view salted_password) {
  const ScramKeys keys = derive_scram_keys(mechanism_, salted_password);
  server_signature_ = scram_hmac(mechanism_, keys.server_key, auth_message_);
  return text("{},p={}", final_without_proof_,
              encode_scram_base64(scram_client_proof(mechanism_, salted_password, auth_message_)));
}

Status ScramClient::read_server_final(std::string_view message) const {
  const std::optional<std::string> signature = parse_server_final(message);
  if (!signature) return make_error(ErrorCode::kInvalidArgument, "malformed server-final message");
  if (server_signature_.empty() || !equal_secrets(*signature, server_signature_)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "invalid server signature: the server does not have this user's credential");
  }
  return {};
}

}  // namespace oncelog::tools::broker
