// Version negotiation, and the headers of requests and responses.
#include "tools/broker/requests/peer.h"

#include <algorithm>

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/requests/frame.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// Every Kafka release accepts this version, and it lists the same APIs as later ones.
constexpr ApiRange kNegotiationApi{kApiVersionsKey, 0, 0, 3};

Result<PeerCall::Body> open_response(const RequestHeader& request, WireFormat format,
                                     ResponseFrame frame) {
  Wire wire(*frame, {});
  std::int32_t length = 0;
  std::int32_t correlation = 0;
  wire.int32(length);
  wire.int32(correlation);
  wire.become(format);
  if (request.api != kApiVersionsKey) wire.tags();
  if (!wire.ok()) return malformed_response(request.api, wire);
  if (correlation != request.correlation) {
    return make_error(
        ErrorCode::kCorruptBatch,
        text("the response has correlation id {} instead of {}", correlation, request.correlation));
  }
  return PeerCall::Body{std::move(wire), std::move(frame)};
}

}  // namespace

Error malformed_response(std::int16_t key, const Wire& wire) {
  return make_error(
      ErrorCode::kCorruptBatch,
      text("malformed response to API key {}, version {}: {}", key, wire.version(), wire.fault()));
}

void transmit_call(Link& link, PeerCall call, std::int16_t version, std::int32_t correlation) {
  const WireFormat format{version, version >= call.api.flexible_from};
  RequestHeader header{call.api.key, version, correlation, "oncelog"};
  Wire wire({});
  std::int32_t length = 0;
  wire.int32(length);
  describe(wire, header);
  wire.become(format);
  wire.tags();
  call.write(wire);
  link.exchange(end_frame(std::move(wire).take()), call.timeout_ms,
                [header, format, done = std::move(call.done)](Result<ResponseFrame> frame) {
                  if (!frame.ok()) return done(std::move(frame).error());
                  done(open_response(header, format, std::move(frame).value()));
                });
}

Peer::Peer(Loop& loop, Network& network, Endpoint endpoint)
    : endpoint_(std::move(endpoint)), link_(network.link(endpoint_)), rejection_timer_(loop) {}

void Peer::send(PeerCall call) {
  if (!versions_) {
    waiting_.push_back(std::move(call));
    if (waiting_.size() == 1) negotiate(waiting_.front().timeout_ms);
    return;
  }
  const ApiRange api = call.api;
  const auto theirs = std::ranges::find(*versions_, api.key, &ApiVersionsResponse::Api::key);
  if (theirs != versions_->end() && theirs->lowest <= api.highest && api.lowest <= theirs->highest)
    return transmit(std::move(call), std::min(api.highest, theirs->highest));
  reject(std::move(call),
         make_error(ErrorCode::kUnsupported,
                    text("{} does not accept API key {} in versions {} to {}",
                         format_endpoint(endpoint_), api.key, api.lowest, api.highest)));
}

void Peer::negotiate(std::int64_t timeout_ms) {
  transmit(make_call<ApiVersionsResponse>(
               kNegotiationApi, ApiVersionsRequest{}, timeout_ms,
               [this](Result<Received<ApiVersionsResponse>> got) { negotiated(std::move(got)); }),
           kNegotiationApi.highest);
}

void Peer::negotiated(Result<Received<ApiVersionsResponse>> response) {
  if (response.ok() && response->body.error != KafkaError::kNone) {
    response = make_error(ErrorCode::kIo,
                          text("ApiVersions failed with {}", error_name(response->body.error)));
  }
  if (response.ok()) versions_ = std::move(response->body.apis);
  for (PeerCall& call : std::exchange(waiting_, {})) {
    if (response.ok()) {
      send(std::move(call));
    } else {
      reject(std::move(call), response.error());
    }
  }
}

void Peer::transmit(PeerCall call, std::int16_t version) {
  call.done = [this, done = std::move(call.done)](Result<PeerCall::Body> body) {
    // After a failed connection, another program may listen there.
    if (!body.ok() && body.error().code == ErrorCode::kIo) versions_.reset();
    done(std::move(body));
  };
  transmit_call(*link_, std::move(call), version,
                static_cast<std::int32_t>(++correlation_ & INT32_MAX));
}

void Peer::reject(PeerCall call, Error error) {
  rejected_.emplace_back(std::move(call), std::move(error));
  rejection_timer_.start(0, [this] { report_rejected(); });
}

/// One for each timer, because a callback may destroy this object.
void Peer::report_rejected() {
  const std::pair<PeerCall, Error> first = std::move(rejected_.front());
  rejected_.pop_front();
  if (!rejected_.empty()) rejection_timer_.start(0, [this] { report_rejected(); });
  if (first.second.code == ErrorCode::kUnsupported) versions_.reset();  // it may get upgraded
  first.first.done(first.second);
}

}  // namespace oncelog::tools::broker
