// Collecting what the status pages show.
#include "tools/broker/status/broker_status.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "oncelog/bucket_ownership.h"

#include "tools/broker/broker.h"
#include "tools/broker/cluster/health_table.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/replication/replica.h"

namespace oncelog::tools::broker {
namespace {

/// What the loop knows, for who looks further on another thread.
struct Known {
  BrokerStatus status;
  StatusDetail detail = StatusDetail::kAll;
  std::map<TopicPartition, std::shared_ptr<Log>> logs;
  std::set<TopicPartition> out_of_sync;  // their high watermarks may be far behind
  std::shared_ptr<OffsetStore> offsets;
  std::shared_ptr<Store> store;
};

MemberStatus member_status(ClusterMember& member, std::int32_t node_id) {
  MemberStatus status{.node_id = node_id,
                      .state = std::string(name_of(member.state())),
                      .mode = std::string(to_string(member.mode())),
                      .broker_epoch = member.broker_epoch(),
                      .controller = member.quorum().leader().node,
                      .controller_contact_age_ms = member.controller_contact_age_ms(),
                      .metadata_end = member.image().log_end};
  for (const auto& [id, broker] : member.image().brokers) {
    if (!broker.is_fenced) status.live_brokers.push_back(id);
    if (id == node_id && broker.epoch == status.broker_epoch) status.is_fenced = broker.is_fenced;
  }
  if (member.has_replicas()) status.counters = member.replicas().counters();
  status.counters.repaired_bytes += member.repaired_segment_bytes();
  for (const auto& [name, health] : member.health().entries()) {
    if (health.is_damaged) ++status.damaged_replicas;
    if (health.is_incomplete()) ++status.incomplete_replicas;
  }
  return status;
}

std::shared_ptr<Known> look_around(Broker& broker) {
  auto known = std::make_shared<Known>();
  known->status.now_ms = broker.loop().now_ms();
  known->store = broker.store().shared_from_this();
  known->status.cluster_id = broker.cluster_id();
  known->status.store = broker.store().metrics();
  known->status.offline_directories = broker.offline_directories();
  known->status.has_coordinators = broker.has_coordinators();
  known->status.is_barred = bucket_ownership(broker.store()) == BucketOwnership::kBarred;
  known->status.longest_iterations_ns.push_back(broker.loop().longest_iteration_ns());
  for (const Loop* const loop : broker.options().network_loops)
    known->status.longest_iterations_ns.push_back(loop->longest_iteration_ns());
  for (const DiskBacklog::Disk& disk : broker.backlog().disks())
    known->status.stalled_ms[disk.path()] = disk.waiting_ms(known->status.now_ms);
  if (ClusterMember* const member = broker.cluster())
    known->status.member = member_status(*member, broker.options().node_id);
  for (const auto& [name, topic] : broker.topics().all()) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (known->status.member && !partition->log && !partition->trouble) continue;
      PartitionStatus status{.name = partition->name};
      if (partition->replica) status.replica = partition->replica->status();
      if (status.replica && std::ranges::count(status.replica->isr, broker.options().node_id) == 0)
        known->out_of_sync.insert(partition->name);
      if (partition->log) {
        known->logs.emplace(partition->name, partition->log);
      } else {
        status.trouble = partition->trouble ? partition->trouble->message : "the log is not open";
      }
      known->status.partitions.push_back(std::move(status));
    }
  }
  if (!broker.has_coordinators()) return known;
  known->offsets = broker.offsets();
  for (const auto& [name, group] : broker.groups().all()) {
    const GroupSummary summary = group->summary();
    known->status.groups.push_back({.name = name,
                                    .state = std::string(summary.state),
                                    .generation = summary.generation,
                                    .members = summary.members,
                                    .places = {}});
  }
  return known;
}

using TransactionsByProducer = std::map<ProducerId, const TransactionInfo*>;

