// Finds out what a member has lost while it was down, and records that before it registers.
//
// THREADS  any thread. Functions that take a store block.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "oncelog/store.h"

#include "tools/broker/cluster/health_table.h"
#include "tools/broker/cluster/replica_logs.h"
#include "tools/common/metadata/cluster_metadata.h"

namespace oncelog::tools::broker {

struct StoredHealth {
  HealthTable table = {};
  bool is_table_invalid = false;
  /// The node's last registration, if that process used these directories and nothing has since.
  std::optional<ClusterBroker> predecessor = {};
  std::set<std::string> lost_journals = {};  ///< data directories
  /// See LogOptions::sole_writer. Only evidence of another program makes it false, so that a lost
  /// file or disk turns no check off.
  bool is_sole_writer = false;
  std::int64_t broker_epoch = -1;  ///< of the node's last registration
};
/// `registered` is the node's last registration.
StoredHealth read_stored_health(Store& store, FileSystem& files,
                                const std::optional<ClusterBroker>& registered);

/// Adds what opening a log has shown. Logs a `replica_damaged` event.
ReplicaHealth health_after_open(const TopicPartition& name, const LocalLog& local,
                                ReplicaHealth before);

struct StartupHealth {
  HealthTable table = {};
  bool lacks_records = false;      ///< a replica that the controller could elect is incomplete
  bool has_sole_replicas = false;  ///< some partition has no other replica
};
StartupHealth assess_replicas(const ClusterMetadata& image, std::int32_t node,
                              const LocalLogs& logs, const StoredHealth& stored, bool has_crashed);

/// Stores `health`, and then makes the process with `incarnation` the next one's predecessor.
/// Errors: those of the file system.
Status record_startup(Store& store, FileSystem& files, const StoredHealth& stored,
                      const StartupHealth& health, const TopicId& incarnation);

}  // namespace oncelog::tools::broker
