// Batching and retrying AssignReplicasToDirs.
#include "tools/broker/controller_client/directory_assigner.h"

#include <algorithm>
#include <cstddef>

namespace oncelog::tools::broker {
namespace {

/// The controller rejects a request with more than 2,250.
constexpr std::size_t kAssignmentsMax = 2000;

/// Whether repeating the assignment is pointless: it is recorded, or the replica is gone.
bool is_final(KafkaError error) {
  return error == KafkaError::kNone || error == KafkaError::kUnknownTopicId ||
         error == KafkaError::kUnknownTopicOrPartition || error == KafkaError::kNotLeaderOrFollower;
}

template <class Entry>
Entry& entry_for(std::vector<Entry>& entries, const TopicId& id) {
  const auto found = std::find_if(entries.rbegin(), entries.rend(),
                                  [&id](const Entry& entry) { return entry.id == id; });
  return found != entries.rend() ? *found : entries.emplace_back(Entry{id});
}

}  // namespace

DirectoryAssigner::DirectoryAssigner(ControllerQuorum& quorum, BrokerEpochSource broker_epoch)
    : node_(quorum.options().node),
      timeout_ms_(quorum.options().request_timeout_ms),
      broker_epoch_(std::move(broker_epoch)),
      channel_(quorum),
      next_request_(quorum.loop()) {}

void DirectoryAssigner::reconcile(const TopicId& topic, std::int32_t partition,
                                  const ClusterPartition& state, const TopicId& directory,
                                  bool repeats) {
  const auto index =
      static_cast<std::size_t>(std::ranges::find(state.replicas, node_) - state.replicas.begin());
  if (index == state.replicas.size() ||
      (!repeats && index < state.directories.size() && state.directories[index] == directory)) {
    wanted_.erase({topic, partition});
    return;
  }
  wanted_[{topic, partition}] = directory;
  if (!is_sending_ && !next_request_.is_pending()) next_request_.start(0, [this] { send(); });
}

void DirectoryAssigner::send() {
  if (wanted_.empty()) return;
  AssignReplicasToDirsRequest request{node_, broker_epoch_()};
  std::size_t count = 0;
  for (const auto& [key, directory] : wanted_) {
    entry_for(entry_for(request.directories, directory).topics, key.first)
        .partitions.push_back({key.second});
    if (++count == kAssignmentsMax) break;
  }
  is_sending_ = true;
  channel_.call<AssignReplicasToDirsResponse>(
      kAssignReplicasToDirsApi, std::move(request), timeout_ms_ * 5,
      [this](const Result<Received<AssignReplicasToDirsResponse>>& response) {
        is_sending_ = false;
        const bool has_progressed = response.ok() && settle(response->body);
        next_request_.start(has_progressed ? 0 : timeout_ms_ / 4 + 1, [this] { send(); });
      });
}

/// Returns whether any assignment was settled.
bool DirectoryAssigner::settle(const AssignReplicasToDirsResponse& response) {
  bool has_progressed = false;
  const auto settle_topic = [&](const TopicId& directory, const auto& topic) {
    for (const AssignReplicasToDirsResponse::Partition& partition : topic.partitions) {
      if (!is_final(partition.error)) continue;
      has_progressed = true;
      const auto found = wanted_.find({topic.id, partition.partition});
      if (found != wanted_.end() && found->second == directory) wanted_.erase(found);
    }
  };
  for (const auto& directory : response.directories) {
    for (const auto& topic : directory.topics)
      settle_topic(directory.id, topic);
  }
  return has_progressed;
}

}  // namespace oncelog::tools::broker
