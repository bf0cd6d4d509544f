// The requests of one client, and the order of their responses. Independent of sockets.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "tools/broker/broker.h"
#include "tools/broker/protocol/wire.h"
#include "tools/broker/requests/refused_batches.h"
#include "tools/broker/requests/request.h"
#include "tools/broker/requests/request_memory.h"
#include "tools/broker/server/apis.h"

namespace oncelog::tools::broker {

struct Api;
class Authenticator;

/// The session's interface to its connection.
class Transport {
 public:
  Transport() = default;
  Transport(const Transport&) = delete;
  Transport& operator=(const Transport&) = delete;
  virtual ~Transport() = default;

  /// `response` is a whole frame.
  virtual void send(Encoded response) = 0;
  /// The session takes its next request: `is_ready` has become true.
  virtual void ready() = 0;
  virtual void close(const std::string& why) = 0;
};

/// A request starts when its predecessor has a response or calls `allow_next_request`. One client's
/// Produce requests thus share a commit, and its other requests see their batches.
///
/// THREADS  the connection's loop, which also runs Produce and Fetch. Other handlers run on the
/// main one.
class Session final : public Caller, public std::enable_shared_from_this<Session> {
 public:
  /// Started requests without a response.
  static constexpr std::size_t kRequestsMax = 64;

  /// `transport` outlives this, or `end` is called before it goes.
  /// In a cluster, an empty `listener` stands for the inter-broker listener.
  /// `principal` is that of the client's certificate; a SASL listener ignores it.
  Session(Broker& broker, Loop& loop, Transport& transport, std::string client_host,
          std::string listener = {}, std::string principal = kAnonymous);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  ~Session() override;

  /// Whether the client has logged in once, or its listener does not use SASL.
  bool is_authenticated() const { return !principal_.empty(); }
  /// Whether the next frame is a SASL token, which can be shorter than a request header.
  bool expects_raw_token() const;
  bool is_ready() const {
    return transport_ != nullptr && next_may_begin_ && !held_ && !is_closing_ && has_room();
  }
  /// Whether every request has a response.
  std::size_t in_flight() const { return requests_.size(); }
  bool is_idle() const { return requests_.empty() && !held_; }
  /// REQUIRES: is_ready().
  void begin(const Frame& frame);
  /// Call when the client sends no more. Notifies the waiting handlers; responses are still sent,
  /// and `Transport::ready` follows the last.
  void end_input();
  bool has_input_ended() const { return has_input_ended_; }
  /// Call when the connection has closed. Stops sending, and notifies the waiting handlers.
  void end();

  void allow_next_request(std::uint64_t request) override;
  void when_closed(std::uint64_t request, std::function<void()> on_close) override;
  void disconnect(const std::string& why) override;

 private:
  struct Request {
    std::function<void()> on_close;
    Encoded response;
    bool has_response = false;
    bool writes = false;
    std::int16_t api = -1;  // -1 until it has a handler
    std::int64_t begun_ns = 0;
  };
  bool admit(const Frame& frame, std::uint64_t number);
  void dispatch(const Api& api, const RequestHeader& header, const Frame& frame, Wire in,
                std::uint64_t number);
  bool must_wait(const RequestHeader& header) const;
  bool has_room() const { return requests_.size() < kRequestsMax; }
  Request* find(std::uint64_t number);
  void respond(std::uint64_t number, Encoded response);
  void send_responses();
  void measure(const Request& request);

  Broker& broker_;
  Loop& loop_;
  Transport* transport_;  // null: closed
  const std::string client_host_;
  std::string listener_;
  std::string principal_;                         // empty until the client is authenticated
  std::unique_ptr<Authenticator> authenticator_;  // null without SASL
  std::deque<Request> requests_;  // begun and not sent; the first is number `first_`
  std::uint64_t first_ = 0;
  bool next_may_begin_ = true;
  bool has_input_ended_ = false;
  bool is_closing_ = false;  // the connection is closed after the last response
  // A request that waits for earlier Produce requests. No later request begins before it.
  std::optional<Frame> held_;
  std::shared_ptr<FetchSession> fetch_session_;
  RefusedBatches refused_batches_;
};

}  // namespace oncelog::tools::broker
