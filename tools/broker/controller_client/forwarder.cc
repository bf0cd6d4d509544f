// Wrapping requests in envelopes, and retrying them across controller failovers.
#include "tools/broker/controller_client/forwarder.h"

#include <algorithm>
#include <utility>

#include "tools/broker/protocol/error_names.h"
#include "tools/broker/requests/frame.h"
#include "tools/broker/security/acl_host.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr ApiRange kCreateTopicsApi{19, 5, 7, 5};
constexpr ApiRange kListVersionsApi{kApiVersionsKey, 0, 0, 3};
constexpr std::size_t kForwardedMax = 1000;

std::string string_of(std::span<const std::byte> bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

std::string principal_bytes(const std::string& principal) {
  const std::size_t colon = principal.find(':');
  Wire wire({0, true});
  std::int16_t version = 0;
  std::string type = principal.substr(0, colon);
  std::string name = colon == std::string::npos ? "" : principal.substr(colon + 1);
  bool has_token = false;
  wire.int16(version);
  wire.string(type);
  wire.string(name);
  wire.boolean(has_token);
  wire.tags();
  return string_of(std::move(wire).take().bytes);
}

/// 0.0.0.0 if `host` is not a numeric address.
std::string address_bytes(const std::string& host) {
  const HostAddress address = parse_host_address(host);
  return string_of(
      std::as_bytes(std::span(address.bytes).first(std::max<std::size_t>(address.size, 4))));
}

Encoded frame_of(const std::string& response) {
  const std::span<const std::byte> bytes = std::as_bytes(std::span(response));
  Encoded frame;
  frame.bytes.resize(kLengthBytes + bytes.size());
  std::ranges::copy(bytes, frame.bytes.begin() + kLengthBytes);
  return end_frame(std::move(frame));
}

/// Every supported controller accepts this version.
constexpr WireFormat kCreationFormat{kCreateTopicsApi.highest, true};

Encoded encode_creation(CreateTopicsRequest request) {
  Wire wire({});
  RequestHeader header{kCreateTopicsApi.key, kCreationFormat.version, 0, "oncelog"};
  describe(wire, header);
  wire.become(kCreationFormat);
  wire.tags();
  describe(wire, request);
  return std::move(wire).take();
}

Result<CreateTopicsResponse> decode_creation(std::span<std::byte> frame) {
  Wire wire(frame.subspan(kLengthBytes), kCreationFormat);
  std::int32_t correlation = 0;
  wire.int32(correlation);
  wire.tags();
  CreateTopicsResponse response;
  describe(wire, response);
  if (!wire.ok()) return malformed_response(kCreateTopicsApi.key, wire);
  return response;
}

}  // namespace

Forwarder::Forwarder(ControllerQuorum& quorum, std::int64_t timeout_ms)
    : loop_(quorum.loop()),
      options_(quorum.options()),
      timeout_ms_(timeout_ms),
      own_timeout_ms_(quorum.options().request_timeout_ms * 5),
      retry_ms_(quorum.options().request_timeout_ms / 20 + 1),
      envelopes_(quorum),
      own_requests_(quorum),
      retry_timer_(loop_),
      versions_timer_(loop_),
      subscription_(quorum.subscribe([this] { ask_versions(0); })) {
  if (quorum.active()) ask_versions(0);
}

void Forwarder::forward(std::span<const std::byte> request, const ForwardedClient& client,
                        std::function<void(Result<Encoded>)> done) {
  const bool is_full = forwarded_.size() >= kForwardedMax;
  const std::uint64_t number = ++last_number_;
  Forwarded& entry = forwarded_.try_emplace(number, loop_).first->second;
  entry.done = std::move(done);
  if (is_full) {
    return entry.deadline.start(0, [this, number] {
      finish(number, make_error(ErrorCode::kBusy,
                                text("{} requests are waiting for the controller", kForwardedMax)));
    });
  }
  entry.envelope = {string_of(request), principal_bytes(client.principal),
                    address_bytes(client.host)};
  entry.deadline.start(timeout_ms_, [this, number] {
    finish(number,
           make_error(ErrorCode::kIo, text("no controller responded within {} ms", timeout_ms_)));
  });
  send_next();
}

