// Connects the library's coordinators to a cluster member's metadata, replicas and peers.
#include "tools/broker/coordination/cluster_coordination.h"

#include <map>
#include <optional>
#include <utility>

#include "oncelog/coordinator_cluster.h"

#include "tools/broker/controller_client/producer_id_blocks.h"
#include "tools/broker/coordination/coordinated_partitions.h"
#include "tools/broker/coordination/deleted_topic_offsets.h"
#include "tools/broker/coordination/internal_topics.h"
#include "tools/broker/coordination/markers.h"
#include "tools/broker/coordination/routing.h"
#include "tools/broker/coordination/write_verifier.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/broker/node/node.h"
#include "tools/broker/replication/replica.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using Loaded = std::function<void(Result<CoordinatedPartitions::Activate>)>;

ChannelContext channel_context(Node& broker) {
  const ClusterOptions& cluster = cluster_options(broker);
  return {broker.loop(), *cluster.network,
          [&broker](std::int32_t node) { return peer_endpoint(broker, node); },
          cluster.request_timeout_ms};
}

class Coordinators final : public ClusterCoordination {
 public:
  Coordinators(Node& broker, ProducerIdBlocks& producer_ids, Forwarder& forwarder,
               std::shared_ptr<OffsetStore> offsets);

  Status open_transactions(const std::shared_ptr<Store>& store);

  FoundCoordinator find(KeyType type, const std::string& key) override;
  KafkaError check(KeyType type, const std::string& key) override;
  std::int32_t partition_count(KeyType type) override;
  KafkaError check_listing(KeyType type) const override {
    return (type == KeyType::kGroup ? group_partitions_ : transaction_partitions_).check_all();
  }
  void init_idempotent_producer(const InitProducer& request,
                                std::function<void(Result<ProducerIdentity>)> done) override;
  void begin_writes(Loop& loop, const std::string& transactional_id, int transaction_version,
                    std::vector<TransactionalWrite> writes,
                    std::function<void(Guards)> done) override {
    if (&loop != &broker_.loop()) done = on_loop(loop, std::move(done));
    run_on(broker_.loop(), loop,
           [=, this, writes = std::move(writes), done = std::move(done)]() mutable {
             verifier_.verify(transactional_id, transaction_version, std::move(writes),
                              std::move(done));
           });
  }
  TransactionCoordinator* transactions() const override { return transactions_.get(); }
  Groups* groups() const override { return groups_.get(); }
  std::shared_ptr<OffsetStore> offsets() const override { return offsets_; }
  Status close() override { return transactions_->close(); }

  void leadership_changed(const TopicPartition& name, LeaderEpoch epoch, bool is_leader) override;
  void metadata_changed(const MetadataDelta& delta) override;
  void stop() override;

 private:
  CoordinatedPartitions& partitions_of(KeyType type) {
    return type == KeyType::kGroup ? group_partitions_ : transaction_partitions_;
  }
  CoordinatedPartitions::Hooks group_hooks();
  CoordinatedPartitions::Hooks transaction_hooks();
  bool has_min_isr(KeyType type, std::int32_t partition) const;
  void load_groups(const LedPartition& led, const Loaded& done);
  void allocate_producer_id(const std::function<void(Result<ProducerIdBlock>)>& done);
  void refresh_later();

  Node& broker_;
  ProducerIdBlocks& producer_ids_;
  const std::shared_ptr<OffsetStore> offsets_;
  const std::unique_ptr<Groups> groups_;
  std::shared_ptr<TransactionCoordinator> transactions_;
  CoordinatedPartitions group_partitions_;
  CoordinatedPartitions transaction_partitions_;
  InternalTopicCreator creator_;
  DeletedTopicOffsets deleted_topics_;
  WriteVerifier verifier_;
  BrokerChannel<OutgoingMarker> markers_;
  std::map<TopicId, std::int32_t> partition_counts_;
  ScopedTimer refresh_timer_;
  bool is_stopped_ = false;
  Lifetime lifetime_;
};

GroupsOptions groups_options(const Node& broker) {
  const BrokerOptions& options = broker.options();
  return {options.group,
          std::int64_t{options.offset_retention_minutes} * 60'000,
          options.offset_expiry_interval_ms,
          cluster_options(broker).seed,
          0,
          std::bind_front(&Node::image, &broker)};
}

