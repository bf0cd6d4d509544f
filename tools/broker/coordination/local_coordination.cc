// Opens a single node's coordinators, and verifies writes inside the store.
#include "tools/broker/coordination/local_coordination.h"

#include <algorithm>
#include <random>
#include <string_view>
#include <utility>

#include "tools/broker/coordination/guard_collector.h"
#include "tools/broker/coordination/routing.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/node/node.h"
#include "tools/broker/topics/topic_changes.h"

namespace oncelog::tools::broker {
namespace {

/// For an idempotent producer while the coordinator's disk is offline. The coordinator's ids are
/// below 2^52, and JSON readers represent those below 2^53 exactly.
ProducerIdentity random_producer() {
  constexpr ProducerId kFirst = ProducerId{1} << 52;
  std::random_device source;
  return {std::uniform_int_distribution<ProducerId>(kFirst, 2 * kFirst - 1)(source), 0};
}

bool is_online(const Topic* topic) {
  return topic != nullptr && std::ranges::all_of(topic->partitions, [](const auto& partition) {
           return partition->log != nullptr;
         });
}

/// The settings with which an internal topic was opened, so that its coordinator keeps them.
TopicConfig log_config_of(const Topic& topic) {
  for (const auto& partition : topic.partitions) {
    if (!partition->log) continue;
    LogOptions options = partition->log->options();
    options.user_data.clear();  // each partition keeps its own
    return stored_config(options);
  }
  return {};
}

class LocalCoordination final : public Coordination {
 public:
  explicit LocalCoordination(Node& broker) : broker_(broker) {}

  Status open(const std::shared_ptr<Store>& store, TopicChanges& changes);

  FoundCoordinator find(KeyType, const std::string&) override {
    if (transactions_) return {KafkaError::kNone, broker_.options().node_id};
    return {KafkaError::kCoordinatorNotAvailable, -1,
            "an internal topic is in an offline data directory"};
  }
  KafkaError check(KeyType type, const std::string&) override { return check_listing(type); }
  std::int32_t partition_count(KeyType type) override {
    const Topic* const topic = broker_.topics().find(internal_topic(type));
    return topic == nullptr ? 0 : static_cast<std::int32_t>(topic->partitions.size());
  }
  KafkaError check_listing(KeyType) const override {
    return transactions_ ? KafkaError::kNone : KafkaError::kCoordinatorNotAvailable;
  }
  void init_idempotent_producer(const InitProducer& request,
                                std::function<void(Result<ProducerIdentity>)> done) override;
  void begin_writes(Loop& loop, const std::string& transactional_id, int transaction_version,
                    std::vector<TransactionalWrite> writes,
                    std::function<void(Guards)> done) override;
  TransactionCoordinator* transactions() const override { return transactions_.get(); }
  Groups* groups() const override { return groups_.get(); }
  std::shared_ptr<OffsetStore> offsets() const override { return offsets_; }
  Status close() override { return transactions_ ? transactions_->close() : Status(); }

 private:
  Node& broker_;
  std::shared_ptr<OffsetStore> offsets_;
  std::unique_ptr<Groups> groups_;
  std::shared_ptr<TransactionCoordinator> transactions_;
};

Status LocalCoordination::open(const std::shared_ptr<Store>& store, TopicChanges& changes) {
  const BrokerOptions& options = broker_.options();
  const Topics& topics = broker_.topics();
  const Topic& offsets_topic = topics.all().at(std::string(kOffsetsTopic));
  const Topic& transactions_topic = topics.all().at(std::string(kTransactionsTopic));

  OffsetStoreOptions offsets;
  offsets.partitions = static_cast<std::int32_t>(offsets_topic.partitions.size());
  offsets.log_config = log_config_of(offsets_topic);
  offsets.metadata_bytes_max = options.offset_metadata_bytes_max;
  offsets.retention_ms = std::int64_t{options.offset_retention_minutes} * 60'000;
  CoordinatorOptions coordinator = options.coordinator;
  coordinator.partitions = static_cast<std::int32_t>(transactions_topic.partitions.size());
  coordinator.log_config = log_config_of(transactions_topic);
  coordinator.offsets_partitions = offsets.partitions;
  coordinator.resume_after_timeout = true;

  ONCELOG_TRY_ASSIGN(offsets_, OffsetStore::open(store, offsets));
  changes.attach(offsets_);
  const GroupsOptions groups{
      options.group, offsets.retention_ms, options.offset_expiry_interval_ms,
      std::nullopt,  offsets.partitions,   std::bind_front(&Node::image, &broker_)};
  ONCELOG_TRY_ASSIGN(groups_, Groups::open(broker_.loop(), offsets_, groups));
  changes.image().watch(
      [this](const std::string& topic) { groups_->topic_hashes().invalidate(topic); });
  for (const auto& [name, topic] : topics.all()) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (!partition->log) coordinator.absent_partitions.push_back(partition->name);
    }
  }
  ONCELOG_TRY_ASSIGN(transactions_, TransactionCoordinator::open(store, coordinator));
  return {};
}

void LocalCoordination::init_idempotent_producer(
    const InitProducer& request, std::function<void(Result<ProducerIdentity>)> done) {
  if (!transactions_) return done(random_producer());
  const auto allocated = [done = std::move(done),
                          is_degraded = !broker_.offline_directories().empty()](
                             const Result<ProducerIdentity>& producer) {
    done(!producer.ok() && is_degraded ? random_producer() : producer);
  };
  transactions_->init_producer(request,
                               on_loop<Result<ProducerIdentity>>(broker_.loop(), allocated));
}

void LocalCoordination::begin_writes(Loop& loop, const std::string& transactional_id,
                                     int transaction_version,
                                     std::vector<TransactionalWrite> writes,
                                     std::function<void(Guards)> done) {
  const auto guards = std::make_shared<GuardCollector>(loop, writes.size(), std::move(done));
  TransactionalProducer producer{transactional_id, {}, transaction_version};
  for (std::size_t i = 0; i < writes.size(); ++i) {
    producer.identity = writes[i].producer;
    if (transactions_) {
      transactions_->begin_write(producer, writes[i].partition, writes[i].first_sequence,
                                 guards->slot(i));
    } else {
      guards->slot(i)(make_error(ErrorCode::kCoordinatorNotAvailable,
                                 "the transaction coordinator is offline"));
    }
  }
  guards->release();
}

}  // namespace

Result<std::unique_ptr<Coordination>> open_local_coordination(Node& broker,
                                                              const std::shared_ptr<Store>& store,
                                                              TopicChanges& changes) {
  auto coordination = std::make_unique<LocalCoordination>(broker);
  const Topics& topics = broker.topics();
  const bool are_online = is_online(topics.find(std::string(kOffsetsTopic))) &&
                          is_online(topics.find(std::string(kTransactionsTopic)));
  if (broker.offline_directories().empty() || are_online) {
    ONCELOG_TRY(coordination->open(store, changes));
  } else {
    log_event(Level::kError, "coordinators_offline", "broker",
              "an internal topic is in an offline data directory; consumer groups and transactions "
              "are unavailable until the broker starts with that directory");
    changes.attach(nullptr);
  }
  return std::unique_ptr<Coordination>(std::move(coordination));
}

}  // namespace oncelog::tools::broker
