// A broker's membership of a KRaft cluster: its start, its view of the metadata, and its shutdown.
//
// The metadata is kept only in memory, so a `__cluster_metadata-0` directory is ignored.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "tools/broker/controller_client/controller_channel.h"
#include "tools/broker/controller_client/controller_quorum.h"
#include "tools/broker/controller_client/directory_assigner.h"
#include "tools/broker/controller_client/forwarder.h"
#include "tools/broker/controller_client/lifecycle.h"
#include "tools/broker/controller_client/metadata_follower.h"
#include "tools/broker/controller_client/producer_id_blocks.h"
#include "tools/broker/coordination/java_topics.h"
#include "tools/broker/coordination/mode.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/node/node.h"
#include "tools/broker/options/cluster_options.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/security/security_state.h"
#include "tools/broker/security/unenforced_warnings.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class ClusterCoordination;
class ClusterTopics;
class Coordination;
class HealthTable;
class ReplicaManager;
class ReplicaPlacement;

/// Nothing happens before the loop runs. To stop: `shut_down`, close the connections, and then call
/// `Broker::close`. Destroying the broker instead is a crash.
///
/// THREADS  the loop's.
class ClusterMember {
 public:
  enum class State : std::uint8_t {
    kCatchingUp,   ///< reads the metadata log
    kOpeningLogs,  ///< first, because the registration tells whether records were lost
    kRegistering,
    kUnfencing,  ///< waits until its metadata shows it as unfenced
    kServing,
    kStopping,  ///< serves while the controller moves its leaderships
    kStopped,
    kFailed,  ///< see `when_failed`
  };

  /// `broker` owns this, `store` and `security`.
  ClusterMember(Node& broker, Store& store, SecurityState& security, const ClusterOptions& options);
  ClusterMember(const ClusterMember&) = delete;
  ClusterMember& operator=(const ClusterMember&) = delete;
  ~ClusterMember();

  /// Call once, before the loop runs; blocks. The result must be destroyed before this.
  /// Errors: those of `open_cluster_coordination`.
  Result<std::unique_ptr<Coordination>> open_coordination();

  State state() const { return state_; }
  /// Otherwise a request ends its connection. Any thread.
  bool is_serving() const { return state_ == State::kServing || state_ == State::kStopping; }
  /// Sets the function that is called once, when `is_serving` becomes true.
  void when_serving(std::function<void()> serving) { serving_ = std::move(serving); }
  /// Sets the function that is called once if the broker cannot be a member: it was refused, cannot
  /// read the metadata, or lost all data directories. It has then stopped all its work.
  void when_failed(std::function<void(const Error&)> failed) { failed_ = std::move(failed); }
  /// Has the controller move this broker's leaderships, and stops replicating. Calls `done` later,
  /// in any state and also without a controller.
  void shut_down(std::function<void()> done);

  /// Valid until the loop's next task. `Broker::topics()` has the same topics while serving.
  const ClusterMetadata& image() const { return follower_.image(); }
  /// Null if the metadata has no such partition.
  const ClusterPartition* find_partition(const TopicPartition& name) const {
    return image().find_partition(name.topic, name.partition);
  }
  /// -1 until it has registered.
  std::int64_t broker_epoch() const { return lifecycle_.broker_epoch(); }
  /// For the clean-shutdown marker, which tells the next process that no record is missing.
  std::int64_t epoch_for_marker() const;
  /// Chosen when the metadata has been read.
  CoordinationMode mode() const { return mode_; }
  const std::vector<FeatureRange>& features() const { return features_; }
  const ControllerQuorum& quorum() const { return quorum_; }
  std::int64_t controller_contact_age_ms() const { return follower_.contact_age_ms(); }

  /// Whether `replicas` may be called: from kUnfencing on, if the broker got that far.
  bool has_replicas() const { return replicas_ != nullptr; }
  ReplicaManager& replicas() { return *replicas_; }
  /// Also of the replicas that are offline.
  const HealthTable& health() const;
  /// The bytes that were fetched to replace single segments.
  std::int64_t repaired_segment_bytes() const;
  Forwarder& forwarder() { return forwarder_; }
  /// Asks the controller, as `client`, for a topic with the default partition and replica counts.
  void auto_create(const std::string& topic, const ForwardedClient& client);
  ReplicaPlacement& placement();

  // Events of the store.
  void directory_failed(const std::string& data_dir);
  void check_storage();

 private:
  bool has_ended() const { return state_ == State::kStopped || state_ == State::kFailed; }
  void on_metadata(const MetadataDelta& delta);
  Status apply_security(const SecurityChange& change);
  Status prepare_to_join();
  void open_logs(const Status& prepared);
  void register_broker();
  void start_replication();
  void check_unfenced();
  void warn_while_catching_up();
  void stop_work(State state);
  void fail(const Error& error);

  Node& broker_;
  Store& store_;
  SecurityState& security_;
  const ClusterOptions& options_;
  std::atomic<State> state_ = State::kCatchingUp;
  CoordinationMode mode_ = CoordinationMode::kFull;
  std::vector<FeatureRange> features_;
  JavaTopics java_topics_{broker_};
  std::function<void()> serving_;
  std::function<void(const Error&)> failed_;
  std::function<void()> stopped_;
  std::vector<std::string> online_directories_;  // the ids that the controller takes for usable
  std::string last_creation_failure_;
  UnenforcedWarnings unenforced_;

  ControllerQuorum quorum_;
  MetadataFollower follower_;
  Lifecycle lifecycle_;
  Forwarder forwarder_;
  ProducerIdBlocks producer_ids_;
  DirectoryAssigner directories_;
  ControllerChannel isr_channel_;
  std::unique_ptr<ReplicaManager> replicas_;
  const std::unique_ptr<ClusterTopics> topics_;
  ClusterCoordination* coordination_ = nullptr;  // owned by the broker
  ScopedTimer timer_;
};

/// "catching_up", "serving" and so on.
std::string_view name_of(ClusterMember::State state);

}  // namespace oncelog::tools::broker
