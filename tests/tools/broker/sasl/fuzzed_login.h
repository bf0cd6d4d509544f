// Both sides of a SASL login for the fuzzer. Tokens may hold placeholders for the values that it
// cannot guess: <nonce>, <proof> (of alice's password) and <signature>.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/tools/broker/groups/manual_loop.h"
#include "tests/tools/broker/sasl/sasl_users.h"
#include "tests/tools/broker/sim_broker.h"
#include "tools/broker/protocol/messages/sasl.h"
#include "tools/broker/sasl/sasl_network.h"
#include "tools/broker/sasl/scram_messages.h"

namespace oncelog::tools::broker {

inline bool fill_placeholder(std::string& token, std::string_view name, const std::string& value) {
  const std::size_t at = token.find(name);
  if (at != std::string::npos) token.replace(at, name.size(), value);
  return at != std::string::npos;
}

/// A connection to the SASL listener. It knows whether it has sent a valid password, and reports
/// any access that the broker grants without one.
class FuzzedSaslClient {
 public:
  static constexpr std::int64_t kSessionMs = 2000;

  explicit FuzzedSaslClient(SimBroker& sim) : sim_(sim), client_(sim, kAnonymous, kSaslListener) {}

  bool is_ready() const { return client_.is_ready(); }
  bool is_authenticated() const { return client_.is_authenticated(); }

  /// The second byte of a request's correlation id is a pause before it, in units of 10 ms.
  /// Returns the faults found.
  std::string send(std::span<std::byte> frame) {
    if (client_.expects_raw_token()) return send_raw_token(frame);
    Wire in(frame, {});
    RequestHeader header;
    describe(in, header);
    if (const std::int64_t pause = header.correlation >> 16 & 0xff; pause > 0) {
      sim_.io().clock().sleep_ns(pause * 10'000'000);
      sim_.run_for(1);
    }
    if (header.api == kSaslAuthenticateKey) return send_token(header, in, frame);
    const bool has_session = logged_in_ms_ > 0 && sim_.now_ms() <= logged_in_ms_ + kSessionMs + 1;
    const bool is_open = header.api == kSaslHandshakeKey || header.api == kApiVersionsKey;
    const std::int64_t refusals = count_refusals();
    const std::vector<std::byte> response = exchange(frame);
    if (header.api == kSaslHandshakeKey) note_handshake(in);
    if (has_session || is_open) return check_login();
    const bool is_refused = response.empty() && client_.is_closed() &&
                            client_.closed_why().empty() && count_refusals() == refusals + 1;
    return is_refused ? "" : "a request was handled without a session; ";
  }

 private:
  std::int64_t count_refusals() {
    const AuthenticationLog::Counts& counts = sim_.broker().authentication_log().counts();
    return counts.failures + counts.expired_sessions;
  }

  /// The last response, if any.
  std::vector<std::byte> exchange(std::span<const std::byte> frame) {
    constexpr std::int64_t kWaitMs = 5;
    client_.receive(frame);
    const std::int64_t until_ms = sim_.now_ms() + kWaitMs;
    sim_.run_until([&] {
      return (client_.is_ready() && client_.answer_count() > 0) || client_.is_closed() ||
             sim_.now_ms() >= until_ms;
    });
    std::vector<std::byte> response;
    while (client_.answer_count() > 0)
      response = client_.take_frame();
    return response;
  }

  void note_handshake(Wire& in) {
    SaslHandshakeRequest request;
    describe(in, request);
    mechanism_ = find_mechanism(request.mechanism).value_or(SaslMechanism::kPlain);
    first_bare_.clear();
  }

  std::string send_raw_token(std::span<const std::byte> frame) {
    const std::string token = fill({reinterpret_cast<const char*>(frame.data()), frame.size()});
    std::vector<std::byte> response = exchange(std::as_bytes(std::span(token)));
    Wire(response, {}).bytes(challenge_);
    return check_login();
  }

  std::string send_token(const RequestHeader& header, Wire& in, std::span<const std::byte> frame) {
    in.become(find_api(header.api)->format(header.version));
    in.tags();
    SaslAuthenticateRequest request;
    describe(in, request);
    request.token = fill(request.token);
    std::vector<std::byte> response =
        in.ok()
            ? exchange(
                  std::span<const std::byte>(encode_request(header, request)).subspan(kLengthBytes))
            : exchange(frame);
    const auto decoded =
        decode_answer<SaslAuthenticateResponse>(header.api, header.version, response);
    if (decoded.ok()) challenge_ = decoded->token;
    return check_login();
  }

  /// Also notes whether the token proves a password.
  std::string fill(std::string token) {
    bool is_valid = false;
    if (mechanism_ == SaslMechanism::kPlain) {
      for (const char* const user : {"admin", "alice"})
        is_valid = is_valid || token.ends_with(plain_token(login_of(mechanism_, user)));
    } else if (first_bare_.empty()) {
      first_bare_ = token.substr(token.find(',', token.find(',') + 1) + 1);
    } else {
      const std::string nonce = challenge_.substr(0, challenge_.find(','));
      const bool has_nonce =
          nonce.size() > 2 && fill_placeholder(token, "<nonce>", nonce.substr(2));
      const std::string proof = scram_client_proof(
          mechanism_, salted_password_of(login_of(mechanism_, "alice")),
          first_bare_ + ',' + challenge_ + ',' + token.substr(0, token.rfind(',')));
      is_valid = fill_placeholder(token, "<proof>", encode_scram_base64(proof)) && has_nonce &&
                 first_bare_.starts_with("n=alice,");
    }
    if (is_valid) logged_in_ms_ = sim_.now_ms();
    return token;
  }

