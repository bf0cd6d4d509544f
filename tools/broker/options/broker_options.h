// The options of a broker.
//
// A single node's internal topics have 4 partitions instead of 50, because fewer files commit and
// start faster. The segment, compaction and producer settings also apply to those topics, and they
// are compacted even with log.cleaner.enable=false. A single node neither checks nor changes the
// node.id in meta.properties.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/log_options.h"
#include "oncelog/remote.h"
#include "oncelog/store.h"
#include "oncelog/transaction_coordinator.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/options/cluster_options.h"
#include "tools/broker/options/group_options.h"
#include "tools/broker/options/listener.h"
#include "tools/broker/options/security_options.h"
#include "tools/broker/options/topic_options.h"

namespace oncelog::tools::broker {

/// Values by Kafka's broker-level names, such as "log.retention.hours".
using BrokerSettings = std::map<std::string, std::string>;

/// broker_settings.cc has Kafka's names for these.
struct BrokerOptions {
  std::vector<std::string> data_dirs;
  std::string host = "127.0.0.1";  ///< the advertised host
  std::int32_t port = 9092;        ///< the advertised port
  std::int32_t node_id = 0;
  bool auto_create = true;                  ///< auto.create.topics.enable
  std::int32_t partitions = 1;              ///< num.partitions
  std::int32_t partitions_max = 10'000;     ///< of one topic
  std::int32_t logs_max = kUnlimitedLogs;   ///< partitions of all topics
  std::int32_t internal_partitions = 4;     ///< of __consumer_offsets and __transaction_state
  std::int32_t fetch_bytes_max = 55 << 20;  ///< fetch.max.bytes
  LogOptions log = {};                      ///< defaults of topics
  std::shared_ptr<Io> io = nullptr;         ///< null: the machine's
  Driver driver = Driver::kOwnThread;
  TopicConfig topic_defaults = {};  ///< set by the operator; applied on top of `log`
  std::string metadata_dir = {};    ///< of Kafka's metadata log; empty: in `data_dirs`, if anywhere
  std::int32_t offsets_partitions = 0;      ///< 0: `internal_partitions`, or 50 in a cluster
  std::int32_t transaction_partitions = 0;  ///< 0: `internal_partitions`
  bool delete_topics = true;
  bool compaction = true;
  std::int64_t compaction_interval_ms = 15'000;
  std::int64_t retention_interval_ms = 300'000;
  std::int64_t scrub_bytes_per_second = 8 << 20;  ///< 0: no scrub
  std::int64_t scrub_interval_ms = 86'400'000;
  std::int32_t producer_expiry_interval_ms = 600'000;
  std::int32_t offset_metadata_bytes_max = 4096;
  std::int32_t offset_retention_minutes = 7 * 24 * 60;
  std::int64_t offset_expiry_interval_ms = 600'000;
  GroupOptions group = {};
  CoordinatorOptions coordinator = {};  ///< the partition counts are taken from the topics
  /// Unset: the shared journal, unless a single node finds a metadata log, with which Kafka may run
  /// next.
  std::optional<CommitStrategy> commit = {};
  std::int32_t shards = 1;                                    ///< per data directory
  std::int64_t journal_bytes_max = 0;                         ///< per shard; 0: automatic
  std::int64_t journal_memory_bytes = 0;                      ///< per shard; 0: automatic
  std::int64_t reserve_bytes = StoreOptions().reserve_bytes;  ///< per data directory
  /// Only find out whether the broker can start: leave out the partitions of ordinary topics, whose
  /// failure does not prevent that, and the disk space reserve.
  bool is_trial = false;
  /// For a trial: replay a journal only into the internal topics.
  bool replays_partly = false;
  /// Set for a member of a cluster, which ignores `host` and `port`.
  std::optional<ClusterOptions> cluster = {};
  SecurityOptions security = {};
  /// Of a single node. A request from any other listener is given `host` and `port`.
  std::vector<Listener> listeners = {};
  /// The settings that were given, for DescribeConfigs. Secrets have empty values.
  BrokerSettings given_settings = {};
  std::int32_t network_threads = 0;   ///< num.network.threads; 0: not set
  std::int32_t recovery_threads = 2;  ///< num.recovery.threads.per.data.dir
  /// The loops that run Produce, Fetch and replication, and outlive the broker. Empty: the main
  /// loop.
  std::vector<Loop*> network_loops = {};
  std::int32_t fetch_sessions_max = 1'000;  ///< of consumers; with 0, followers get none either
  std::int32_t connections_max = INT32_MAX;
  std::int32_t connections_per_ip_max = INT32_MAX;
  std::map<std::string, std::int32_t> connections_by_host = {};  ///< exceptions to that limit
  std::string cordoned_dirs = {};  ///< the static cordoned.log.dirs of a member
  /// Tiered storage. `remote.store` is set if remote.log.storage.system.enable is true.
  RemoteOptions remote = {};
};

}  // namespace oncelog::tools::broker
