// The status of a cluster member and its replicas, as JSON and as metrics.
#include <algorithm>
#include <string>
#include <utility>

#include "tools/broker/status/broker_status.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

std::string partition_labels(const TopicPartition& name) {
  return text("topic={},partition=\"{}\"", quoted_label(name.topic), name.partition);
}

std::string replica_metrics(const std::vector<PartitionStatus>& partitions) {
  std::int64_t leaders = 0;
  std::int64_t under_replicated = 0;
  std::int64_t under_min_isr = 0;
  std::string roles = metric_header("replica_is_leader", "1 for a leader, and 0 for a follower.");
  std::string isr = metric_header("isr_replicas", "Size of the ISR of a partition led here.");
  std::string followers = metric_header(
      "follower_lag_records", "Offsets that a follower of this broker lacks, once it has fetched.");
  std::string own = metric_header(
      "replica_lag_records", "Offsets below the leader's high watermark that this follower lacks.");
  for (const PartitionStatus& partition : partitions) {
    if (!partition.replica) continue;
    const ReplicaStatus& replica = *partition.replica;
    const std::string labels = partition_labels(partition.name);
    roles += text("oncelog_replica_is_leader{{{}}} {}\n", labels, replica.is_leader ? 1 : 0);
    if (!replica.is_leader) {
      if (replica.lag >= 0)
        own += text("oncelog_replica_lag_records{{{}}} {}\n", labels, replica.lag);
      continue;
    }
    ++leaders;
    if (replica.isr.size() < replica.replicas.size()) ++under_replicated;
    if (std::ssize(replica.isr) < replica.min_isr) ++under_min_isr;
    isr += text("oncelog_isr_replicas{{{}}} {}\n", labels, replica.isr.size());
    for (const FollowerStatus& follower : replica.followers) {
      if (follower.lag < 0) continue;
      followers += text("oncelog_follower_lag_records{{{},follower=\"{}\"}} {}\n", labels,
                        follower.node, follower.lag);
    }
  }
  return scalar_metric("leader_partitions", "Partitions that this broker leads.", leaders) +
         scalar_metric("under_replicated_partitions",
                       "Partitions led here whose ISR lacks a replica.", under_replicated) +
         scalar_metric("under_min_isr_partitions", "Partitions led here that refuse acks=all.",
                       under_min_isr) +
         roles + isr + followers + own;
}

}  // namespace

Json to_json(const MemberStatus& member) {
  return Json::object({{"nodeId", member.node_id},
                       {"state", member.state},
                       {"mode", member.mode},
                       {"brokerEpoch", member.broker_epoch},
                       {"fenced", member.is_fenced},
                       {"controller", member.controller},
                       {"controllerContactAgeMs", member.controller_contact_age_ms},
                       {"metadataEnd", member.metadata_end},
                       {"liveBrokers", Json::array_of(member.live_brokers)}});
}

Json to_json(const ReplicaStatus& replica) {
  Json::Array followers;
  followers.reserve(replica.followers.size());
  for (const FollowerStatus& follower : replica.followers) {
    followers.push_back(Json::object({{"node", follower.node},
                                      {"inSync", follower.is_in_sync},
                                      {"end", follower.log_end},
                                      {"lag", follower.lag},
                                      {"lagMs", follower.lag_ms}}));
  }
  return Json::object({{"role", replica.is_leader ? "leader" : "follower"},
                       {"leader", replica.leader},
                       {"leaderEpoch", replica.leader_epoch},
                       {"replicas", Json::array_of(replica.replicas)},
                       {"isr", Json::array_of(replica.isr)},
                       {"minIsr", replica.min_isr},
                       {"lag", replica.lag},
                       {"damaged", replica.health.is_damaged},
                       {"incomplete", replica.health.is_incomplete()},
                       {"followers", std::move(followers)}});
}

std::string member_metrics_text(const BrokerStatus& status, const MemberStatus& member) {
  const ReplicationCounters& counters = member.counters;
  return scalar_metric("broker_fenced", "1 while the controller has this broker fenced.",
                       member.is_fenced ? 1 : 0) +
         scalar_metric("controller_contact_age_seconds",
                       "Time since the last successful metadata fetch.",
                       member.controller_contact_age_ms / 1000) +
         scalar_metric("metadata_end_offset", "End of the applied cluster metadata.",
                       member.metadata_end) +
         scalar_metric("isr_expansions_total", "Replicas added to an ISR.",
                       counters.isr_expansions) +
         scalar_metric("isr_shrinks_total", "Replicas removed from an ISR.", counters.isr_shrinks) +
         scalar_metric("isr_update_failures_total", "ISR changes that failed.",
                       counters.failed_isr_updates) +
         scalar_metric("follower_truncations_total", "Truncations to match a leader.",
                       counters.truncations) +
         scalar_metric("replicated_bytes_total", "Bytes appended as a follower.",
                       counters.replicated_bytes) +
         scalar_metric("damaged_replicas", "Replicas whose files must be replaced.",
                       member.damaged_replicas) +
         scalar_metric("incomplete_replicas", "Replicas that may lack committed records.",
                       member.incomplete_replicas) +
         scalar_metric("repaired_bytes_total", "Bytes that incomplete replicas have copied.",
                       counters.repaired_bytes) +
         scalar_metric("committed_truncations_total",
                       "Truncations of committed records, which were kept aside.",
                       counters.committed_truncations) +
         replica_metrics(status.partitions);
}

}  // namespace oncelog::tools::broker
