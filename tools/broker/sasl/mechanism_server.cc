// Checking a client's tokens. The messages for clients are Kafka's.
#include "tools/broker/sasl/mechanism_server.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "tools/broker/sasl/authentication_log.h"
#include "tools/broker/sasl/scram_messages.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

SaslStep failed_step(std::string reason, std::string message = {}) {
  return {.message = std::move(message), .reason = std::move(reason)};
}

std::string wrong_credential_reason(bool is_known, std::string_view user) {
  return text("{} user {}", is_known ? "wrong password for" : "unknown", quote_peer_text(user));
}

SaslStep refuse_authorization_id(std::string_view user, std::string_view id) {
  return failed_step(
      text("user {} requested the authorization id {}", quote_peer_text(user), quote_peer_text(id)),
      "Authentication failed: Client requested an authorization id that is different from "
      "username");
}

}  // namespace

SaslStep check_plain_token(const SaslOptions& options, std::string_view token) {
  const std::ptrdiff_t parts = std::ranges::count(token, '\0') + 1;
  if (parts != 3) {
    return failed_step("malformed token",
                       text("Invalid SASL/PLAIN response: expected 3 tokens, got {}",
                            std::min<std::ptrdiff_t>(parts, 4)));
  }
  const std::size_t first = token.find('\0');
  const std::size_t second = token.rfind('\0');
  const std::string_view authorization_id = token.substr(0, first);
  const std::string user(token.substr(first + 1, second - first - 1));
  const std::string_view password = token.substr(second + 1);
  if (user.empty())
    return failed_step("empty user name", "Authentication failed: username not specified");
  if (password.empty()) {
    return failed_step(text("empty password for user {}", quote_peer_text(user)),
                       "Authentication failed: password not specified");
  }
  const auto found = options.plain_users.find(user);
  const bool is_known = found != options.plain_users.end();
  const bool matches =
      equal_secrets(password, is_known ? found->second.reveal() : std::string_view());
  if (!matches || !is_known) {
    return failed_step(wrong_credential_reason(is_known, user),
                       "Authentication failed: Invalid username or password");
  }
  if (!authorization_id.empty() && authorization_id != user)
    return refuse_authorization_id(user, authorization_id);
  return {.outcome = SaslStep::Outcome::kSuccess, .user = user};
}

ScramServer::ScramServer(SaslMechanism mechanism, FindUser find_user, std::string decoy_key,
                         std::string nonce)
    : mechanism_(mechanism),
      find_user_(std::move(find_user)),
      decoy_key_(std::move(decoy_key)),
      server_nonce_(std::move(nonce)) {}

SaslStep ScramServer::step(std::string_view token) {
  const State state = std::exchange(state_, State::kEnded);
  if (state == State::kClientFirst) return read_first(token);
  if (state == State::kClientFinal) return read_final(token);
  return failed_step("the exchange has ended");
}

SaslStep ScramServer::read_first(std::string_view token) {
  const std::optional<ScramClientFirst> first = parse_client_first(token);
  if (!first) {
    return failed_step(
        "malformed client-first message (channel binding and non-ASCII names are not supported)");
  }
  if (first->uses_token) return failed_step("delegation tokens are not supported");
  if (!first->authorization_id.empty() && first->authorization_id != first->user)
    return refuse_authorization_id(first->user, first->authorization_id);
  if (server_nonce_.empty()) return failed_step("OpenSSL cannot generate a nonce");
  user_ = first->user;
  header_ = first->header;
  client_nonce_ = first->nonce;
  const ScramCredential* const found = find_user_(user_);
  const ScramCredential made_up = decoy();
  const ScramCredential& user = found != nullptr ? *found : made_up;
  std::string challenge = text("r={}{},s={},i={}", client_nonce_, server_nonce_,
                               encode_scram_base64(user.salt), user.iterations);
  first_messages_ = text("{},{}", first->bare, challenge);
  state_ = State::kClientFinal;
  return {.outcome = SaslStep::Outcome::kContinue, .token = std::move(challenge)};
}

SaslStep ScramServer::read_final(std::string_view token) const {
  const std::optional<ScramClientFinal> last = parse_client_final(token);
  if (!last) return failed_step("malformed client-final message");
  if (last->binding != header_) {
    return failed_step(text("the channel binding of user {} does not repeat its GS2 header",
                            quote_peer_text(user_)));
  }
  // librdkafka before 2.6.1 repeats its own nonce in front, which Kafka 4 refuses. That form cannot
  // be replayed either: it contains this exchange's nonce, and the proof covers all of it.
  const std::string nonce = client_nonce_ + server_nonce_;
  if (last->nonce != nonce && last->nonce != client_nonce_ + nonce)
    return failed_step(text("wrong nonce from user {}", quote_peer_text(user_)));
  // A credential that was deleted or changed during the exchange is no longer valid.
  const ScramCredential* const found = find_user_(user_);
  const ScramCredential made_up = decoy();
  const ScramCredential& user = found != nullptr ? *found : made_up;
  const std::string auth_message = text("{},{}", first_messages_, last->without_proof);
  if (!verify_scram_proof(mechanism_, user.stored_key, auth_message, last->proof) ||
      found == nullptr)
    return failed_step(wrong_credential_reason(found != nullptr, user_));
  if (user.iterations < kScramIterationsMin) {
    return failed_step(text("the credential of user {} has {} iterations; the minimum is {}",
                            quote_peer_text(user_), user.iterations, kScramIterationsMin));
  }
  const std::string signature = scram_hmac(mechanism_, user.server_key, auth_message);
  return {.outcome = SaslStep::Outcome::kSuccess,
          .token = "v=" + encode_scram_base64(signature),
          .user = user_};
}

/// Also computed for known users, so that both take the same time.
ScramCredential ScramServer::decoy() const {
  const std::string digest = scram_hmac(mechanism_, "decoy " + decoy_key_, user_);
  return {scram_salt_from(digest), digest, digest, kScramIterationsMin};
}

}  // namespace oncelog::tools::broker
