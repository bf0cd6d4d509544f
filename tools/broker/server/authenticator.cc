// The order of the SASL requests, sessions, and Kafka's errors for both.
#include "tools/broker/server/authenticator.h"

#include <algorithm>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/sasl/mechanism.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int64_t kReauthenticationPauseMs = 1000;  // as in Kafka
/// Ten years. It keeps the arithmetic of timers and clients from overflowing.
constexpr std::int64_t kSessionLifetimeMaxMs = 315'360'000'000;

std::int64_t session_lifetime_ms(const SaslOptions& options) {
  return std::clamp<std::int64_t>(options.reauthentication_ms, 0, kSessionLifetimeMaxMs);
}

/// Null if the key or the version is not supported.
const Api* find_requested_api(const RequestHeader& header) {
  const Api* const api = find_api(header.api);
  const bool is_supported =
      api != nullptr && header.version >= api->lowest && header.version <= api->highest;
  return is_supported ? api : nullptr;
}

std::string requested_api_name(const RequestHeader& header) {
  const Api* const api = find_member_api(header.api);
  return api != nullptr ? std::string(api->name) : text("API key {}", header.api);
}

template <class Request>
bool read_sasl_request(const RequestHeader& header, Wire& in, Request& request) {
  const Api* const api = find_requested_api(header);
  if (api == nullptr) return false;
  in.become(api->format(header.version));
  in.tags();
  describe(in, request);
  return in.ok();
}

/// Empty if the version is not supported.
template <class Response>
Encoded encode_sasl_response(const RequestHeader& header, Response response) {
  const Api* const api = find_requested_api(header);
  if (api == nullptr) return {};
  Wire out = begin_response(*api, header);
  describe(out, response);
  return end_frame(std::move(out).take());
}

/// ILLEGAL_SASL_STATE for the APIs that an unauthenticated client may use, and nothing for others.
Encoded illegal_state_response(const RequestHeader& header) {
  constexpr KafkaError kError = KafkaError::kIllegalSaslState;
  if (header.api == kSaslHandshakeKey)
    return encode_sasl_response(header, SaslHandshakeResponse{kError});
  if (header.api == kApiVersionsKey)
    return encode_sasl_response(header, ApiVersionsResponse{kError, {}});
  return {};
}

ScramServer start_scram(Broker& broker, SaslMechanism mechanism) {
  const auto find_user = [&broker, mechanism, copy = std::optional<ScramCredential>()](
                             const std::string& name) mutable {
    copy = broker.security().copy_scram_credential(name, mechanism);
    return copy ? &*copy : nullptr;
  };
  // The cluster id is the same on every broker and after a restart, as real salts are, and a SASL
  // listener reveals it only after a login.
  return {mechanism, find_user, broker.cluster_id(), random_scram_text()};
}

}  // namespace

Authenticator::Authenticator(Broker& broker, Loop& loop, const SaslOptions& options,
                             std::string client_host, std::string listener)
    : broker_(broker),
      options_(options),
      client_host_(std::move(client_host)),
      listener_(std::move(listener)),
      session_(loop),
      pause_(loop),
      refusal_(loop) {}

Authenticator::Verdict Authenticator::inspect(std::span<std::byte> frame) {
  if (state_ == State::kRefused) return {};
  const std::int32_t bytes_max = broker_.options().security.sasl_request_bytes_max;
  if (state_ != State::kAuthenticated && std::ssize(frame) > bytes_max) {
    return refuse(text("a request of {} bytes exceeds sasl.server.max.receive.size ({})",
                       frame.size(), bytes_max));
  }
  if (expects_raw_token()) return raw_token(frame);
  Wire in(frame, {});
  RequestHeader header;
  describe(in, header);
  if (state_ == State::kAuthenticated) return after_login(header, in);
  if (!in.ok()) return refuse("invalid request header; check the client's security.protocol");
  return state_ == State::kTokens ? authenticate(header, in) : before_handshake(header, in);
}

void Authenticator::delay_refusal(Loop::Task task) {
  refusal_.start(broker_.options().security.failed_authentication_delay_ms, std::move(task));
}

void Authenticator::stop() {
  state_ = State::kRefused;
  session_.cancel();
  pause_.cancel();
  refusal_.cancel();
}

Authenticator::Verdict Authenticator::before_handshake(const RequestHeader& header, Wire& in) {
  if (header.api == kSaslHandshakeKey) return handshake(header, in);
  if (header.api != kApiVersionsKey || state_ != State::kVersions) {
    return refuse(
        text("unexpected {} request before SaslHandshake; check the client's security.protocol",
             requested_api_name(header)));
  }
  // After UNSUPPORTED_VERSION a client asks again in an older version.
  if (find_requested_api(header) != nullptr) state_ = State::kHandshake;
  return {Action::kServe};
}

Authenticator::Verdict Authenticator::after_login(const RequestHeader& header, Wire& in) {
  if (session_lifetime_ms(options_) == 0) return {Action::kServe};
  if (header.api == kSaslHandshakeKey && !pause_.is_pending()) {
    pause_.start(kReauthenticationPauseMs, [] {});
    return handshake(header, in);
  }
  if (session_.is_pending()) return {Action::kServe};
  state_ = State::kRefused;
  broker_.authentication_log().expired(
      broker_.loop().now_ms(), client_host_,
      text("listener {}: the session of {} has expired; the client did not re-authenticate within "
           "connections.max.reauth.ms ({})",
           listener_, quote_peer_text(principal_), options_.reauthentication_ms));
  return {};
}

