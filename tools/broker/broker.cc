// Opening the parts in their order, and closing them in the other.
#include "tools/broker/broker.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/bucket_ownership.h"

#include "storage/base/assert.h"
#include "tools/broker/cluster/member.h"
#include "tools/broker/cluster/member_directories.h"
#include "tools/broker/coordination/local_coordination.h"
#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/progress_watch.h"
#include "tools/broker/security/security_changes.h"
#include "tools/broker/settings/dynamic_trust.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/stray_partitions.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/metadata/member_marker.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/text.h"
#include "txn/internal/startup.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kClusterInternalPartitions = 50;

void choose_defaults(BrokerOptions& options) {
  // The memory of requests is limited as they are read, which makes clients wait. A log's limit
  // would refuse their batches instead.
  options.log.queue_bytes_max = kUnlimited;
  const std::int32_t internal =
      options.cluster ? kClusterInternalPartitions : options.internal_partitions;
  if (options.offsets_partitions == 0) options.offsets_partitions = internal;
  if (options.transaction_partitions == 0) options.transaction_partitions = internal;
  // After a crash, the other replicas serve a member's partitions.
  if (options.cluster && !options.commit) options.commit = CommitStrategy::kSharedJournal;
  if (options.metadata_dir.empty())
    options.metadata_dir = find_metadata_dir(options.io->files(), options.data_dirs);
  // Kafka cannot replay a journal, so its segments must have every acknowledged record.
  if (!options.commit) {
    options.commit =
        options.metadata_dir.empty() ? CommitStrategy::kSharedJournal : CommitStrategy::kPerLog;
  }
}

StoreOptions store_options(const BrokerOptions& options,
                           std::function<void(StoreEvent::Kind)> on_failure) {
  StoreOptions store;
  store.data_dirs = options.data_dirs;
  store.commit = options.commit.value_or(CommitStrategy::kPerLog);
  store.shards_per_directory = static_cast<std::size_t>(options.shards);
  store.journal_bytes_max = options.journal_bytes_max;
  store.journal_memory_bytes = options.journal_memory_bytes;
  store.io = options.io;
  store.driver = options.driver;
  store.node_id = options.node_id;
  if (options.cluster) {
    store.verify_identity = true;
    store.sets_aside_corrupt_journal = true;
    store.cluster_id = options.cluster->cluster_id;
  }
  store.reserve_bytes = options.reserve_bytes;
  store.close_maintenance_ms = 0;
  store.recovery_threads = static_cast<std::uint32_t>(
      std::min<std::int64_t>(options.recovery_threads * std::ssize(options.data_dirs), 64));
  store.queue_memory_bytes = kUnlimited;  // the memory of requests is limited as they are read
  store.retention_interval_ms = options.retention_interval_ms;
  store.producer_expiry_interval_ms = options.producer_expiry_interval_ms;
  store.compaction_interval_ms =
      options.compaction ? std::max<std::int64_t>(options.compaction_interval_ms, 1) : 0;
  // Active segments may take half of the descriptors, and connections a third.
  store.open_files_max =
      std::clamp<std::size_t>(options.io->files().descriptor_limit() / 16, 8, store.open_files_max);
  store.remote = options.remote;
  if (options.is_trial) {
    store.remote = {};
    store.reserve_bytes = 0;
    store.commit = CommitStrategy::kPerLog;
    store.shards_per_directory = 1;
  }
  store.listener = [failed = std::move(on_failure)](const StoreEvent& event) {
    const bool changes_space =
        event.log.topic.empty() && (event.kind == StoreEvent::Kind::kDiskFull ||
                                    event.kind == StoreEvent::Kind::kSpaceReturned);
    if (changes_space || event.kind == StoreEvent::Kind::kDirectoryFailed ||
        event.kind == StoreEvent::Kind::kFailed)
      failed(event.kind);
    const bool routine =
        event.kind == StoreEvent::Kind::kRecovered || event.kind == StoreEvent::Kind::kRolled;
    if (!routine) log_line(to_string(event));
  };
  return store;
}

/// The store ignores Kafka's metadata log. Only a single node reads one, for its topics.
bool has_unread_metadata(const std::string& data_dir, const BrokerOptions& options) {
  if (!options.io->files().stat(text("{}/{}-0", data_dir, kMetadataTopic)).ok()) return false;
  const auto normal = [](const std::string& directory) {
    std::error_code error;
    return std::filesystem::absolute(directory + '/', error).lexically_normal();
  };
  return options.cluster || options.metadata_dir.empty() ||
         normal(data_dir) != normal(options.metadata_dir);
}

