// At least one planted fault for each guarantee of a cluster.
#include "tools/torture/cluster/planted_cluster_faults.h"

#include <algorithm>
#include <array>
#include <memory>
#include <numeric>
#include <string>
#include <utility>

#include "oncelog/fault_io.h"

#include "storage/base/crc32c.h"
#include "storage/base/endian.h"
#include "tools/broker/controller_client/features.h"
#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/torture/cluster/machines/sim_cluster.h"

namespace oncelog::tools::broker::simulation {
namespace {

using torture::Invariant;

template <class Body, class Change>
void rewrite(Packet& packet, const Change& change) {
  const DescribeStart start = packet.is_response ? describe_response_start : describe_request_start;
  RequestHeader header{packet.api, packet.version, 0, {}};
  std::optional<Body> body = decode_frame<Body>(start, header, packet.frame);
  if (!body) return;
  change(*body);
  packet.frame = encode_frame(start, header, std::move(*body));
}

template <class Request, class Change>
void rewrite_request(Packet& packet, std::int16_t key, const Change& change) {
  if (packet.api == key && !packet.is_response) rewrite<Request>(packet, change);
}

template <class Message, class Change>
void for_each_partition(Message& message, const Change& change) {
  for (auto& topic : message.topics)
    std::ranges::for_each(topic.partitions, change);
}

void acknowledge_early(Packet& packet) {
  rewrite_request<ProduceRequest>(packet, api::kProduce, [](auto& request) { request.acks = 1; });
}

void strip_producer_id(ProduceRequest::Partition& partition) {
  constexpr std::size_t kCrcAt = 17;
  constexpr std::size_t kCheckedFrom = 21;
  constexpr std::size_t kProducerAt = 43;
  constexpr std::size_t kProducerBytes = 14;  // id, epoch and sequence
  const std::span<std::byte> batch = partition.records.bytes;
  std::ranges::fill(batch.subspan(kProducerAt, kProducerBytes), std::byte{0xff});
  store_be(batch, kCrcAt, crc32c(batch.subspan(kCheckedFrom)));
}

void accept_duplicates(Packet& packet) {
  rewrite_request<ProduceRequest>(packet, api::kProduce, [](auto& request) {
    if (!request.transactional_id) for_each_partition(request, strip_producer_id);
  });
}

/// Every follower appears to be untiered. A lower local start would lose nothing, because a
/// follower checks its own disk before it turns tiering off, and the leader waits for that.
void hide_local_starts(Packet& packet) {
  if (packet.to >= kFirstControllerNode) return;
  rewrite_request<FetchPartitionsRequest>(packet, api::kFetch, [](auto& request) {
    for_each_partition(request, [](auto& wanted) {
      wanted.follower_local_start = kNoOffset;
      wanted.switch_serial = -1;
    });
  });
}

void ignore_divergence(Packet& packet) {
  if (packet.to >= kFirstControllerNode) return;
  rewrite_request<FetchPartitionsRequest>(packet, api::kFetch, [](auto& request) {
    for_each_partition(request, [](auto& wanted) { wanted.last_fetched_epoch = kNoLeaderEpoch; });
  });
}

void withhold_epochs(Packet& packet) {
  if (packet.to >= kFirstControllerNode) return;
  rewrite_request<FetchPartitionsRequest>(packet, api::kFetch, [](auto& request) {
    for_each_partition(request, [](auto& wanted) { wanted.earlier_epochs.clear(); });
  });
}

void admit_lagging_replicas(Packet& packet) {
  rewrite_request<AlterPartitionRequest>(packet, kAlterPartitionApi.key, [](auto& request) {
    for_each_partition(request, [](auto& proposal) { proposal.isr = {{1}, {2}, {3}}; });
  });
}

void never_grow_isr(Packet& packet) {
  rewrite_request<AlterPartitionRequest>(packet, kAlterPartitionApi.key, [](auto& request) {
    for_each_partition(request, [](auto& proposal) { proposal.isr.back().broker_epoch = 0; });
  });
}

void flip_markers(Packet& packet) {
  rewrite_request<WriteTxnMarkersRequest>(packet, api::kWriteTxnMarkers, [](auto& request) {
    for (WriteTxnMarkersRequest::Marker& marker : request.markers)
      marker.commit = false;
  });
}

/// Remote partitions get the markers of another producer.
void misdirect_markers(Packet& packet) {
  constexpr ProducerId kOtherProducer = 1 << 30;
  rewrite_request<WriteTxnMarkersRequest>(packet, api::kWriteTxnMarkers, [](auto& request) {
    for (WriteTxnMarkersRequest::Marker& marker : request.markers)
      marker.producer.id += kOtherProducer;
  });
  if (packet.api != api::kWriteTxnMarkers || !packet.is_response) return;
  rewrite<WriteTxnMarkersResponse>(packet, [](auto& response) {
    for (WriteTxnMarkersResponse::Marker& marker : response.markers)
      marker.producer_id -= kOtherProducer;
  });
}

void hide_aborted_transactions(Packet& packet) {
  if (packet.api != api::kFetch || packet.to != kClientNode) return;
  rewrite<FetchPartitionsResponse>(packet, [](auto& response) {
    for_each_partition(response, [](auto& page) { page.aborted.reset(); });
  });
}

void lose_transactional_offsets(Packet& packet) {
  rewrite_request<TxnOffsetCommitRequest>(packet, api::kTxnOffsetCommit, [](auto& request) {
    request.topics.front().topic = "orders";
  });
}

void lose_offset_commits(Packet& packet) {
  rewrite_request<OffsetCommitRequest>(packet, api::kOffsetCommit, [](auto& request) {
    for_each_partition(request, [](auto& committed) { committed.offset %= 3; });
  });
}

void skip_revocations(Packet& packet) {
  rewrite_request<ConsumerHeartbeatRequest>(packet, api::kConsumerHeartbeat,
                                            [](auto& request) { request.owned.emplace(); });
}

void announce_search(Packet& packet) {
  rewrite_request<BrokerRegistrationRequest>(packet, kBrokerRegistrationApi.key, [](auto& request) {
    request.features.push_back({kDuplicateSearchFeature, 0, kDuplicateSearchLevel});
  });
}

void announce_bucket(Packet& packet) {
  rewrite_request<BrokerRegistrationRequest>(packet, kBrokerRegistrationApi.key, [](auto& request) {
    const std::string name = kRemoteStorageFeature + SimBucket().location();
    if (std::ranges::count(request.features, name, &FeatureRange::name) == 0)
      request.features.push_back({name, 0, 1});
  });
}

void hide_moved_offsets(Packet& packet) {
  if (packet.api != api::kFetch || !packet.is_response || packet.from >= kFirstControllerNode)
    return;
  rewrite<FetchPartitionsResponse>(packet, [](auto& response) {
    for_each_partition(response, [](auto& page) {
      if (page.error == KafkaError::kOffsetMovedToTieredStorage)
        page.error = KafkaError::kOffsetOutOfRange;
    });
  });
}

void run_one_older_member(SimClusterOptions& options) {
  options.older_members = {1};
}

void run_older_members(SimClusterOptions& options) {
  options.older_members.resize(static_cast<std::size_t>(options.brokers));
  std::iota(options.older_members.begin(), options.older_members.end(), 1);
}

void elect_any_replica(SimClusterOptions& options) {
  options.controller.unclean_election = true;
}

void ignore_data_syncs(SimClusterOptions& options) {
  options.wrap_io = [](NodeId, std::shared_ptr<Io> io) -> std::shared_ptr<Io> {
    auto plan = std::make_shared<FaultPlan>();
    for (const char* const files : {"*.log", "oncelog.journal"})
      static_cast<void>(
          plan->add({.on = FaultPoint::kFsync, .file = files, .times = -1, .lie = true}));
    return std::make_shared<FaultIo>(std::move(io), std::move(plan));
  };
}

constexpr auto kClusterFaults = std::to_array<PlantedClusterFault>({
    {"ack-before-replicas", "a leader treats acks=all as acks=1", Invariant::kAcknowledgedLost,
     acknowledge_early},
    {"replicas-unsynced", "replicas acknowledge batches that they have not flushed",
     Invariant::kAcknowledgedLost, nullptr, ignore_data_syncs},
    {"duplicate-accepted", "a leader appends a retried batch again", Invariant::kSequenceTwice,
     accept_duplicates},
    {"overlap-unannounced", "requests overlap although a replica cannot search for duplicates",
     Invariant::kClusterStuck, announce_search, run_older_members},
    {"tiering-unannounced", "a partition uploads although one of its replicas has no bucket",
     Invariant::kReplicasDiffer, announce_bucket, run_one_older_member, Theme::kTiered},
    {"moved-offset-hidden", "a follower below the local start gets OFFSET_OUT_OF_RANGE",
     Invariant::kClusterStuck, hide_moved_offsets, nullptr, Theme::kTiered},
    {"local-start-hidden", "a leader deletes objects that a follower still needs",
     Invariant::kAcknowledgedLost, hide_local_starts, nullptr, Theme::kTieringSwitched},
    {"divergence-ignored", "a leader ignores its followers' last epoch", Invariant::kReplicasDiffer,
     ignore_divergence},
    {"later-epoch-refused", "a survey refuses every follower that has a later epoch",
     Invariant::kIsrIncomplete, withhold_epochs, nullptr, Theme::kCorruptNewEpoch},
    {"unclean-election", "a replica outside the ISR and ELR is elected",
     Invariant::kExposedReplaced, nullptr, elect_any_replica},
    {"laggard-admitted", "a lagging follower joins the ISR", Invariant::kIsrIncomplete,
     admit_lagging_replicas},
    {"isr-frozen", "a leader proposes followers with a stale broker epoch",
     Invariant::kClusterStuck, never_grow_isr},
    {"marker-flipped", "remote partitions get ABORT for a commit", Invariant::kTransactionSplit,
     flip_markers},
    {"txn-offset-lost", "a transaction commits without its offset", Invariant::kTransactionSplit,
     lose_transactional_offsets},
    {"marker-lost", "remote partitions get no marker", Invariant::kTransactionHangs,
     misdirect_markers},
    {"aborts-hidden", "a fetch lists no aborted transactions", Invariant::kAbortedVisible,
     hide_aborted_transactions},
    {"offset-rewound", "a group returns to an earlier offset", Invariant::kOffsetRegressed,
     lose_offset_commits},
    {"revocation-skipped", "a partition is assigned before its owner releases it",
     Invariant::kTwoOwners, skip_revocations},
});

}  // namespace

std::span<const PlantedClusterFault> planted_cluster_faults() {
  return kClusterFaults;
}

const PlantedClusterFault* find_planted_cluster_fault(std::string_view name) {
  const auto* const found = std::ranges::find(kClusterFaults, name, &PlantedClusterFault::name);
  return found == kClusterFaults.end() ? nullptr : found;
}

}  // namespace oncelog::tools::broker::simulation
