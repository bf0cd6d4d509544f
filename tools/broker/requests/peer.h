// An asynchronous, typed client of one broker or controller.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/net/network.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/api_range.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

template <class Response>
struct Received {
  Response body;
  std::int16_t version = 0;
  ResponseFrame frame = nullptr;  ///< holds the bytes that the record sets of `body` borrow
};

template <class Response>
using OnResponse = std::function<void(Result<Received<Response>>)>;

/// A request and its callback, without their types.
struct PeerCall {
  struct Body {
    Wire wire;  ///< positioned after the response header
    ResponseFrame frame;
  };
  ApiRange api;
  std::int64_t timeout_ms = 0;
  std::function<void(Wire&)> write;
  std::function<void(Result<Body>)> done;
};

Error malformed_response(std::int16_t key, const Wire& wire);

template <class Response, class Request>
PeerCall make_call(ApiRange api, Request request, std::int64_t timeout_ms,
                   OnResponse<Response> done) {
  return {api, timeout_ms,
          [request = std::move(request)](Wire& wire) mutable { describe(wire, request); },
          [key = api.key, done = std::move(done)](Result<PeerCall::Body> body) {
            if (!body.ok()) return done(std::move(body).error());
            Received<Response> received{{}, body->wire.version(), std::move(body->frame)};
            describe(body->wire, received.body);
            if (!body->wire.ok()) return done(malformed_response(key, body->wire));
            done(std::move(received));
          }};
}

/// Sends `call` in `version`, whatever the peer accepts, and checks the response header.
void transmit_call(Link& link, PeerCall call, std::int16_t version, std::int32_t correlation);

/// Sends ApiVersions first, and again after each failure, and uses the highest common version.
/// Requests are pipelined on one connection, but Kafka executes them one at a time.
///
/// THREADS  the loop's. LIFETIME  destroying it drops the pending callbacks; a callback may do so.
class Peer {
 public:
  Peer(Loop& loop, Network& network, Endpoint endpoint);

  const Endpoint& endpoint() const { return endpoint_; }

  /// One attempt. `done` never runs inside this call. A negotiation has its own `timeout_ms`.
  /// - kIo: the connection failed or the time ran out. The request may have been executed.
  /// - kUnsupported: the peer accepts no version in `api`. The request was not sent.
  /// - kCorruptBatch: the response is malformed.
  template <class Response, class Request>
  void call(ApiRange api, Request request, std::int64_t timeout_ms, OnResponse<Response> done) {
    send(make_call<Response>(api, std::move(request), timeout_ms, std::move(done)));
  }
  void send(PeerCall call);

 private:
  void negotiate(std::int64_t timeout_ms);
  void negotiated(Result<Received<ApiVersionsResponse>> response);
  void transmit(PeerCall call, std::int16_t version);
  void reject(PeerCall call, Error error);
  void report_rejected();

  const Endpoint endpoint_;
  std::unique_ptr<Link> link_;
  std::optional<std::vector<ApiVersionsResponse::Api>> versions_;
  std::vector<PeerCall> waiting_;  // for the negotiation, which is under way unless this is empty
  std::deque<std::pair<PeerCall, Error>> rejected_;
  ScopedTimer rejection_timer_;
  std::uint32_t correlation_ = 0;
};

}  // namespace oncelog::tools::broker
