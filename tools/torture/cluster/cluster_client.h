// What the workload's clients have in common: finding leaders and coordinators, and retrying.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/protocol/messages/produce.h"
#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// One client of the workload.
class Actor {
 public:
  Actor() = default;
  Actor(const Actor&) = delete;
  Actor& operator=(const Actor&) = delete;
  virtual ~Actor() = default;

  /// Empty once it has completed its last operation. Otherwise, that operation.
  virtual std::string unfinished() = 0;
  /// Compares what it was told with the ledger, after the cluster has recovered.
  virtual void verify() {}
};

/// The leader of a partition, or the coordinator of a key.
struct Route {
  enum class Kind : std::int8_t { kGroup = 0, kTransaction = 1, kPartition };
  Kind kind = Kind::kPartition;
  TopicPartition key;  ///< for a coordinator, `topic` holds the key
};

inline Route group_route(const std::string& group) {
  return {Route::Kind::kGroup, {group, 0}};
}
inline Route leader_route(const TopicPartition& name) {
  return {Route::Kind::kPartition, name};
}

/// Whether a client repeats the request unchanged after this error.
bool is_retriable_error(KafkaError error);
inline constexpr std::int32_t kProduceTimeoutMs = 500;
ProduceRequest produce_request(const TopicPartition& name, std::vector<std::byte> batch);
/// The error of the only partition of a response, or kUnknownServerError if it has none.
template <class Response>
KafkaError sole_error(const Response& response) {
  const bool is_empty = response.topics.empty() || response.topics.front().partitions.empty();
  return is_empty ? KafkaError::kUnknownServerError
                  : response.topics.front().partitions.front().error;
}

/// It asks a random broker for each route, so it often reaches a former leader.
class ClusterClient {
 public:
  struct Location {
    NodeId node = kNoNode;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;
  };
  struct Call {
    Route route;
    std::int16_t api = 0;
    std::int16_t version = 0;
  };

  ClusterClient(RunContext& run, std::string name);

  const std::string& name() const { return name_; }
  WireClient& wire() { return *wire_; }
  /// Retries until it has a location, which may be outdated.
  void locate(const Route& route, const std::function<void(Location)>& then);
  /// Forgets the location, and runs `again` after a pause.
  void back_off(const Route& route, KafkaError error, Loop::Task again);
  /// Records a violation if `is_expected` is false.
  void check_error(std::int16_t api, KafkaError error, bool is_expected);
  /// The last error that made it retry.
  std::string last_error() const;
  /// The partition of the internal topic that stores a key. REQUIRES: the topic exists.
  TopicPartition coordinator_partition(const Route& route);

  /// Repeats a request until `error_of` returns no error, or one that is not retriable.
  template <class Response, class Request>
  void call(const Call& how, const Request& request, KafkaError (*error_of)(const Response&),
            const std::function<void(KafkaError, const Response&)>& done) {
    locate(how.route, [this, how, request, error_of, done](Location at) {
      const auto received = [this, how, request, error_of,
                             done](const std::optional<Response>& response) {
        const KafkaError error = response ? error_of(*response) : KafkaError::kNetworkException;
        if (response && !is_retriable_error(error)) return done(error, *response);
        back_off(how.route, error,
                 [this, how, request, error_of, done] { call(how, request, error_of, done); });
      };
      wire_->send<Response>({at.node, how.api, how.version}, request, received);
    });
  }
  /// Gets a group's stable offset for partition 0 of the events topic. Only the response of the
  /// current coordinator counts, because a replaced one does not know that it is outdated.
  void fetch_offset(const std::string& group, const std::function<void(Offset)>& done);

 private:
  using RouteKey = std::pair<Route::Kind, TopicPartition>;

  void find_leader(const Route& route, const std::function<void(Location)>& then);
  void find_coordinator(const Route& route, const std::function<void(Location)>& then);
  void found(const Route& route, KafkaError error, Location at,
             const std::function<void(Location)>& then);

  RunContext& run_;
  const std::string name_;
  const std::unique_ptr<WireClient> wire_;
  std::map<RouteKey, Location> locations_;
  KafkaError last_error_ = KafkaError::kNone;
};

}  // namespace oncelog::tools::broker::simulation
