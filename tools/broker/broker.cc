// Opening the parts in their order, and closing them in the other.
#include "tools/broker/broker.h"

#include <string_view>
#include <utility>

#include "tools/broker/event_log.h"
#include "tools/broker/groups/groups.h"

namespace oncelog::tools::broker {
namespace {

// How often a broker looks after its logs (Kafka's defaults).
constexpr std::int64_t kRetentionMs = 300'000;
constexpr std::int64_t kProducerExpiryMs = 600'000;
constexpr std::int64_t kCompactionMs = 15'000;

StoreOptions store_options(const BrokerOptions& options) {
  StoreOptions store;
  store.data_dirs = {options.data_dir};
  store.io = options.io;
  store.driver = options.driver;
  store.node_id = options.node_id;
  store.retention_interval_ms = kRetentionMs;
  store.producer_expiry_interval_ms = kProducerExpiryMs;
  store.compaction_interval_ms = kCompactionMs;
  store.listener = [](const StoreEvent& event) {
    const bool routine =
        event.kind == StoreEvent::Kind::kRecovered || event.kind == StoreEvent::Kind::kRolled;
    if (!routine) log_line(to_string(event));
  };
  return store;
}

Topics::Options topic_options(const BrokerOptions& options) {
  Topics::Options topics;
  topics.io = options.io;
  topics.data_dir = options.data_dir;
  topics.log = options.log;
  topics.partitions_max = options.partitions_max;
  topics.logs_max = options.logs_max;
  topics.log.txn_verification = true;  // the coordinator asks for it anyway
  const TopicConfig config{{"cleanup.policy", "compact"}, {"segment.bytes", "104857600"}};
  for (const std::string_view name : {kOffsetsTopic, kTransactionsTopic})
    topics.needed.emplace(name, TopicEntry{options.internal_partitions, config});
  return topics;
}

}  // namespace

Broker::Broker(Loop& loop, BrokerOptions options) : loop_(loop), options_(std::move(options)) {}

Broker::~Broker() = default;

Result<std::unique_ptr<Broker>> Broker::open(Loop& loop, BrokerOptions options) {
  if (!options.io) {
    ONCELOG_TRY_ASSIGN(options.io, make_system_io());
  }
  auto broker = std::make_unique<Broker>(loop, std::move(options));
  ONCELOG_TRY(broker->start());
  return broker;
}

Status Broker::start() {
  ONCELOG_TRY_ASSIGN(store_, Store::open(store_options(options_)));
  cluster_id_ = read_meta_property(options_.io->files(), options_.data_dir, "cluster.id");
  ONCELOG_TRY_ASSIGN(topics_, Topics::open(loop_, store_, topic_options(options_)));

  OffsetStoreOptions offsets;
  offsets.partitions = partitions_of(kOffsetsTopic);
  ONCELOG_TRY_ASSIGN(offsets_, OffsetStore::open(store_, offsets));
  ONCELOG_TRY_ASSIGN(groups_, Groups::open(loop_, offsets_, {}));
  CoordinatorOptions coordinator;
  coordinator.partitions = partitions_of(kTransactionsTopic);
  coordinator.offsets_partitions = offsets.partitions;
  coordinator.resume_after_timeout = true;
  ONCELOG_TRY_ASSIGN(coordinator_, TransactionCoordinator::open(store_, coordinator));
  return {};
}

std::int32_t Broker::partitions_of(std::string_view topic) const {
  return static_cast<std::int32_t>(topics_->find(std::string(topic))->partitions.size());
}

Status Broker::close() {
  const Status decided = coordinator_->close();
  const Status closed = store_->close();
  return decided.ok() ? closed : decided;
}

}  // namespace oncelog::tools::broker