std::optional<LsoHolder> find_holder(const Log& log, const TransactionsByProducer& known) {
  const Result<LogState> state = log.partial_state();
  if (!state.ok() || state->open_txns.empty()) return std::nullopt;
  const OpenTxnInfo& open = state->open_txns.front();
  LsoHolder holder{.producer_id = open.producer_id, .first_offset = open.first_offset};
  if (const auto txn = known.find(open.producer_id); txn != known.end()) {
    holder.transactional_id = txn->second->transactional_id;
    holder.since_ms = txn->second->start_ms;
    return holder;
  }
  for (const ProducerInfo& producer : state->producers) {
    if (producer.producer_id == open.producer_id) holder.since_ms = producer.last_timestamp;
  }
  return holder;
}

void look_at_logs(Known& known) {
  TransactionsByProducer transactions;
  for (const TransactionInfo& transaction : known.status.transactions)
    transactions.emplace(transaction.identity.id, &transaction);
  for (PartitionStatus& partition : known.status.partitions) {
    const auto log = known.logs.find(partition.name);
    if (log == known.logs.end()) continue;
    partition.offsets = log->second->offsets();
    if (const Status intact = log->second->integrity(); !intact.ok())
      partition.damage = to_string(intact.error());
    if (known.detail != StatusDetail::kMetrics &&
        partition.offsets.last_stable < partition.offsets.high_watermark)
      partition.holder = find_holder(*log->second, transactions);
  }
}

void look_at_offsets(Known& known) {
  std::vector<GroupStatus>& groups = known.status.groups;
  const Result<std::vector<std::string>> names = known.offsets->groups();
  if (!names.ok()) return;
  const std::ptrdiff_t sorted = std::ssize(groups);
  for (const std::string& name : *names) {
    const auto sorted_end = groups.begin() + sorted;
    auto group = std::ranges::lower_bound(groups.begin(), sorted_end, name, {}, &GroupStatus::name);
    if (group == sorted_end || group->name != name) {
      // The group has offsets, but never had members.
      group = groups.insert(groups.end(), {.name = name, .state = "Empty", .places = {}});
    }
    // The store of a single node reports the lags itself.
    if (known.detail == StatusDetail::kMetrics && !known.status.member) continue;
    const Result<std::vector<GroupOffset>> offsets = known.offsets->offsets(name);
    if (!offsets.ok()) continue;
    group->places.reserve(offsets->size());
    for (const GroupOffset& one : *offsets) {
      const auto log = known.logs.find(one.partition);
      LogOffsets ends{.log_start = kNoOffset, .high_watermark = kNoOffset};
      if (log != known.logs.end() && !known.out_of_sync.contains(one.partition))
        ends = log->second->offsets();
      group->places.push_back(
          {one.partition, one.offset, ends.log_start, ends.high_watermark, one.pending});
    }
  }
  std::ranges::inplace_merge(groups, groups.begin() + sorted, {}, &GroupStatus::name);
}

}  // namespace

void collect_status(Broker& broker, std::function<void(const BrokerStatus&)> consume,
                    StatusDetail detail) {
  const std::shared_ptr<Known> known = look_around(broker);
  known->detail = detail;
  const auto finish = [known, consume = std::move(consume)] {
    BrokerStatus& status = known->status;
    if (known->detail == StatusDetail::kAll) {
      for (const TransactionInfo& transaction : status.transactions)
        ++status.transactional_ids[transaction.state];
    }
    look_at_logs(*known);
    status.directories = known->store->data_dirs();
    if (known->offsets) look_at_offsets(*known);
    consume(status);
    status = BrokerStatus();  // frees it on this thread
  };
  Loop& loop = broker.loop();
  const auto on_worker = [&loop, known, finish] { loop.block_on(kReportPool, finish, [known] {}); };
  if (!broker.has_coordinators()) return on_worker();
  if (detail == StatusDetail::kAll) {
    using Listed = Result<std::vector<TransactionInfo>>;
    return broker.coordinator().list(on_loop<Listed>(loop, [known, on_worker](Listed all) {
      if (all.ok()) known->status.transactions = std::move(all).value();
      on_worker();
    }));
  }
  using Summary = Result<TransactionSummary>;
  broker.coordinator().summarize(on_loop<Summary>(loop, [known, on_worker](Summary summary) {
    if (summary.ok()) {
      known->status.transactions = std::move(summary->unfinished);
      known->status.transactional_ids = std::move(summary->ids);
    }
    on_worker();
  }));
}

}  // namespace oncelog::tools::broker
