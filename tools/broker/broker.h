// The broker: one node on one or more data directories, made of the library's public parts.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/offset_store.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/groups/group.h"
#include "tools/broker/net/loop.h"
#include "tools/broker/options/cluster_options.h"
#include "tools/broker/options/listener.h"
#include "tools/broker/options/security_options.h"
#include "tools/broker/options/topic_options.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/held_files.h"
#include "tools/broker/requests/rejection_log.h"
#include "tools/broker/sasl/authentication_log.h"
#include "tools/broker/security/denial_log.h"
#include "tools/broker/security/security_state.h"
#include "tools/broker/topics/topics.h"

namespace oncelog::tools::broker {

class ClusterMember;
class SecurityChanges;
class TopicChanges;

/// Values by Kafka's broker-level names, such as "log.retention.hours".
using BrokerSettings = std::map<std::string, std::string>;

/// broker_settings.cc has Kafka's names for these.
struct BrokerOptions {
  std::vector<std::string> data_dirs;
  std::string host = "127.0.0.1";  ///< clients are told to connect to this address,
  std::int32_t port = 9092;        ///< and this port
  std::int32_t node_id = 0;
  bool auto_create = true;                 ///< a topic that is asked for comes into being
  std::int32_t partitions = 1;             ///< of topics that do not say how many
  std::int32_t partitions_max = 10'000;    ///< of one topic
  std::int32_t logs_max = kUnlimitedLogs;  ///< partitions of all topics
  std::int32_t internal_partitions = 4;    ///< of __consumer_offsets and __transaction_state
  std::int32_t fetch_bytes_max =
      55 << 20;                      ///< fetch.max.bytes: of one answer, but for its first batch
  LogOptions log = {};               ///< defaults of topics
  std::shared_ptr<Io> io = nullptr;  ///< null: the machine's
  Driver driver = Driver::kOwnThread;
  TopicConfig topic_defaults = {};  ///< set by the operator; applied on top of `log`
  std::string metadata_dir = {};    ///< of Kafka's metadata log; empty: in `data_dirs`, if anywhere
  std::int32_t offsets_partitions = 0;      ///< 0: `internal_partitions`, or 50 in a cluster
  std::int32_t transaction_partitions = 0;  ///< 0: `internal_partitions`
  bool delete_topics = true;
  bool compaction = true;
  std::int64_t compaction_interval_ms = 15'000;
  std::int64_t retention_interval_ms = 300'000;
  std::int32_t producer_expiry_interval_ms = 600'000;
  std::int32_t offset_metadata_bytes_max = 4096;
  std::int32_t offset_retention_minutes = 7 * 24 * 60;
  std::int64_t offset_expiry_interval_ms = 600'000;
  GroupOptions group = {};
  CoordinatorOptions coordinator = {};  ///< the partition counts are taken from the topics
  /// Unset: the shared journal, unless a single node finds a metadata log, with which Kafka may run
  /// next.
  std::optional<CommitStrategy> commit = {};
  std::int32_t shards = 1;                                            ///< per data directory
  std::int64_t journal_bytes_max = StoreOptions().journal_bytes_max;  ///< per shard
  std::int64_t journal_memory_bytes = 0;  ///< per shard; 0: 32 MiB divided among the shards
  std::int64_t reserve_bytes = StoreOptions().reserve_bytes;  ///< per data directory
  /// Only find out whether the broker can start: leave out the partitions of ordinary topics, whose
  /// failure does not prevent that, and the disk space reserve.
  bool is_trial = false;
  /// Set for a member of a cluster, which ignores `host` and `port`.
  std::optional<ClusterOptions> cluster = {};
  SecurityOptions security = {};
  /// Of a single node. A request from any other listener is given `host` and `port`.
  std::vector<Listener> listeners = {};
  /// The security settings that were given, for DescribeConfigs. Secrets have empty values.
  BrokerSettings security_settings = {};
};

/// Everything that handlers work on. THREADS  the loop's, but for `open` and `close`, which block.
class Broker {
 public:
  /// `loop` outlives it. A member of a cluster joins it later, on the loop: see `ClusterMember`.
  static Result<std::unique_ptr<Broker>> open(Loop& loop, BrokerOptions options);
  Broker(Loop& loop, BrokerOptions options);
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;
  ~Broker();

  Loop& loop() { return loop_; }
  /// With the defaults that depend on the directories filled in.
  const BrokerOptions& options() const { return options_; }
  const std::string& cluster_id() const { return cluster_id_; }
  Topics& topics() { return topics_; }
  /// Null on a single node.
  ClusterMember* cluster() const { return cluster_.get(); }
  /// REQUIRES: this is a single node.
  TopicChanges& topic_changes() { return *topic_changes_; }
  SecurityState& security() { return security_; }
  /// REQUIRES: this is a single node.
  SecurityChanges& security_changes() { return *security_changes_; }
  Store& store() { return *store_; }
  const HeldFiles& held_files() const { return held_files_; }
  const CopiedRecords& copied_records() const { return copied_records_; }
  /// As far as the loop has been notified.
  const std::vector<std::string>& offline_directories() const { return offline_directories_; }
  Coordination& coordination() { return *coordination_; }
  /// Whether both coordinators exist. The next three functions need that, or a key for which
  /// Coordination::check succeeds.
  bool has_coordinators() const {
    return coordination_->transactions() != nullptr && coordination_->groups() != nullptr;
  }
  /// Workers may keep it for a short time after the broker is destroyed.
  std::shared_ptr<OffsetStore> offsets() { return coordination_->offsets(); }
  Groups& groups() { return *coordination_->groups(); }
  TransactionCoordinator& coordinator() { return *coordination_->transactions(); }
  DenialLog& denials() { return denials_; }
  RejectionLog& rejections() { return rejections_; }
  AuthenticationLog& authentication_log() { return authentication_log_; }

  /// Ends what is under way and closes the logs cleanly.
  Status close();

 private:
  Status open_store();
  Status start_single_node();
  Status start_member(const ClusterOptions& cluster);
  void on_failure(StoreEvent::Kind kind);
  void check_directories();

  Loop& loop_;
  const BrokerOptions options_;
  const HeldFiles held_files_;
  const CopiedRecords copied_records_;
  /// Tasks that the store's events post hold it weakly, because they can outlive the broker.
  const std::shared_ptr<Broker* const> self_ = std::make_shared<Broker* const>(this);
  std::vector<std::string> offline_directories_;
  std::string cluster_id_;
  std::shared_ptr<Store> store_;
  SecurityState security_{options_.security.authorizer};
  std::shared_ptr<SecurityChanges> security_changes_;
  Topics topics_;
  std::unique_ptr<TopicChanges> topic_changes_;
  std::unique_ptr<ClusterMember> cluster_;
  std::unique_ptr<Coordination> coordination_;  // refers to `cluster_`
  DenialLog denials_;
  RejectionLog rejections_;
  AuthenticationLog authentication_log_;
};

}  // namespace oncelog::tools::broker
