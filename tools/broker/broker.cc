// Opening the parts in their order, and closing them in the other.
#include "tools/broker/broker.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/broker/event_log.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/stray_partitions.h"

namespace oncelog::tools::broker {
namespace {

StoreOptions store_options(const BrokerOptions& options) {
  StoreOptions store;
  store.data_dirs = {options.data_dir};
  store.io = options.io;
  store.driver = options.driver;
  store.node_id = options.node_id;
  store.retention_interval_ms = options.retention_interval_ms;
  store.producer_expiry_interval_ms = options.producer_expiry_interval_ms;
  store.compaction_interval_ms =
      options.compaction ? std::max<std::int64_t>(options.compaction_interval_ms, 1) : 0;
  // Active segments may take half of the descriptors, and connections a third.
  store.open_files_max =
      std::clamp<std::size_t>(options.io->files().descriptor_limit() / 16, 8, store.open_files_max);
  if (options.is_trial) store.reserve_bytes = 0;
  store.listener = [](const StoreEvent& event) {
    const bool routine =
        event.kind == StoreEvent::Kind::kRecovered || event.kind == StoreEvent::Kind::kRolled;
    if (!routine) log_line(to_string(event));
  };
  return store;
}

TopicOptions topic_options(const BrokerOptions& options) {
  TopicOptions topics;
  topics.io = options.io;
  topics.data_dir = options.data_dir;
  topics.metadata_dir = options.metadata_dir;
  topics.defaults = options.topic_defaults;
  topics.log = options.log;
  topics.partitions_max = options.partitions_max;
  topics.logs_max = options.logs_max;
  topics.opens_only_internal = options.is_trial;
  topics.log.txn_verification = true;  // the coordinator asks for it anyway
  const TopicConfig config{{"cleanup.policy", "compact"}, {"segment.bytes", "104857600"}};
  topics.internal.emplace(kOffsetsTopic, TopicEntry{options.offsets_partitions, config});
  topics.internal.emplace(kTransactionsTopic, TopicEntry{options.transaction_partitions, config});
  return topics;
}

}  // namespace

Broker::Broker(Loop& loop, BrokerOptions options)
    : loop_(loop),
      options_(std::move(options)),
      held_files_(options_.io->files().descriptor_limit() / 16) {}

Broker::~Broker() = default;

Result<std::unique_ptr<Broker>> Broker::open(Loop& loop, BrokerOptions options) {
  if (!options.io) {
    SystemIoOptions system;
    system.inherit_ownership = true;
    ONCELOG_TRY_ASSIGN(options.io, make_system_io(system));
  }
  if (options.offsets_partitions == 0) options.offsets_partitions = options.internal_partitions;
  if (options.transaction_partitions == 0)
    options.transaction_partitions = options.internal_partitions;
  auto broker = std::make_unique<Broker>(loop, std::move(options));
  const Status started = broker->start();
  if (started.ok()) return broker;
  // A refused directory gets its clean-shutdown marker back.
  if (broker->store_) static_cast<void>(broker->store_->close());
  return started.error();
}

Status Broker::start() {
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> strays,
                     set_strays_aside(topic_options(options_)));
  ONCELOG_TRY_ASSIGN(store_, Store::open(store_options(options_)));
  cluster_id_ = read_meta_property(options_.io->files(), options_.data_dir, "cluster.id");
  topics_ = std::make_unique<Topics>(loop_, store_, topic_options(options_));
  ONCELOG_TRY(topics_->load());
  // The store may remember a stray's name, which would prevent extending the topic. It finds no
  // directory to delete. A partition of the topic stays known, because it may be on another disk.
  for (const TopicPartition& name : strays) {
    if (topics_->find(name.topic, name.partition) != nullptr) continue;
    Status forgotten = store_->delete_log(name);
    if (!forgotten.ok() && forgotten.error().code != ErrorCode::kNotFound) return forgotten;
  }

  OffsetStoreOptions offsets;
  offsets.partitions = partitions_of(kOffsetsTopic);
  offsets.metadata_bytes_max = options_.offset_metadata_bytes_max;
  offsets.retention_ms = std::int64_t{options_.offset_retention_minutes} * 60'000;
  ONCELOG_TRY_ASSIGN(offsets_, OffsetStore::open(store_, offsets));
  topics_->attach(offsets_);
  const GroupsOptions groups{options_.group, offsets.retention_ms,
                             options_.offset_expiry_interval_ms};
  ONCELOG_TRY_ASSIGN(groups_, Groups::open(loop_, offsets_, groups));
  CoordinatorOptions coordinator = options_.coordinator;
  coordinator.partitions = partitions_of(kTransactionsTopic);
  coordinator.offsets_partitions = offsets.partitions;
  coordinator.resume_after_timeout = true;
  for (const auto& [name, topic] : topics_->all()) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (!partition->log) coordinator.absent_partitions.push_back(partition->name);
    }
  }
  ONCELOG_TRY_ASSIGN(coordinator_, TransactionCoordinator::open(store_, coordinator));
  return {};
}

std::int32_t Broker::partitions_of(std::string_view topic) const {
  return static_cast<std::int32_t>(topics_->all().at(std::string(topic)).partitions.size());
}

Status Broker::close() {
  const Status decided = coordinator_->close();
  const Status closed = store_->close();
  return decided.ok() ? closed : decided;
}

}  // namespace oncelog::tools::broker