void log_store_startup(const Store& store, const BrokerOptions& options,
                       const std::vector<std::string>& had_journal,
                       const DataDirectories& directories) {
  for (const std::string& data_dir : had_journal) {
    if (std::ranges::count(directories.offline, data_dir) > 0) continue;
    log_event(Level::kInfo, "journal_replayed", "broker",
              text("replayed the journal that an unclean shutdown left in {}", data_dir));
  }
  for (const std::string& note : store.notes())
    log_event(Level::kWarn, "startup_note", "broker", note);
  for (const std::string& data_dir : directories.online) {
    if (!has_unread_metadata(data_dir, options)) continue;
    log_event(Level::kWarn, "startup_note", "broker",
              text("{}/{}-0: not a partition directory; ignored", data_dir, kMetadataTopic));
  }
}

TopicOptions topic_options(const BrokerOptions& options) {
  TopicOptions topics;
  topics.io = options.io;
  topics.data_dirs = options.data_dirs;
  topics.metadata_dir = options.metadata_dir;
  topics.defaults = options.topic_defaults;
  topics.log = options.log;
  topics.partitions_max = options.partitions_max;
  topics.logs_max = options.logs_max;
  topics.is_trial = options.is_trial;
  topics.has_bucket = options.remote.store != nullptr;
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

const ClusterMetadata& Broker::image() const {
  return cluster_ ? cluster_->image() : local_image_.get();
}

bool Broker::has_lost_controller() const {
  return cluster_ && options_.cluster &&
         cluster_->controller_contact_age_ms() > options_.cluster->session_timeout_ms;
}

TopicChanges& Broker::topic_changes() {
  ONCELOG_ASSERT(topic_changes_ != nullptr);
  return *topic_changes_;
}

SecurityChanges& Broker::security_changes() {
  ONCELOG_ASSERT(security_changes_ != nullptr);
  return *security_changes_;
}

Result<std::unique_ptr<Broker>> Broker::open(Loop& loop, BrokerOptions options) {
  if (options.data_dirs.empty() || options.shards < 1)
    return make_error(ErrorCode::kInvalidArgument, "a broker needs a data directory and a shard");
  if (!options.io) {
    SystemIoOptions system;
    system.inherit_ownership = true;
    ONCELOG_TRY_ASSIGN(options.io, make_system_io(system));
  }
  choose_defaults(options);
  auto broker = std::make_unique<Broker>(loop, std::move(options));
  const std::optional<ClusterOptions>& cluster = broker->options_.cluster;
  const Status started = cluster ? broker->start_member(*cluster) : broker->start_single_node();
  if (started.ok()) {
    broker->start_background_work();
    return broker;
  }
  // A refused directory gets its clean-shutdown marker back.
  if (broker->store_) static_cast<void>(broker->store_->close());
  return started.error();
}

void Broker::start_background_work() {
  if (options_.scrub_bytes_per_second > 0)
    scrub_ = std::make_unique<PeriodicScrub>(loop_, options_, topics_);
  if (options_.remote.store && !options_.is_trial) {
    remote_deletions_ =
        std::make_unique<RemoteDeletions>(loop_, store_, options_.io, options_.remote.interval_ms);
    std::string writer = text("node {}", options_.node_id);
    const auto& listeners = options_.cluster ? options_.cluster->listeners : options_.listeners;
    if (!listeners.empty()) {
      const auto& address = listeners.front().advertised;
      writer += text(" at {}:{}", address.host, address.port);
    }
    // A replacement that waits for its predecessor to leave the cluster is not a clone.
    const auto has_joined = [this] { return !cluster_ || cluster_->has_replicas(); };
    bucket_heartbeat_ = std::make_unique<BucketHeartbeat>(
        loop_, store_, RemoteHeartbeat{writer, options_.remote.interval_ms}, has_joined);
  }
}

Status Broker::open_store() {
  const auto notify = guard(lifetime_, [this](StoreEvent::Kind kind) { on_failure(kind); });
  const auto failed = [&loop = loop_, alive = lifetime_.token(), notify](StoreEvent::Kind kind) {
    // A worker can keep the store open after the broker and its loop are destroyed.
    if (!alive.expired()) loop.post([notify, kind] { notify(kind); });
  };
  const std::vector<std::string> crashed = find_journals(options_.io->files(), options_.data_dirs);
  StartupOptions startup{.on_progress = note_progress};
  if (options_.replays_partly)
    startup.replayed_topics = {std::string(kOffsetsTopic), std::string(kTransactionsTopic)};
  ONCELOG_TRY_ASSIGN(store_, start_store(store_options(options_, failed), startup));
  const DataDirectories directories = data_directories_of(*store_);
  offline_directories_ = directories.offline;
  log_store_startup(*store_, options_, crashed, directories);
  for (const std::string& data_dir : directories.online) {
    if (cluster_id_.empty())
      cluster_id_ = read_meta_property(options_.io->files(), data_dir, "cluster.id");
  }
  return {};
}

Status Broker::start_member(const ClusterOptions& cluster) {
  if (!cluster.network || cluster.listeners.empty() || cluster.controllers.empty()) {
    return make_error(ErrorCode::kInvalidArgument,
                      "a member of a cluster needs a network, a listener and a controller");
  }
  ONCELOG_TRY(
      check_member_directories(options_.io->files(), options_.data_dirs, cluster.cluster_id));
  ONCELOG_TRY(open_store());
  require_bucket_ownership(*store_, text("{} {}", cluster.cluster_id, options_.node_id));
  if (options_.is_trial) return {};
  for (const std::string& data_dir : data_directories_of(*store_).online) {
    // A full or failing disk must not keep the broker from serving its other directories.
    if (const Status marked = mark_member_directory(options_.io->files(), data_dir); !marked.ok()) {
      log_event(
          Level::kWarn, "startup_note", "broker",
          text("offline commands will not refuse this directory: {}", to_string(marked.error())));
    }
  }
  cluster_ = std::make_unique<ClusterMember>(*this, *store_, security_, cluster);
  ONCELOG_TRY_ASSIGN(coordination_, cluster_->open_coordination());
  return {};
}

Status Broker::start_single_node() {
  for (const std::string& data_dir : options_.data_dirs) {
    ONCELOG_TRY(refuse_member_directory(
        options_.io->files(), data_dir,
        "start it with process.roles=broker in --config. Only if the broker has left its cluster "
        "for good, delete that file to serve the directory as a single node"));
  }
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> strays,
                     set_strays_aside(topic_options(options_)));
  ONCELOG_TRY(open_store());
  require_bucket_ownership(*store_);
  topic_changes_ =
      std::make_unique<TopicChanges>(loop_, topics_, local_image_, store_, topic_options(options_));
  ONCELOG_TRY(topic_changes_->load());
  security_changes_ = std::make_shared<SecurityChanges>(loop_, security_, options_.io, store_);
  const auto check_trust = [this](const ClusterMetadata& kafka) {
    return check_stored_trust(options_.security, kafka, store_->identity().node_id);
  };
  ONCELOG_TRY(security_changes_->load(options_, check_trust));
  // The strays' directories were renamed above, but the store may still list their names, which
  // would prevent adding partitions. So `delete_log` only removes the name here. A partition that
  // belongs to a current topic stays listed, because it may be on another disk.
  for (const TopicPartition& name : strays) {
    if (topics_.find(name.topic, name.partition) != nullptr) continue;
    Status forgotten = store_->delete_log(name);
    if (!forgotten.ok() && forgotten.error().code != ErrorCode::kNotFound) return forgotten;
  }
  ONCELOG_TRY_ASSIGN(coordination_, open_local_coordination(*this, store_, *topic_changes_));
  return {};
}

void Broker::on_failure(StoreEvent::Kind kind) {
  if (kind == StoreEvent::Kind::kDirectoryFailed) return check_directories();
  if (cluster_) cluster_->check_storage();
}

/// Asks on a worker, because the store also reads the free space of the failed disk.
void Broker::check_directories() {
  ask(
      loop_, [store = store_] { return data_directories_of(*store).offline; },
      guard(lifetime_, [this](const std::vector<std::string>& offline) {
        for (const std::string& data_dir : offline) {
          if (std::ranges::count(offline_directories_, data_dir) == 0)
            offline_directories_.push_back(data_dir);
          if (cluster_) {
            cluster_->directory_failed(data_dir);
          } else {
            topics_.take_offline(data_dir);
            local_image_.update_all(topics_);
          }
        }
      }));
}

Status Broker::close() {
  scrub_ = nullptr;
  remote_deletions_ = nullptr;
  bucket_heartbeat_ = nullptr;
  const Status decided = coordination_ ? coordination_->close() : Status();
  const Status closed = store_->close(cluster_ ? cluster_->epoch_for_marker() : -1);
  return decided.ok() ? closed : decided;
}

}  // namespace oncelog::tools::broker
