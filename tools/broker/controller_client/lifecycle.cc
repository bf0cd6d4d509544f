// The sequence of registration and heartbeats, and the explanations of a refusal.
#include "tools/broker/controller_client/lifecycle.h"

#include <algorithm>
#include <array>
#include <utility>

#include "tools/broker/controller_client/features.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

/// ", which advertises host:port", if the image has the broker.
std::string advertised_by(const ClusterBroker* broker) {
  if (broker == nullptr || broker->endpoints.empty()) return {};
  const ClusterEndpoint& endpoint = broker->endpoints.begin()->second;
  return ", which advertises " + format_endpoint({endpoint.host, endpoint.port});
}

std::string invalid_registration(const BrokerRegistrationRequest& request,
                                 const ClusterMetadata& image) {
  for (const auto& [node, broker] : image.brokers) {
    const auto shared = std::ranges::find_first_of(broker.directories, request.directories);
    if (node == request.broker || shared == broker.directories.end()) continue;
    return text(
        "directory id {} is already registered by broker {}; a log directory was copied together "
        "with its meta.properties, so start with an empty one",
        format_topic_id(*shared), node);
  }
  return "the controller rejected the registration as invalid; its log has the reason";
}

/// Nothing if a later attempt may succeed.
std::optional<Error> refusal_of(KafkaError error, const BrokerRegistrationRequest& request,
                                const ClusterMetadata& image, const QuorumOptions& options) {
  if (error == KafkaError::kInconsistentClusterId) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("wrong cluster id: this broker belongs to cluster {}, but the "
                           "controller belongs to another; correct the controller addresses",
                           request.cluster_id));
  }
  if (error == KafkaError::kUnsupportedVersion) {
    return make_error(ErrorCode::kUnsupported,
                      "the controller rejected the supported feature levels; its log names the "
                      "feature, and kafka-features.sh describe lists the cluster's levels");
  }
  if (error == KafkaError::kInvalidRegistration)
    return make_error(ErrorCode::kInvalidArgument, invalid_registration(request, image));
  if (error == KafkaError::kClusterAuthorizationFailed)
    return make_error(ErrorCode::kUnsupported, missing_grant(options, "ClusterAction"));
  return std::nullopt;
}

template <class Response>
std::string failure_of(const Result<Received<Response>>& response, const QuorumOptions& options) {
  if (!response.ok()) return to_string(response.error());
  return response->body.error == KafkaError::kClusterAuthorizationFailed
             ? missing_grant(options, "ClusterAction")
             : error_name(response->body.error);
}

}  // namespace

std::string_view name_of(LifecycleState state) {
  constexpr auto kNames = std::to_array<std::string_view>(
      {"starting", "recovering", "fenced", "running", "shutting_down", "stopped"});
  return kNames.at(static_cast<std::size_t>(state));
}

Lifecycle::Lifecycle(ControllerQuorum& quorum, MetadataFollower& follower, LifecycleOptions options,
                     LifecycleEvents events)
    : quorum_(quorum),
      follower_(follower),
      options_(options),
      events_(std::move(events)),
      channel_(quorum),
      next_request_(quorum.loop()),
      duplicate_deadline_(quorum.loop()),
      shutdown_deadline_(quorum.loop()),
      subscription_(follower.subscribe([this](const ClusterMetadata&, const MetadataDelta& delta) {
        check_registration();
        // Another broker's controlled shutdown ends only when all have reported its records.
        if (delta.brokers_changed) heartbeat_soon();
      })) {}

LifecycleState Lifecycle::state() const {
  if (is_stopped_) return LifecycleState::kStopped;
  if (on_stopped_) return LifecycleState::kShuttingDown;
  if (broker_epoch_ == kNoBrokerEpoch) return LifecycleState::kStarting;
  if (!is_ready_) return LifecycleState::kRecovering;
  return is_fenced_ ? LifecycleState::kFenced : LifecycleState::kRunning;
}

void Lifecycle::start(BrokerRegistrationRequest registration) {
  if (is_stopped_) return;
  registration_ = std::move(registration);
  registration_.broker = quorum_.options().node;
  registration_.cluster_id = quorum_.options().cluster_id;
  next_request_.start(0, [this] { send_registration(); });
}

void Lifecycle::send_registration() {
  const Status supported = check_features(follower_.image(), registration_.features,
                                          quorum_.active().value_or(quorum_.candidate()));
  if (!supported.ok()) return fail(supported.error());
  channel_.call<BrokerRegistrationResponse>(
      kBrokerRegistrationApi, registration_, options_.session_timeout_ms / 2,
      [this](const auto& response) { on_registration(response); });
}

void Lifecycle::on_registration(const Result<Received<BrokerRegistrationResponse>>& response) {
  if (is_stopped_) return;
  if (!response.ok() && response.error().code == ErrorCode::kUnsupported)
    return fail(response.error());
  const KafkaError error = response.ok() ? response->body.error : KafkaError::kNetworkException;
  if (error == KafkaError::kNone) {
    broker_epoch_ = response->body.broker_epoch;
    is_failing_ = false;
    duplicate_deadline_.cancel();
    log(Level::kInfo, "registered", text("registered with broker epoch {}", broker_epoch_));
    send_heartbeat();
    return check_registration();
  }
  if (std::optional<Error> refusal =
          refusal_of(error, registration_, follower_.image(), quorum_.options()))
    return fail(std::move(*refusal));
  next_request_.start(options_.heartbeat_interval_ms / 8 + 1, [this] { send_registration(); });
  if (error == KafkaError::kDuplicateBrokerRegistration) return wait_for_duplicate();
  log_failure("cannot register, and will retry: " + failure_of(response, quorum_.options()));
}

