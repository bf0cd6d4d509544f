// The state of the target cluster, and the work that remains for each topic and partition.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/cli/migrate/cluster_limits.h"
#include "tools/cli/migrate/compression_choice.h"
#include "tools/cli/migrate/kafka_client.h"
#include "tools/cli/migrate/partition_progress.h"
#include "tools/cli/migrate/source.h"
#include "tools/cli/migrate/target_groups.h"

namespace oncelog::tools::migrate {

struct TargetOptions {
  Connection connection;
  std::string id = "oncelog-migrate";
  std::string offset_map = "offset-map";
  int replication_factor = -1;
  std::optional<std::int64_t> transaction_bytes;  ///< commit even within a partition
  bool transactions = false;  ///< for the partitions that no earlier run has begun
  bool allow_zero_timestamps = false;
  bool dry_run = false;
};

struct PlannedPartition {
  const SourceLog* log = nullptr;
  PartitionProgress progress;
  std::int64_t groups_fingerprint = 0;  ///< of the source as it is now
  bool has_stored_progress = false;
  bool has_markers = false;  ///< the target has those of an interrupted run
};

struct PlannedTopic {
  const SourceTopic* source = nullptr;
  std::int64_t existing_partitions = 0;  ///< 0 if the topic must be created
  DescribedConfig config;                ///< predicted until the topic exists
  Properties missing_retention;  ///< overrides that the existing topic gets; part of `config`
  Compression compression;
  std::vector<PlannedPartition> partitions;

  bool has_phase(Phase phase) const;
  NewTopic creation(const TargetOptions& options) const;
  /// Sets `missing_retention` to the source's settings that keep more than the cluster's
  /// `defaults`, where an existing topic follows those.
  /// Call it once the progress is final.
  void add_missing_retention(const Properties& defaults);
  /// The settings to suspend until the records have been compared, and `missing_retention`.
  Properties protection(TimestampMs now) const;
  /// The overrides to restore afterwards, if `protection` is applied now.
  Properties settings_to_restore(const Properties& protection = {}) const;
};

struct TargetPlan {
  ClusterLimits limits;
  std::vector<PlannedTopic> topics;

  /// The source's offsets for the partitions that have not been verified. Consumers of the others
  /// may have moved on.
  Groups groups_to_set(const Source& source) const;
};

/// Looks up the topics and their configuration. The plan borrows `source`.
Result<TargetPlan> describe_target(const Client& admin, const Source& source,
                                   const TargetOptions& options);
/// Loads the progress of earlier runs. It is final only if they have been fenced.
Status load_progress(TargetGroups& groups, const TargetOptions& options, TargetPlan& plan);

}  // namespace oncelog::tools::migrate