  std::string check_login() const {
    return client_.is_authenticated() && logged_in_ms_ == 0 ? "a login without a password; " : "";
  }

  SimBroker& sim_;
  SimClient client_;
  SaslMechanism mechanism_ = SaslMechanism::kPlain;
  std::string first_bare_;
  std::string challenge_;
  std::int64_t logged_in_ms_ = 0;  // when the latest valid password was sent; 0: never
};

/// A server whose responses to `SaslNetwork`'s login as alice come from the fuzzer.
class FuzzedSaslServer final : public Network {
 public:
  FuzzedSaslServer() {
    const std::shared_ptr<Network> unowned(std::shared_ptr<void>(), this);
    for (const SaslMechanism mechanism : kSaslMechanisms)
      networks_.try_emplace(mechanism, loop_, unowned, login_of(mechanism, "alice"));
  }

  /// `responses` have no length, and their correlation ids are filled in. Returns the faults found.
  std::string feed(SaslMechanism mechanism, std::deque<std::vector<std::byte>> responses) {
    mechanism_ = mechanism;
    responses_ = std::move(responses);
    transcript_.clear();
    has_signed_ = false;
    has_request_ = false;
    int callbacks = 0;
    const std::unique_ptr<Link> link = networks_.at(mechanism).link({"peer", 1});
    link->exchange({}, 1000, [&](const Result<ResponseFrame>&) { ++callbacks; });
    loop_.advance(1);
    if (callbacks != 1) return "an exchange did not end once; ";
    const bool is_trusted = has_signed_ || mechanism == SaslMechanism::kPlain;
    return has_request_ && !is_trusted ? "a request was sent without a server signature; " : "";
  }
  /// Whether the client accepted the latest login.
  bool has_request() const { return has_request_; }

  std::unique_ptr<Link> link(Endpoint /*endpoint*/) override {
    return std::make_unique<FuzzedLink>(*this);
  }

 private:
  class FuzzedLink final : public Link {
   public:
    explicit FuzzedLink(FuzzedSaslServer& server) : server_(server) {}
    void exchange(Encoded request, std::int64_t /*timeout_ms*/, Done done) override {
      server_.loop_.post([alive = std::weak_ptr(alive_), done = std::move(done),
                          response = server_.respond(request.bytes)] {
        if (!alive.expired()) done(response);
      });
    }

   private:
    FuzzedSaslServer& server_;
    const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  };

  /// The request that follows the login is empty.
  Result<ResponseFrame> respond(std::span<std::byte> request) {
    has_request_ = has_request_ || request.empty();
    if (request.empty() || responses_.empty()) return make_error(ErrorCode::kIo, "closed");
    Wire in(request.subspan(kLengthBytes), {});
    RequestHeader header;
    describe(in, header);
    std::vector<std::byte> body = std::move(responses_.front());
    responses_.pop_front();
    Wire out = begin_response(*find_api(header.api), header);
    Wire given(body, {header.version, false});
    std::int32_t correlation = 0;
    given.int32(correlation);
    const std::span<const std::byte> rest = given.rest();
    SaslAuthenticateResponse response;
    describe(given, response);
    const bool has_token = header.api == kSaslAuthenticateKey && given.ok();
    if (has_token) {
      SaslAuthenticateRequest sent;
      describe(in, sent);
      fill(sent.token, response.token);
      describe(out, response);
    }
    Encoded frame = std::move(out).take();
    if (!has_token) frame.bytes.insert(frame.bytes.end(), rest.begin(), rest.end());
    return std::make_shared<std::vector<std::byte>>(end_frame(std::move(frame)).bytes);
  }

  void fill(const std::string& sent, std::string& token) {
    if (mechanism_ == SaslMechanism::kPlain) return;
    if (transcript_.empty()) {
      fill_placeholder(token, "<nonce>", sent.substr(sent.rfind(",r=") + 3));
      transcript_ = sent.substr(3) + ',' + token;
      return;
    }
    const std::string signature =
        scram_hmac(mechanism_, credential_of(login_of(mechanism_, "alice")).server_key,
                   transcript_ + ',' + sent.substr(0, sent.rfind(',')));
    has_signed_ = fill_placeholder(token, "<signature>", encode_scram_base64(signature));
  }

  ManualLoop loop_;
  std::map<SaslMechanism, SaslNetwork> networks_;  // they keep their salted passwords
  SaslMechanism mechanism_ = SaslMechanism::kPlain;
  std::deque<std::vector<std::byte>> responses_;
  std::string transcript_;
  bool has_signed_ = false;
  bool has_request_ = false;
};

}  // namespace oncelog::tools::broker
