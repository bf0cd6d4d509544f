// Metadata, FindCoordinator and OffsetFetch from the client's side.
#include "tools/torture/cluster/cluster_client.h"

#include <algorithm>
#include <array>

#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/metadata.h"

namespace oncelog::tools::broker::simulation {
namespace {

constexpr std::int64_t kClientTimeoutMs = 700;

KafkaError offset_fetch_error(const OffsetFetchResponse& response) {
  return response.error != KafkaError::kNone ? response.error : sole_error(response);
}

}  // namespace

bool is_retriable_error(KafkaError error) {
  using enum KafkaError;
  constexpr std::array kRetriable{kUnknownTopicOrPartition,
                                  kLeaderNotAvailable,
                                  kNotLeaderOrFollower,
                                  kRequestTimedOut,
                                  kNetworkException,
                                  kCoordinatorLoadInProgress,
                                  kCoordinatorNotAvailable,
                                  kNotCoordinator,
                                  kNotEnoughReplicas,
                                  kConcurrentTransactions,
                                  kKafkaStorageError,
                                  kFencedLeaderEpoch,
                                  kUnknownLeaderEpoch,
                                  kOffsetNotAvailable,
                                  kUnstableOffsetCommit,
                                  kUnknownTopicId,
                                  kNotEnoughReplicasAfterAppend};
  return std::ranges::count(kRetriable, error) > 0;
}

ProduceRequest produce_request(const TopicPartition& name, std::vector<std::byte> batch) {
  ProduceRequest request;
  request.timeout_ms = kProduceTimeoutMs;
  request.topics = {{name.topic, {{name.partition, {.copied = std::move(batch)}}}}};
  return request;
}

ClusterClient::ClusterClient(RunContext& run, std::string name)
    : run_(run), name_(std::move(name)), wire_(run.cluster().new_client(kClientTimeoutMs)) {}

void ClusterClient::locate(const Route& route, const std::function<void(Location)>& then) {
  const auto known = locations_.find({route.kind, route.key});
  if (known != locations_.end()) return then(known->second);
  if (route.kind == Route::Kind::kPartition) return find_leader(route, then);
  find_coordinator(route, then);
}

void ClusterClient::find_leader(const Route& route, const std::function<void(Location)>& then) {
  MetadataRequest request;
  request.topics = {{route.key.topic}};
  request.auto_create = false;
  const auto received = [this, route, then](const std::optional<MetadataResponse>& response) {
    Location at;
    if (response && !response->topics.empty()) {
      for (const MetadataResponse::Partition& partition : response->topics.front().partitions) {
        if (partition.partition == route.key.partition)
          at = {partition.leader, partition.leader_epoch};
      }
    }
    found(route, at.node < 0 ? KafkaError::kLeaderNotAvailable : KafkaError::kNone, at, then);
  };
  wire_->send<MetadataResponse>({run_.any_of(run_.cluster().nodes()), api::kMetadata, 12}, request,
                                received);
}

void ClusterClient::find_coordinator(const Route& route,
                                     const std::function<void(Location)>& then) {
  const auto received = [this, route, then](std::optional<FindCoordinatorResponse> response) {
    if (!response) return found(route, KafkaError::kNetworkException, {}, then);
    const FindCoordinatorResponse::Coordinator& coordinator = sole_element(response->coordinators);
    check_error(api::kFindCoordinator, coordinator.error, is_retriable_error(coordinator.error));
    found(route, coordinator.error, {coordinator.node}, then);
  };
  wire_->send<FindCoordinatorResponse>(
      {run_.any_of(run_.cluster().nodes()), api::kFindCoordinator, 4},
      FindCoordinatorRequest{{route.key.topic}, static_cast<std::int8_t>(route.kind)}, received);
}

void ClusterClient::found(const Route& route, KafkaError error, Location at,
                          const std::function<void(Location)>& then) {
  if (error != KafkaError::kNone)
    return back_off(route, error, [this, route, then] { locate(route, then); });
  locations_[{route.kind, route.key}] = at;
  then(at);
}

void ClusterClient::back_off(const Route& route, KafkaError error, Loop::Task again) {
  if (std::exchange(last_error_, error) != error)
    run_.trace().line("{}: retries after error {}", name_, static_cast<int>(error));
  if (error == KafkaError::kConcurrentTransactions || error == KafkaError::kUnstableOffsetCommit) {
    if (run_.random().percent(70)) return run_.after(2, 30, std::move(again));
  }
  locations_.erase({route.kind, route.key});
  run_.after(10, 200, std::move(again));
}

void ClusterClient::check_error(std::int16_t api, KafkaError error, bool is_expected) {
  run_.check(Invariant::kUnexpectedError, is_expected || error == KafkaError::kNone, [&] {
    return text("{} got error {} for API key {}", name_, static_cast<int>(error), api);
  });
}

std::string ClusterClient::last_error() const {
  return text("its last retry was after error {}", static_cast<int>(last_error_));
}

TopicPartition ClusterClient::coordinator_partition(const Route& route) {
  const std::string topic(route.kind == Route::Kind::kGroup ? kOffsetsTopic : kTransactionsTopic);
  std::uint32_t hash = 0;  // Java's String.hashCode; the keys are too short to overflow it
  for (const char letter : route.key.topic)
    hash = hash * 31 + static_cast<std::uint8_t>(letter);
  const std::size_t count = run_.controller().state().topics.at(topic).partitions.size();
  return {topic, static_cast<std::int32_t>(hash % count)};
}

void ClusterClient::fetch_offset(const std::string& group,
                                 const std::function<void(Offset)>& done) {
  const Route route = group_route(group);
  locate(route, [this, route, done](Location at) {
    const TopicPartition stored = coordinator_partition(route);
    const LeaderEpoch epoch = run_.controller().at(stored).leader_epoch;
    const auto received = [this, route, done, at, stored,
                           epoch](const std::optional<OffsetFetchResponse>& response) {
      KafkaError error = response ? offset_fetch_error(*response) : KafkaError::kNetworkException;
      check_error(api::kOffsetFetch, error, is_retriable_error(error));
      const ModelPartition& now = run_.controller().at(stored);
      if (now.leader != at.node || now.leader_epoch != epoch) error = KafkaError::kNotCoordinator;
      if (response && error == KafkaError::kNone)
        return done(response->topics.front().partitions.front().offset);
      back_off(route, error, [this, route, done] { fetch_offset(route.key.topic, done); });
    };
    OffsetFetchRequest request;
    request.group = route.key.topic;
    request.topics.emplace().push_back({kEventsTopic, {0}});
    request.stable = true;
    wire_->send<OffsetFetchResponse>({at.node, api::kOffsetFetch, 7}, request, received);
  });
}

}  // namespace oncelog::tools::broker::simulation