Coordinators::Coordinators(Node& broker, ProducerIdBlocks& producer_ids, Forwarder& forwarder,
                           std::shared_ptr<OffsetStore> offsets)
    : broker_(broker),
      producer_ids_(producer_ids),
      offsets_(std::move(offsets)),
      groups_(std::make_unique<Groups>(broker.loop(), offsets_, groups_options(broker))),
      group_partitions_(internal_topic(KeyType::kGroup), group_hooks()),
      transaction_partitions_(internal_topic(KeyType::kTransaction), transaction_hooks()),
      creator_(broker, forwarder),
      deleted_topics_(broker, offsets_, group_partitions_),
      verifier_(broker, *this, channel_context(broker)),
      markers_(channel_context(broker)),
      refresh_timer_(broker.loop()) {}

/// The coordinator calls its hooks on the store's thread.
Status Coordinators::open_transactions(const std::shared_ptr<Store>& store) {
  const auto deliver = guard(
      lifetime_, [this](const OutgoingMarker& item) { deliver_marker(broker_, markers_, item); });
  const auto allocate = guard(lifetime_, [this](const auto& done) { allocate_producer_id(done); });
  CoordinatorCluster cluster;
  cluster.write_marker = [&loop = broker_.loop(), deliver](const TopicPartition& partition,
                                                           const TransactionMarker& marker,
                                                           std::function<void(Status)> done) {
    loop.post(
        [deliver, item = OutgoingMarker{partition, marker, std::move(done)}] { deliver(item); });
  };
  cluster.allocate_producer_ids = [&loop = broker_.loop(),
                                   allocate](std::function<void(Result<ProducerIdBlock>)> done) {
    loop.post([allocate, done = std::move(done)] { allocate(done); });
  };
  cluster.timeout_ms = cluster_options(broker_).coordination.commit_timeout_ms;
  CoordinatorOptions options = broker_.options().coordinator;
  options.resume_after_timeout = true;
  options.cluster = std::move(cluster);
  ONCELOG_TRY_ASSIGN(transactions_, TransactionCoordinator::open(store, options));
  return {};
}

CoordinatedPartitions::Hooks Coordinators::group_hooks() {
  return {[this](const LedPartition& led, const Loaded& done) { load_groups(led, done); },
          [this](std::int32_t partition) {
            groups_->drop(partition);
            offsets_->unload(partition);
          },
          [this](std::int32_t partition) { return has_min_isr(KeyType::kGroup, partition); },
          [this](std::int32_t partition, bool is_under) {
            offsets_->set_under_min_isr(partition, is_under);
          }};
}

CoordinatedPartitions::Hooks Coordinators::transaction_hooks() {
  const auto load = [this](const LedPartition& led, const Loaded& done) {
    transactions_->load(led, on_loop<Status>(broker_.loop(), [done](const Status& status) {
                          if (!status.ok()) return done(status.error());
                          done(CoordinatedPartitions::Activate());
                        }));
  };
  return {load, [this](std::int32_t partition) { transactions_->unload(partition); },
          [this](std::int32_t partition) { return has_min_isr(KeyType::kTransaction, partition); },
          [this](std::int32_t partition, bool is_under) {
            transactions_->set_under_min_isr(partition, is_under);
          },
          [this](const LedPartition& led) { transactions_->load(led, nullptr); }};
}

bool Coordinators::has_min_isr(KeyType type, std::int32_t partition) const {
  const std::shared_ptr<Partition> found = broker_.topics().find(internal_topic(type), partition);
  return !found || !found->replica || found->replica->has_min_isr();
}

void Coordinators::load_groups(const LedPartition& led, const Loaded& done) {
  const auto read = [this, led, done](const Result<StoredGroups>& stored) {
    if (!stored.ok()) return done(stored.error());
    done(CoordinatedPartitions::Activate(
        [this, led, groups = *stored] { groups_->adopt(led, groups); }));
  };
  const auto loaded = [this, partition = led.partition, done, read](const Status& status) {
    if (!status.ok()) return done(status.error());
    ask(
        broker_.loop(),
        [offsets = offsets_, partition] { return read_groups(*offsets, partition); }, read);
  };
  offsets_->load(led, on_loop<Status>(broker_.loop(), guard(lifetime_, loaded)));
}

std::int32_t Coordinators::partition_count(KeyType type) {
  const auto topic = broker_.image().topics.find(internal_topic(type));
  if (topic == broker_.image().topics.end()) return 0;
  std::int32_t& count = partition_counts_[topic->second.id];
  if (count == 0) count = static_cast<std::int32_t>(topic->second.partitions.size());
  return count;
}