Authenticator::Verdict Authenticator::handshake(const RequestHeader& header, Wire& in) {
  SaslHandshakeRequest request;
  if (!read_sasl_request(header, in, request))
    return refuse(text("invalid SaslHandshake request of version {}", header.version));
  SaslHandshakeResponse response;
  std::string enabled;
  mechanism_.reset();
  for (const SaslMechanism mechanism : options_.mechanisms) {
    const std::string& name = response.mechanisms.emplace_back(mechanism_name(mechanism));
    enabled += (enabled.empty() ? "" : ",") + name;
    if (name == request.mechanism) mechanism_ = mechanism;
  }
  if (!mechanism_) {
    response.error = KafkaError::kUnsupportedSaslMechanism;
    return refuse(text("mechanism {} is not in sasl.enabled.mechanisms ({})",
                       quote_peer_text(request.mechanism), enabled),
                  encode_sasl_response(header, std::move(response)));
  }
  if (*mechanism_ != SaslMechanism::kPlain) scram_ = start_scram(broker_, *mechanism_);
  uses_raw_tokens_ = header.version == 0;
  state_ = State::kTokens;
  return {Action::kRespond, encode_sasl_response(header, std::move(response))};
}

Authenticator::Verdict Authenticator::authenticate(const RequestHeader& header, Wire& in) {
  if (header.api != kSaslAuthenticateKey) {
    return refuse(text("unexpected {} request after SaslHandshake", requested_api_name(header)),
                  illegal_state_response(header));
  }
  SaslAuthenticateRequest request;
  if (!read_sasl_request(header, in, request))
    return refuse(text("invalid SaslAuthenticate request of version {}", header.version));
  SaslStep step = evaluate(request.token);
  SaslAuthenticateResponse response;
  if (step.outcome == SaslStep::Outcome::kFailure) {
    response.error = KafkaError::kSaslAuthenticationFailed;
    response.message = std::move(step.message);
    return refuse(step.reason, encode_sasl_response(header, std::move(response)));
  }
  response.token = std::move(step.token);
  if (step.outcome == SaslStep::Outcome::kSuccess)
    response.session_lifetime_ms = session_lifetime_ms(options_);
  return {Action::kRespond, encode_sasl_response(header, std::move(response))};
}

/// This form of the exchange cannot report an error.
Authenticator::Verdict Authenticator::raw_token(std::span<const std::byte> frame) {
  SaslStep step = evaluate({reinterpret_cast<const char*>(frame.data()), frame.size()});
  if (step.outcome == SaslStep::Outcome::kFailure) return refuse(step.reason);
  Wire out({});
  out.bytes(step.token);  // its length is that of the frame
  return {Action::kRespond, std::move(out).take()};
}

SaslStep Authenticator::evaluate(std::string_view token) {
  if (!mechanism_) return {.reason = "no mechanism was selected"};
  const std::string_view name = mechanism_name(*mechanism_);
  if (previous_mechanism_ && previous_mechanism_ != mechanism_) {
    const std::string message = text(
        "SASL mechanism '{}' requested by client is not supported for re-authentication of "
        "mechanism '{}'",
        name, mechanism_name(*previous_mechanism_));
    return {.message = message, .reason = message};
  }
  SaslStep step = scram_ ? scram_->step(token) : check_plain_token(options_, token);
  if (step.outcome == SaslStep::Outcome::kSuccess) return complete(std::move(step));
  if (step.outcome == SaslStep::Outcome::kFailure && step.message.empty()) {
    step.message =
        text("Authentication failed during {} due to invalid credentials with SASL mechanism {}",
             activity(), name);
  }
  return step;
}

/// Starts the session of a user whose credential was verified.
SaslStep Authenticator::complete(SaslStep step) {
  constexpr std::string_view kType = "User:";
  const std::string principal = std::string(kType) + step.user;
  if (!principal_.empty() && principal != principal_) {
    return {
        .message = text("Cannot change principals during re-authentication from User.{}: User.{}",
                        principal_.substr(kType.size()), step.user),
        .reason = text("the principal changed from {} to {}", quote_peer_text(principal_),
                       quote_peer_text(principal))};
  }
  broker_.authentication_log().succeeded(!principal_.empty());
  principal_ = principal;
  previous_mechanism_ = mechanism_;
  scram_.reset();
  state_ = State::kAuthenticated;
  if (session_lifetime_ms(options_) > 0) session_.start(session_lifetime_ms(options_), [] {});
  return step;
}

Authenticator::Verdict Authenticator::refuse(std::string_view reason, Encoded response) {
  state_ = State::kRefused;
  broker_.authentication_log().failed(
      broker_.loop().now_ms(), client_host_,
      text("listener {}: {} {} failed: {}", listener_,
           mechanism_ ? mechanism_name(*mechanism_) : "SASL", activity(), reason));
  return {Action::kRefuse, std::move(response)};
}

std::string_view Authenticator::activity() const {
  return principal_.empty() ? "authentication" : "re-authentication";
}

}  // namespace oncelog::tools::broker
