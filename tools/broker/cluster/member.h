// A broker's membership of a KRaft cluster: its start, its view of the metadata, and its shutdown.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/broker/protocol/messages/metadata.h"
#include "tools/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

class Broker;
class Forwarder;
class ReplicaManager;

/// Nothing happens before the loop runs. To stop: `shut_down`, close the connections, and then call
/// `Broker::close`. Destroying the broker instead is a crash.
///
/// THREADS  the loop's.
class ClusterMember {
 public:
  enum class State : std::uint8_t {
    kCatchingUp,  ///< reads the metadata log
    kRegistering,
    kOpeningLogs,
    kUnfencing,  ///< waits until its metadata shows it as unfenced
    kServing,
    kStopping,  ///< serves while the controller moves its leaderships
    kStopped,
    kFailed,  ///< see `when_failed`
  };

  /// `broker` owns this, and its store is open.
  explicit ClusterMember(Broker& broker);
  ClusterMember(const ClusterMember&) = delete;
  ClusterMember& operator=(const ClusterMember&) = delete;
  ~ClusterMember() = default;

  State state() const { return state_; }
  /// Otherwise a request ends its connection.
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
  const ClusterMetadata& image() const;
  /// Null if the metadata has no such partition.
  const ClusterPartition* find_partition(const TopicPartition& name) const;
  /// Nothing if the broker is unknown or fenced, or lacks that listener.
  std::optional<BrokerNode> live_broker(std::int32_t node_id, const std::string& listener) const;
  /// -1 until it has registered.
  std::int64_t broker_epoch() const;

  ReplicaManager& replicas();
  Forwarder& forwarder();

 private:
  State state_ = State::kCatchingUp;
  std::function<void()> serving_;
  std::function<void(const Error&)> failed_;
};

}  // namespace oncelog::tools::broker
