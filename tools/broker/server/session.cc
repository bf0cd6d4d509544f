// Reading headers, starting handlers, and keeping responses in order.
#include "tools/broker/server/session.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/server/apis.h"
#include "tools/broker/server/authenticator.h"
#include "tools/broker/server/remote_caller.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// A request whose header has been read.
struct Invocation {
  void run(Broker& broker) {
    const ClusterMember* const member = broker.cluster();
    if (member != nullptr && !member->is_serving()) return context.caller->disconnect("");
    if (api->serve == kForwarded) {
      return forward_request(broker, broker.access(context), context,
                             {api->key, api->name, api->format(context.version)}, frame.bytes(),
                             std::move(reply));
    }
    if (!api->serve(broker, context, in, std::move(out), std::move(reply)))
      context.caller->disconnect(text("{} version {}: {}", api->name, context.version, in.fault()));
  }

  const Api* api;
  Frame frame;
  Wire in;
  Wire out;
  RequestContext context;
  std::function<void(Encoded)> reply;
};

}  // namespace

Session::Session(Broker& broker, Loop& loop, Transport& transport, std::string client_host,
                 std::string listener, std::string principal)
    : broker_(broker),
      loop_(loop),
      transport_(&transport),
      client_host_(std::move(client_host)),
      listener_(std::move(listener)) {
  const std::optional<ClusterOptions>& cluster = broker.options().cluster;
  if (cluster && listener_.empty()) listener_ = cluster->inter_broker_listener;
  const ListenerSecurity& security = broker.options().security.of(listener_);
  if (uses_sasl(security.protocol)) {
    authenticator_ =
        std::make_unique<Authenticator>(broker, loop, security.sasl, client_host_, listener_);
  } else {
    principal_ = principal.empty() ? kAnonymous : std::move(principal);
  }
}

Session::~Session() = default;

bool Session::expects_raw_token() const {
  return authenticator_ && authenticator_->expects_raw_token();
}

void Session::begin(const Frame& frame) {
  ONCELOG_ASSERT(!held_);
  Wire in(frame.bytes(), {});
  RequestHeader header;
  describe(in, header);
  next_may_begin_ = false;
  if (must_wait(header)) {
    held_ = frame;
    return;
  }
  const std::uint64_t number = first_ + requests_.size();
  requests_.emplace_back().writes = header.api == kProduceKey;

  const ClusterMember* const member = broker_.cluster();
  if (member != nullptr && !member->is_serving()) return disconnect("");
  if (authenticator_ && !admit(frame, number)) return;
  const Api* const api = member != nullptr ? find_member_api(header.api) : find_api(header.api);
  if (!in.ok()) return disconnect(text("invalid request header: {}", in.fault()));
  if (api == nullptr) return disconnect(text("unsupported API key {}", header.api));
  if (header.version < api->lowest || header.version > api->highest) {
    if (api->key == kApiVersionsKey) return respond(number, refuse_api_versions(header));
    return disconnect(text("unsupported {} version {}", api->name, header.version));
  }
  in.become(api->format(header.version));
  in.tags();

  dispatch(*api, header, frame, std::move(in), number);
}

void Session::dispatch(const Api& api, const RequestHeader& header, const Frame& frame, Wire in,
                       std::uint64_t number) {
  requests_.back().api = api.key;
  requests_.back().begun_ns = broker_.options().io->clock().monotonic_ns();
  broker_.request_metrics().of(api.key).request_bytes += std::ssize(frame.bytes());
  // Batches stay in the request's memory until they are written. Other fields are copied.
  const std::shared_ptr<void> memory = api.key == kProduceKey ? frame.memory : nullptr;
  Invocation call{&api,
                  frame,
                  std::move(in),
                  begin_response(api, header),
                  {header.version, header.client_id.value_or(""), client_host_, memory,
                   shared_from_this(), number, listener_, principal_, &loop_, &fetch_session_,
                   &refused_batches_, memory ? frame.charge : nullptr},
                  guard(weak_from_this(), [this, number](Encoded response) {
                    respond(number, std::move(response));
                  })};
  Loop& main = broker_.loop();
  if (&main == &loop_ || api.key == kProduceKey || api.key == kFetchKey) return call.run(broker_);
  const auto caller = std::make_shared<RemoteCaller>(loop_, weak_from_this());
  when_closed(number, [&main, caller] { main.post([caller] { caller->end(true); }); });
  call.context.caller = caller;
  call.context.loop = &main;
  call.context.fetch_session = nullptr;
  call.context.refused_batches = nullptr;
  call.reply = [weak = std::weak_ptr(caller),
                send = on_loop(loop_, std::move(call.reply))](Encoded response) {
    if (const std::shared_ptr<RemoteCaller> waiting = weak.lock()) waiting->end(false);
    send(std::move(response));
  };
  main.post([&broker = broker_, remote = std::move(call)]() mutable { remote.run(broker); });
}