FoundCoordinator Coordinators::find(KeyType type, const std::string& key) {
  const Result<KeyPlace> place = place_of(broker_.image(), *this, type, key);
  if (!place.ok() && place.error().code == ErrorCode::kNotFound)
    return {KafkaError::kCoordinatorNotAvailable, -1, creator_.create(type)};
  if (!place.ok()) return {error_of(place.error()), -1, place.error().message};
  if (place->leader >= 0) return {KafkaError::kNone, place->leader};
  return {KafkaError::kCoordinatorNotAvailable, -1,
          text("{}-{} has no leader", internal_topic(type), place->partition)};
}

KafkaError Coordinators::check(KeyType type, const std::string& key) {
  const Result<KeyPlace> place = place_of(broker_.image(), *this, type, key);
  if (place.ok()) return partitions_of(type).check(place->partition);
  if (place.error().code == ErrorCode::kNotFound) return KafkaError::kNotCoordinator;
  return type == KeyType::kGroup ? KafkaError::kInvalidGroupId : KafkaError::kInvalidRequest;
}

void Coordinators::init_idempotent_producer(const InitProducer&,
                                            std::function<void(Result<ProducerIdentity>)> done) {
  producer_ids_.take([done = std::move(done)](const Result<ProducerId>& id) {
    if (!id.ok()) return done(id.error());
    done(ProducerIdentity{*id, 0});
  });
}

void Coordinators::allocate_producer_id(const std::function<void(Result<ProducerIdBlock>)>& done) {
  producer_ids_.take([done](const Result<ProducerId>& id) {
    if (!id.ok()) return done(id.error());
    done(ProducerIdBlock{*id, 1});
  });
}

void Coordinators::leadership_changed(const TopicPartition& name, LeaderEpoch epoch,
                                      bool is_leader) {
  if ((name.topic != kOffsetsTopic && name.topic != kTransactionsTopic) || is_stopped_) return;
  const KeyType type = name.topic == kOffsetsTopic ? KeyType::kGroup : KeyType::kTransaction;
  CoordinatedPartitions& partitions = partitions_of(type);
  if (!is_leader) return partitions.resign(name.partition);
  if (name.partition >= partition_count(type)) return;
  partitions.lead({name.partition, partition_count(type), epoch});
  refresh_later();
}

void Coordinators::metadata_changed(const MetadataDelta& delta) {
  if (is_stopped_) return;
  for (const KeyType type : {KeyType::kGroup, KeyType::kTransaction})
    partition_count(type);  // every broker must keep the first count, whether or not it is asked
  if (delta.brokers_changed) {
    groups_->topic_hashes().invalidate_all();  // they cover the racks
    markers_.brokers_changed();
    verifier_.channel().brokers_changed();
  }
  for (const DeletedTopic& topic : delta.deleted_topics) {
    deleted_topics_.add(topic.name);
    groups_->topic_hashes().invalidate(topic.name);
  }
  for (const auto& [topic, partitions] : delta.changed_partitions)
    groups_->topic_hashes().invalidate(topic);
  if (delta.changed_partitions.contains(internal_topic(KeyType::kTransaction)))
    transaction_partitions_.refresh();
  refresh_later();
}

void Coordinators::refresh_later() {
  if (refresh_timer_.is_pending()) return;
  refresh_timer_.start(cluster_options(broker_).coordination.retry_interval_ms, [this] {
    group_partitions_.refresh();
    transaction_partitions_.refresh();
    deleted_topics_.retry();
    refresh_later();
  });
}

void Coordinators::stop() {
  is_stopped_ = true;
  refresh_timer_.cancel();
  group_partitions_.resign_all();
  transaction_partitions_.resign_all();
  markers_.stop();
  verifier_.channel().stop();
}

}  // namespace

Result<std::unique_ptr<ClusterCoordination>> open_cluster_coordination(
    Node& broker, const std::shared_ptr<Store>& store, ProducerIdBlocks& producer_ids,
    Forwarder& forwarder) {
  OffsetStoreOptions options;
  options.partitions = broker.options().offsets_partitions;
  options.metadata_bytes_max = broker.options().offset_metadata_bytes_max;
  options.retention_ms = groups_options(broker).retention_ms;
  options.replication = OffsetReplication{cluster_options(broker).coordination.commit_timeout_ms};
  ONCELOG_TRY_ASSIGN(std::shared_ptr<OffsetStore> offsets, OffsetStore::open(store, options));
  auto coordinators =
      std::make_unique<Coordinators>(broker, producer_ids, forwarder, std::move(offsets));
  ONCELOG_TRY(coordinators->open_transactions(store));
  return std::unique_ptr<ClusterCoordination>(std::move(coordinators));
}

}  // namespace oncelog::tools::broker
