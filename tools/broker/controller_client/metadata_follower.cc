// The loop of Fetch and FetchSnapshot requests, and the search for the active controller.
#include "tools/broker/controller_client/metadata_follower.h"

#include <algorithm>
#include <string>
#include <utility>

#include "tools/broker/controller_client/fetched_metadata.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/requests/peer.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kFetchBytes = 1 << 20;
constexpr ApiRange kDescribeClusterApi{60, 1, 2, 0};

}  // namespace

class MetadataFollower::Fetcher {
 public:
  Fetcher(ControllerQuorum& quorum, Listener listener, OnFatal on_fatal)
      : quorum_(quorum),
        timeout_ms_(quorum.options().request_timeout_ms),
        on_fatal_(std::move(on_fatal)),
        first_listener_(listeners_.add(std::move(listener))),
        next_request_(quorum.loop()),
        warning_(quorum.loop()),
        contact_ms_(quorum.loop().now_ms()) {
    next_request_.start(0, [this] { send(); });
  }

  const ClusterMetadata& image() const { return fetched_.image(); }
  bool is_current() const { return is_current_; }
  std::int64_t contact_age_ms() const {
    return std::max<std::int64_t>(quorum_.loop().now_ms() - contact_ms_, 0);
  }
  Subscription subscribe(Listener listener) { return listeners_.add(std::move(listener)); }

 private:
  void send() {
    if (peer_ == nullptr || peer_->endpoint() != quorum_.candidate())
      peer_ = std::make_unique<Peer>(quorum_.loop(), quorum_.network(), quorum_.candidate());
    const QuorumOptions& options = quorum_.options();
    if (const std::optional<QuorumSnapshotId> snapshot = fetched_.snapshot()) {
      return peer_->call<FetchSnapshotResponse>(
          kFetchSnapshotApi,
          FetchSnapshotRequest{options.cluster_id, options.node, kFetchBytes,
                               quorum_.leader().epoch, *snapshot, fetched_.snapshot_position()},
          timeout_ms_, [this](const auto& response) {
            if (accept(response)) on_snapshot(response->body);
          });
    }
    const auto wait_ms = static_cast<std::int32_t>(timeout_ms_ / 4);
    const QuorumSnapshotId end = fetched_.log_end();
    peer_->call<MetadataFetchResponse>(
        kMetadataFetchApi,
        MetadataFetchRequest{options.cluster_id, options.node, wait_ms, kFetchBytes,
                             std::max(quorum_.leader().epoch, end.epoch), end.end, end.epoch,
                             high_watermark_},
        timeout_ms_ + wait_ms, [this, sent_ms = quorum_.loop().now_ms()](const auto& response) {
          if (accept(response)) on_fetch(response->body, sent_ms);
        });
  }

  /// Whether a response comes from the active controller. Handles it otherwise.
  template <class Response>
  bool accept(const Result<Received<Response>>& response) {
    if (!response.ok()) {
      on_failure(response.error());
      return false;
    }
    const Response& body = response->body;
    const KafkaError error = body.error != KafkaError::kNone ? body.error : body.partition_error;
    if (error != KafkaError::kNone) {
      on_error(error, body.leader, body.endpoints);
      return false;
    }
    warning_.cancel();
    is_denied_ = false;
    contact_ms_ = quorum_.loop().now_ms();
    quorum_.confirm_candidate(body.leader);
    return true;
  }

  void on_failure(const Error& error) {
    if (error.code == ErrorCode::kUnsupported && !quorum_.active()) {
      return fail(make_error(ErrorCode::kUnsupported,
                             text("{} is not a controller listener of Kafka 4.4: {}", where(),
                                  error.message))
                      .with_cause_of(error));
    }
    const std::string reason = to_string(error);
    quorum_.skip_candidate();
    retry(reason);
  }

  void on_error(KafkaError error, const QuorumLeader& leader,
                const std::vector<QuorumEndpoint>& endpoints) {
    // Later, it can only be another program on the address of a controller that is down.
    if (error == KafkaError::kInconsistentClusterId && !quorum_.active())
      return explain_wrong_cluster();
    if (error == KafkaError::kUnknownTopicId && !quorum_.active()) {
      return fail(make_error(ErrorCode::kInvalidArgument,
                             text("{} is a broker's listener; controller.quorum.voters and "
                                  "controller.quorum.bootstrap.servers must name controllers",
                                  where())));
    }
    const bool is_leader = error == KafkaError::kSnapshotNotFound;  // it has a newer snapshot
    std::string reason = text("{} returned {}", where(), error_name(error));
    if (error == KafkaError::kClusterAuthorizationFailed) {
      reason = missing_grant(quorum_.options(), "ClusterAction");
      if (!std::exchange(is_denied_, true))
        log_event(Level::kError, "controller_denied", where(), reason + "; still trying");
    }
    const LeaderEpoch earlier = quorum_.leader().epoch;
    if (!is_leader && !quorum_.follow_hint(leader, endpoints)) quorum_.skip_candidate();
    if (quorum_.leader().epoch > earlier) failures_ = 0;
    retry(std::move(reason));
  }

  void explain_wrong_cluster() {
    peer_->call<DescribeClusterResponse>(
        kDescribeClusterApi, DescribeClusterRequest{false, kControllerEndpoints}, timeout_ms_,
        [this](const Result<Received<DescribeClusterResponse>>& response) {
          const bool is_known = response.ok() && !response->body.cluster_id.empty();
          fail(make_error(
              ErrorCode::kInvalidArgument,
              text("wrong cluster id: this broker belongs to cluster {}, but the controller at {} "
                   "belongs to {}; correct the controller addresses, or start with empty log "
                   "directories and cluster.id={}",
                   quorum_.options().cluster_id, where(),
                   is_known ? response->body.cluster_id : "another cluster",
                   is_known ? response->body.cluster_id : "ID")));
        });
  }