/// Whether the request goes to its handler. Otherwise this function takes care of the response.
bool Session::admit(const Frame& frame, std::uint64_t number) {
  Authenticator::Verdict verdict = authenticator_->inspect(frame.bytes());
  if (verdict.action == Authenticator::Action::kServe) return true;
  if (verdict.action == Authenticator::Action::kRespond) {
    principal_ = authenticator_->principal();
    respond(number, std::move(verdict.response));
    return false;
  }
  is_closing_ = true;
  authenticator_->delay_refusal(
      guard(weak_from_this(),
            [this, number, response = std::move(verdict.response)] { respond(number, response); }));
  return false;
}

bool Session::must_wait(const RequestHeader& header) const {
  return header.api != kProduceKey &&
         std::any_of(requests_.begin(), requests_.end(), [](const Request& earlier) {
           return earlier.writes && !earlier.has_response;
         });
}

Session::Request* Session::find(std::uint64_t number) {
  const std::uint64_t index = number - first_;
  return index < requests_.size() ? &requests_[index] : nullptr;
}

void Session::respond(std::uint64_t number, Encoded response) {
  Request* const request = find(number);
  if (request == nullptr || request->has_response) return;
  const bool was_ready = is_ready();
  request->has_response = true;
  request->response = std::move(response);
  request->on_close = nullptr;
  if (request->api >= 0) measure(*request);
  if (number + 1 == first_ + requests_.size()) next_may_begin_ = true;
  send_responses();
  if (is_closing_ && requests_.empty()) return disconnect("");
  if (held_ && transport_ != nullptr) return begin(*std::exchange(held_, std::nullopt));
  if ((!was_ready || has_input_ended_) && is_ready()) transport_->ready();
}

void Session::measure(const Request& request) {
  RequestMetrics& metrics = broker_.request_metrics();
  metrics.of(request.api)
      .latency.add(broker_.options().io->clock().monotonic_ns() - request.begun_ns);
  metrics.of(request.api).response_bytes += static_cast<std::int64_t>(request.response.size());
  if (request.response.first_error != KafkaError::kNone)
    metrics.count_error(request.api, request.response.first_error);
}

void Session::send_responses() {
  while (!requests_.empty() && requests_.front().has_response) {
    Encoded ready = std::move(requests_.front().response);
    requests_.pop_front();
    ++first_;
    if (transport_ != nullptr && !ready.bytes.empty()) transport_->send(std::move(ready));
  }
}

void Session::allow_next_request(std::uint64_t request) {
  if (request + 1 != first_ + requests_.size() || next_may_begin_) return;
  next_may_begin_ = true;
  if (is_ready()) transport_->ready();
}

void Session::when_closed(std::uint64_t request, std::function<void()> on_close) {
  if (has_input_ended_) return loop_.post(std::move(on_close));
  Request* const waiting = find(request);
  if (waiting != nullptr && !waiting->has_response) waiting->on_close = std::move(on_close);
}

void Session::disconnect(const std::string& why) {
  if (transport_ != nullptr) transport_->close(why);
}

void Session::end() {
  fetch_session_ = nullptr;
  transport_ = nullptr;
  if (authenticator_) authenticator_->stop();
  end_input();
}

void Session::end_input() {
  has_input_ended_ = true;
  // A callback may respond and so change `requests_`.
  std::vector<std::function<void()>> waiting;
  for (Request& request : requests_) {
    if (request.on_close) waiting.push_back(std::exchange(request.on_close, nullptr));
  }
  for (const std::function<void()>& on_close : waiting)
    on_close();
}

}  // namespace oncelog::tools::broker
