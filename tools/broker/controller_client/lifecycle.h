// A broker's membership in the cluster: registration, heartbeats and controlled shutdown.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/controller_client/metadata_follower.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/protocol/messages/controller.h"

namespace oncelog::tools::broker {

struct LifecycleOptions {
  std::int64_t heartbeat_interval_ms = 2000;  ///< broker.heartbeat.interval.ms
  std::int64_t session_timeout_ms = 9000;     ///< broker.session.timeout.ms
  /// initial.broker.registration.timeout.ms: how long to wait for another process's session under
  /// the same node id to expire.
  std::int64_t registration_timeout_ms = 60'000;
  std::int64_t shutdown_timeout_ms = 30'000;  ///< the longest wait for a controlled shutdown
};

struct LifecycleEvents {
  /// The broker is registered, and the follower's image includes that registration. The image is
  /// thus newer than anything that an earlier process saw. Runs after the follower's listener.
  std::function<void()> registered;
  /// The broker cannot join or has been replaced, and must stop. Heartbeats have ended.
  /// - kUnsupported: a feature level is not supported.
  /// - kInvalidArgument: the cluster id is wrong, or the controller rejects the registration.
  /// - kAlreadyExists: another process uses the node id.
  /// - kNotFound: an administrator has unregistered the broker.
  std::function<void(Error)> fatal;
};

enum class LifecycleState : std::uint8_t {
  kStarting,      ///< not registered yet
  kRecovering,    ///< registered, and asks to stay fenced
  kFenced,        ///< ready, but not unfenced yet, or fenced again
  kRunning,       ///< unfenced
  kShuttingDown,  ///< waits for the controller to move its leaderships
  kStopped,
};
/// "starting", "recovering", "fenced", "running", "shutting_down" or "stopped".
std::string_view name_of(LifecycleState state);

class Lifecycle {
 public:
  /// Sends nothing until `start`. `follower` outlives this.
  Lifecycle(ControllerQuorum& quorum, MetadataFollower& follower, LifecycleOptions options,
            LifecycleEvents events);

  /// Checks `registration.features` against the image, registers, and sends heartbeats from then
  /// on. The node id and cluster id are taken from the quorum's options.
  /// REQUIRES: follower.is_current(); called once.
  void start(BrokerRegistrationRequest registration);
  /// The logs are recovered: asks to be unfenced.
  void set_ready();
  /// Reports a registered directory as failed, so that the controller moves its leaderships.
  void report_failed_directory(const TopicId& directory);
  /// Asks the controller to move the leaderships away; the broker keeps serving meanwhile. `done`
  /// runs once, never inside this call: when the controller agrees, without a wait if the broker
  /// never asked to be unfenced, or with kIo after the timeout. The broker stops in each case.
  void shut_down(std::function<void(Status)> done);

  /// -1 until the controller has accepted the registration.
  std::int64_t broker_epoch() const { return broker_epoch_; }
  BrokerEpochSource epoch_source() const {
    return [this] { return broker_epoch_; };
  }
  LifecycleState state() const;

 private:
  void send_registration();
  void on_registration(const Result<Received<BrokerRegistrationResponse>>& response);
  void wait_for_duplicate();
  void check_registration();
  void heartbeat_soon();
  void send_heartbeat();
  void on_heartbeat(const Result<Received<BrokerHeartbeatResponse>>& response);
  void log(Level level, std::string_view event, const std::string& message) const;
  void log_failure(const std::string& message);
  void fail(Error error);
  void stop(const Status& outcome);

  ControllerQuorum& quorum_;
  const MetadataFollower& follower_;
  const LifecycleOptions options_;
  const LifecycleEvents events_;
  ControllerChannel channel_;
  BrokerRegistrationRequest registration_;
  std::int64_t broker_epoch_ = kNoBrokerEpoch;
  std::vector<TopicId> failed_directories_;
  bool is_announced_ = false;  // the `registered` event has run
  bool is_ready_ = false;
  bool is_fenced_ = true;
  bool is_stopped_ = false;
  bool is_sending_ = false;      // a heartbeat is in flight
  bool has_news_ = false;        // that heartbeat is already outdated
  bool has_waited_out_ = false;  // the registration timeout has passed
  bool is_failing_ = false;      // a failure was logged, and no request has succeeded since
  std::function<void(Status)> on_stopped_;
  ScopedTimer next_request_;
  ScopedTimer duplicate_deadline_;
  ScopedTimer shutdown_deadline_;
  Subscription subscription_;
};

}  // namespace oncelog::tools::broker