  void on_fetch(const MetadataFetchResponse& response, std::int64_t sent_ms) {
    if (response.snapshot.end >= 0) return proceed(fetched_.begin_snapshot(response.snapshot));
    if (response.diverging_end != kNoOffset) {
      if (fetched_.drop_uncommitted()) return proceed({});
      return fail(corrupt_metadata(text(
          "the log of the controller diverges at offset {}, but offsets up to {} were committed",
          response.diverging_end, image().log_end)));
    }
    const Offset fetched_before = fetched_.log_end().end;
    const Offset applied_before = image().log_end;
    if (Status applied = fetched_.append(response.records.bytes, response.high_watermark);
        !applied.ok())
      return proceed(applied);
    high_watermark_ = response.high_watermark;
    // A new cluster commits its feature levels only after its first election.
    const bool has_caught_up = high_watermark_ >= 0 && image().log_end >= high_watermark_ &&
                               image().features.contains("metadata.version");
    if (is_current_ ? image().log_end > applied_before : has_caught_up) publish();
    if (has_caught_up) quorum_.set_metadata_time(sent_ms);
    if (!response.records.bytes.empty() && fetched_.log_end().end == fetched_before)
      return retry(text("{} returned no complete batch", where()));
    proceed({});
  }

  void on_snapshot(const FetchSnapshotResponse& response) {
    if (response.position != fetched_.snapshot_position() || response.bytes.bytes.empty())
      return retry(text("{} returned the wrong part of a snapshot", where()));
    const Status applied = fetched_.append_snapshot(response.bytes.bytes, response.size);
    if (applied.ok() && !fetched_.snapshot()) {
      log_event(
          Level::kInfo, "metadata_snapshot", where(),
          text("loaded a snapshot of {} bytes up to offset {}", response.size, image().log_end));
      if (is_current_) publish();
    }
    proceed(applied);
  }

  void publish() {
    is_current_ = true;
    quorum_.learn_controllers(image());
    listeners_.notify(image(), fetched_.take_delta());
  }

  void proceed(const Status& outcome) {
    if (outcome.ok()) {
      failures_ = 0;
      return send();
    }
    Error error = outcome.error();
    if (error.code == ErrorCode::kUnsupportedFormat)
      error.message += "; this oncelog supports the metadata of Kafka 4.4, so install a newer one";
    fail(std::move(error).at(text("{} of {}", kMetadataTopic, where())));
  }

  /// The next controller may have another log tail, and other bytes for the same snapshot.
  void retry(std::string reason) {
    constexpr std::int64_t kStepsMax = 10;
    fetched_.drop_uncommitted();
    fetched_.abandon_snapshot();
    high_watermark_ = kNoOffset;
    last_failure_ = std::move(reason);
    if (!warning_.is_pending()) warn_after(timeout_ms_ * 2);
    const std::int64_t steps = std::min(++failures_, kStepsMax);
    next_request_.start(std::max<std::int64_t>(timeout_ms_ * steps / 100, 1), [this] { send(); });
  }

  void warn_after(std::int64_t ms) {
    warning_.start(ms, [this] {
      std::string message =
          text("no active controller responds; still trying. Last failure: {}", last_failure_);
      // A listener with another protocol only closes the connection.
      if (!quorum_.active() && !is_denied_) {
        message += text(
            ". If the controllers are running, compare this broker's security protocol and "
            "credentials for the listener {} with theirs",
            quorum_.options().listener_name);
      }
      log_event(Level::kWarn, "controller_unreachable", "quorum", message);
      warn_after(timeout_ms_ * 15);
    });
  }

  void fail(Error error) {
    warning_.cancel();
    on_fatal_(std::move(error));
  }

  std::string where() const { return format_endpoint(peer_->endpoint()); }

  ControllerQuorum& quorum_;
  const std::int64_t timeout_ms_;
  const OnFatal on_fatal_;
  Subscribers<const ClusterMetadata&, const MetadataDelta&> listeners_;
  const Subscription first_listener_;
  FetchedMetadata fetched_;
  Offset high_watermark_ = kNoOffset;  // as the candidate last reported it
  bool is_current_ = false;
  bool is_denied_ = false;  // that was logged, and no request has succeeded since
  std::unique_ptr<Peer> peer_;
  std::int64_t failures_ = 0;  // in a row
  std::string last_failure_;
  ScopedTimer next_request_;
  ScopedTimer warning_;
  std::int64_t contact_ms_;
};

MetadataFollower::MetadataFollower(ControllerQuorum& quorum, Listener listener, OnFatal on_fatal)
    : fetcher_(std::make_unique<Fetcher>(quorum, std::move(listener), std::move(on_fatal))) {}

MetadataFollower::~MetadataFollower() = default;

const ClusterMetadata& MetadataFollower::image() const {
  return fetcher_->image();
}

bool MetadataFollower::is_current() const {
  return fetcher_->is_current();
}

std::int64_t MetadataFollower::contact_age_ms() const {
  return fetcher_->contact_age_ms();
}

Subscription MetadataFollower::subscribe(Listener listener) {
  return fetcher_->subscribe(std::move(listener));
}

}  // namespace oncelog::tools::broker
