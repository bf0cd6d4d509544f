// A client's connections to the brokers of a simulated cluster.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "tools/broker/net/network.h"
#include "tools/common/text.h"
#include "tools/torture/cluster/machines/frames.h"
#include "tools/torture/cluster/machines/sim_network.h"

namespace oncelog::tools::broker::simulation {

/// Sends each request once, in a version that the caller chooses. Destroying it drops its
/// callbacks.
class WireClient {
 public:
  struct Target {
    NodeId node = kNoNode;
    std::int16_t api = 0;
    std::int16_t version = 0;
  };

  /// `malformed` receives a description of each response that cannot be read.
  WireClient(std::shared_ptr<Network> network, std::int64_t timeout_ms,
             std::function<void(const std::string&)> malformed)
      : network_(std::move(network)), timeout_ms_(timeout_ms), malformed_(std::move(malformed)) {}

  /// `done` gets nothing if the connection fails or times out. Record sets of the response are
  /// valid until the next response arrives.
  template <class Response, class Request>
  void send(const Target& target, Request request,
            std::function<void(std::optional<Response>)> done) {
    const RequestHeader header{target.api, target.version, ++correlation_, "torture"};
    std::unique_ptr<Link>& link = links_[target.node];
    if (!link) link = network_->link(endpoint_of(target.node));
    link->exchange({encode_frame(describe_request_start, header, std::move(request)), {}},
                   timeout_ms_,
                   [this, header, done = std::move(done)](const Result<ResponseFrame>& frame) {
                     if (!frame.ok()) ++failures_;
                     done(frame.ok() ? decode<Response>(header, *frame) : std::nullopt);
                   });
  }
  /// The number of requests that got no response. Each may still be executed.
  std::uint64_t failures() const { return failures_; }

 private:
  template <class Response>
  std::optional<Response> decode(const RequestHeader& sent, const ResponseFrame& frame) {
    last_frame_ = frame;
    RequestHeader received = sent;
    auto response = decode_frame<Response>(describe_response_start, received, *frame);
    if (response && received.correlation == sent.correlation) return response;
    malformed_(text("malformed response to API key {}, version {}", sent.api, sent.version));
    return std::nullopt;
  }

  const std::shared_ptr<Network> network_;
  const std::int64_t timeout_ms_;
  const std::function<void(const std::string&)> malformed_;
  std::map<NodeId, std::unique_ptr<Link>> links_;
  ResponseFrame last_frame_;
  std::int32_t correlation_ = 0;
  std::uint64_t failures_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