void Forwarder::send_next() {
  if (is_sending_ || retry_timer_.is_pending() || forwarded_.empty()) return;
  is_sending_ = true;
  const auto first = forwarded_.begin();
  envelopes_.call<EnvelopeResponse>(
      kEnvelopeApi, first->second.envelope, timeout_ms_,
      [this, number = first->first](const auto& response) { on_envelope(number, response); });
}

void Forwarder::on_envelope(std::uint64_t number,
                            const Result<Received<EnvelopeResponse>>& response) {
  is_sending_ = false;
  if (response.ok() ? response->body.error == KafkaError::kNotController
                    : response.error().code == ErrorCode::kIo)
    return retry_timer_.start(retry_ms_, [this] { send_next(); });
  if (!response.ok()) {
    finish(number, response.error());
  } else if (response->body.error == KafkaError::kClusterAuthorizationFailed) {
    finish(number, make_error(ErrorCode::kUnsupported, missing_grant(options_, "ClusterAction")));
  } else if (response->body.error != KafkaError::kNone) {
    finish(number, make_error(ErrorCode::kUnsupported,
                              text("the controller rejected a forwarded request with {}",
                                   error_name(response->body.error))));
  } else {
    finish(number, frame_of(response->body.response));
  }
  send_next();
}

void Forwarder::finish(std::uint64_t number, Result<Encoded> response) {
  const auto entry = forwarded_.extract(number);
  if (entry) entry.mapped().done(std::move(response));
}

void Forwarder::ask_versions(std::int64_t delay_ms) {
  versions_timer_.start(delay_ms, [this] {
    own_requests_.call<ApiVersionsResponse>(
        kListVersionsApi, ApiVersionsRequest{}, own_timeout_ms_,
        [this](Result<Received<ApiVersionsResponse>> response) {
          if (!response.ok() || response->body.error != KafkaError::kNone)
            return ask_versions(retry_ms_);
          versions_ = std::move(response->body.apis);
        });
  });
}

std::optional<ApiVersionsResponse::Api> Forwarder::accepted_versions(std::int16_t key) const {
  const auto found = std::ranges::find(versions_, key, &ApiVersionsResponse::Api::key);
  return found == versions_.end() ? std::nullopt : std::optional(*found);
}

/// Returns whether a request for the topic is under way already.
bool Forwarder::join_creation(const std::string& name, OnCreated done) {
  const auto [entry, is_new] = creating_.try_emplace(name);
  if (done) entry->second.push_back(std::move(done));
  return !is_new;
}

void Forwarder::finish_creation(const std::string& name,
                                const Result<CreateTopicsResponse>& response) {
  CreateTopicsResponse::Topic outcome{name, KafkaError::kRequestTimedOut, std::nullopt};
  if (!response.ok()) outcome.message = to_string(response.error());
  if (response.ok() && !response->topics.empty()) outcome = response->topics[0];
  const auto waiting = creating_.extract(name);
  for (const OnCreated& created : waiting.mapped())
    created(outcome);
}

void Forwarder::create_topic(CreateTopicsRequest::Topic topic, OnCreated done) {
  const std::string name = topic.name;
  if (join_creation(name, std::move(done))) return;
  own_requests_.call<CreateTopicsResponse>(
      kCreateTopicsApi,
      CreateTopicsRequest{{std::move(topic)}, static_cast<std::int32_t>(own_timeout_ms_)},
      own_timeout_ms_, [this, name](Result<Received<CreateTopicsResponse>> response) {
        if (!response.ok()) return finish_creation(name, response.error());
        for (CreateTopicsResponse::Topic& outcome : response->body.topics) {
          if (outcome.error == KafkaError::kTopicAuthorizationFailed)
            outcome.message = missing_grant(options_, "Create");
        }
        finish_creation(name, std::move(response->body));
      });
}

void Forwarder::create_topic_for(const ForwardedClient& client, CreateTopicsRequest::Topic topic,
                                 OnCreated done) {
  const std::string name = topic.name;
  if (join_creation(name, std::move(done))) return;
  const Encoded request =
      encode_creation({{std::move(topic)}, static_cast<std::int32_t>(own_timeout_ms_)});
  forward(request.bytes, client, [this, name](Result<Encoded> frame) {
    if (!frame.ok()) return finish_creation(name, frame.error());
    finish_creation(name, decode_creation(frame->bytes));
  });
}

}  // namespace oncelog::tools::broker
