// Forwards clients' admin requests to the active controller, and creates topics for the broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/envelope.h"
#include "tools/broker/protocol/messages/topics.h"

namespace oncelog::tools::broker {

/// The client for which the controller authorizes a request.
struct ForwardedClient {
  std::string principal;  ///< such as "User:alice"
  std::string host;       ///< its numeric address
};

class Forwarder {
 public:
  using OnCreated = std::function<void(const CreateTopicsResponse::Topic&)>;

  /// `timeout_ms` limits each forwarded request, including its retries.
  explicit Forwarder(ControllerQuorum& quorum, std::int64_t timeout_ms = 60'000);

  /// Sends `request`, a client's header and body without the length. Retries across failovers.
  /// `done` gets the whole response frame for the client, and never runs inside this call. Errors:
  /// - kIo: no controller responded in time. The request may have been executed.
  /// - kUnsupported: the controller rejected the envelope, as for a version that it lacks, or
  ///   because this broker is not authorized.
  /// - kBusy: too many requests are waiting for the controller.
  void forward(std::span<const std::byte> request, const ForwardedClient& client,
               std::function<void(Result<Encoded>)> done);

  /// The versions of an API that the active controller accepts. None if it lacks the API, or until
  /// `knows_versions`, which is shortly after the first metadata fetch.
  std::optional<ApiVersionsResponse::Api> accepted_versions(std::int16_t key) const;
  bool knows_versions() const { return !versions_.empty(); }

  /// Creates a topic on the broker's own behalf. Calls for a name that is being created share one
  /// request. One attempt: kRequestTimedOut if the controller was not reached. The topic appears in
  /// the image later. `done` may be null, and never runs inside this call.
  void create_topic(CreateTopicsRequest::Topic topic, OnCreated done);
  /// The same for a client, whom the controller must allow to create the topic.
  void create_topic_for(const ForwardedClient& client, CreateTopicsRequest::Topic topic,
                        OnCreated done);

 private:
  struct Forwarded {
    explicit Forwarded(Loop& loop) : deadline(loop) {}
    EnvelopeRequest envelope;
    std::function<void(Result<Encoded>)> done;
    ScopedTimer deadline;
  };

  void send_next();
  void on_envelope(std::uint64_t number, const Result<Received<EnvelopeResponse>>& response);
  void finish(std::uint64_t number, Result<Encoded> response);
  bool join_creation(const std::string& name, OnCreated done);
  void finish_creation(const std::string& name, const Result<CreateTopicsResponse>& response);
  void ask_versions(std::int64_t delay_ms);

  Loop& loop_;
  const QuorumOptions& options_;
  const std::int64_t timeout_ms_;
  const std::int64_t own_timeout_ms_;
  const std::int64_t retry_ms_;
  ControllerChannel envelopes_;
  ControllerChannel own_requests_;
  std::map<std::uint64_t, Forwarded> forwarded_;  // sent one at a time, in this order
  std::uint64_t last_number_ = 0;
  bool is_sending_ = false;
  std::map<std::string, std::vector<OnCreated>> creating_;
  std::vector<ApiVersionsResponse::Api> versions_;
  ScopedTimer retry_timer_;
  ScopedTimer versions_timer_;
  Subscription subscription_;
};

}  // namespace oncelog::tools::broker