void Lifecycle::wait_for_duplicate() {
  const std::int32_t node = registration_.broker;
  const std::string other = advertised_by(follower_.image().find_broker(node));
  if (has_waited_out_) {
    return fail(make_error(
        ErrorCode::kAlreadyExists,
        text("duplicate node id: node.id {} is in use by a running broker{}; stop that broker, or "
             "choose another node.id",
             node, other)));
  }
  if (duplicate_deadline_.is_pending()) return;
  duplicate_deadline_.start(options_.registration_timeout_ms, [this] { has_waited_out_ = true; });
  log(Level::kInfo, "registration_delayed",
      text("node.id {} still has the session of another process{}; after a restart it expires "
           "within broker.session.timeout.ms",
           node, other));
}

/// Compares this process's registration with the one in the image.
void Lifecycle::check_registration() {
  if (is_stopped_ || broker_epoch_ == kNoBrokerEpoch) return;
  const std::int32_t node = registration_.broker;
  const ClusterBroker* const broker = follower_.image().find_broker(node);
  if (broker == nullptr) {
    // A broker epoch is the offset of the batch that registered the broker.
    if (!is_announced_ && follower_.image().log_end <= broker_epoch_) return;
    return fail(make_error(ErrorCode::kNotFound,
                           text("broker {} was unregistered; restart it to join again", node)));
  }
  if (broker->epoch < broker_epoch_) return;
  if (broker->incarnation != registration_.incarnation) {
    return fail(make_error(
        ErrorCode::kAlreadyExists,
        text("duplicate node id: after this broker's session expired, node.id {} was registered "
             "by another process{}",
             node, advertised_by(broker))));
  }
  broker_epoch_ = broker->epoch;
  if (!std::exchange(is_announced_, true) && events_.registered) events_.registered();
}

void Lifecycle::set_ready() {
  if (!std::exchange(is_ready_, true)) heartbeat_soon();
}

void Lifecycle::report_failed_directory(const TopicId& directory) {
  if (std::ranges::find(failed_directories_, directory) != failed_directories_.end()) return;
  failed_directories_.push_back(directory);
  heartbeat_soon();
}

void Lifecycle::shut_down(std::function<void(Status)> done) {
  if (on_stopped_) {
    on_stopped_ = [first = std::move(on_stopped_), done = std::move(done)](const Status& outcome) {
      first(outcome);
      done(outcome);
    };
    return;
  }
  on_stopped_ = std::move(done);
  if (is_stopped_ || !is_ready_ || broker_epoch_ == kNoBrokerEpoch) return stop({});
  shutdown_deadline_.start(options_.shutdown_timeout_ms, [this] {
    stop(make_error(ErrorCode::kIo,
                    text("the controller did not complete the controlled shutdown within {} ms",
                         options_.shutdown_timeout_ms)));
  });
  heartbeat_soon();
}

void Lifecycle::heartbeat_soon() {
  if (is_stopped_ || broker_epoch_ == kNoBrokerEpoch) return;
  has_news_ = true;
  if (!is_sending_) next_request_.start(0, [this] { send_heartbeat(); });
}

void Lifecycle::send_heartbeat() {
  is_sending_ = true;
  has_news_ = false;
  // A lost heartbeat can be repeated before the session expires.
  channel_.call<BrokerHeartbeatResponse>(
      kBrokerHeartbeatApi,
      BrokerHeartbeatRequest{registration_.broker, broker_epoch_, follower_.image().log_end - 1,
                             !is_ready_, on_stopped_ != nullptr, failed_directories_},
      options_.session_timeout_ms / 3, [this](const auto& response) { on_heartbeat(response); });
}

void Lifecycle::on_heartbeat(const Result<Received<BrokerHeartbeatResponse>>& response) {
  is_sending_ = false;
  if (is_stopped_) return;
  std::int64_t delay_ms = options_.heartbeat_interval_ms / 20 + 1;
  if (!response.ok() || response->body.error != KafkaError::kNone) {
    // After STALE_BROKER_EPOCH, the image will show the reason to `check_registration`.
    log_failure("a heartbeat failed, and will be repeated: " +
                failure_of(response, quorum_.options()));
  } else if (response->body.should_shut_down && on_stopped_) {
    return stop({});
  } else {
    is_failing_ = false;
    const bool was_fenced = std::exchange(is_fenced_, response->body.is_fenced);
    if (was_fenced && !is_fenced_) log(Level::kInfo, "unfenced", "the broker is unfenced");
    if (!was_fenced && is_fenced_) log(Level::kWarn, "fenced", "the controller fenced the broker");
    if (state() == LifecycleState::kRunning || state() == LifecycleState::kRecovering)
      delay_ms = options_.heartbeat_interval_ms;
    if (has_news_) delay_ms = 0;
  }
  next_request_.start(delay_ms, [this] { send_heartbeat(); });
}

void Lifecycle::log(Level level, std::string_view event, const std::string& message) const {
  log_event(level, event, text("broker-{}", quorum_.options().node), message);
}

void Lifecycle::log_failure(const std::string& message) {
  if (!std::exchange(is_failing_, true)) log(Level::kWarn, "controller_request_failed", message);
}

void Lifecycle::fail(Error error) {
  stop(error);
  if (events_.fatal) events_.fatal(std::move(error));
}

void Lifecycle::stop(const Status& outcome) {
  is_stopped_ = true;
  next_request_.cancel();
  if (on_stopped_)
    shutdown_deadline_.start(0, [this, outcome] { std::exchange(on_stopped_, nullptr)(outcome); });
}

}  // namespace oncelog::tools::broker
