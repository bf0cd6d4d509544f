// The state of the target cluster, and the checks that precede any write to it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/migrate/admin.h"
#include "tools/migrate/partition_progress.h"
#include "tools/migrate/source.h"
#include "tools/migrate/target_reader.h"

namespace oncelog::tools::migrate {

struct TargetOptions {
  Connection connection;
  std::string id = "oncelog-migrate";
  std::string offset_map = "offset-map";
  int replication_factor = -1;
  std::int64_t transaction_bytes = 256 << 20;
  bool allow_zero_timestamps = false;
  bool dry_run = false;
};

struct PlannedPartition {
  const SourceLog* log = nullptr;
  PartitionProgress progress;
};

struct PlannedTopic {
  const SourceTopic* source = nullptr;
  std::int64_t existing_partitions = 0;  ///< 0 if the topic must be created
  DescribedConfig config;                ///< predicted until the topic exists
  std::vector<PlannedPartition> partitions;

  bool has_phase(Phase phase) const;
  NewTopic creation(const TargetOptions& options) const;
};
using TargetPlan = std::vector<PlannedTopic>;

/// Looks up the topics and their configuration. The plan borrows `source`.
Result<TargetPlan> describe_target(const Client& admin, const Source& source);
/// Loads the progress of earlier runs. It is final only if they have been fenced.
Status load_progress(const TargetOptions& options, TargetPlan& plan);
/// Refuses a topic that would reject, change or delete records.
void check_limits(const PlannedTopic& topic, const TargetOptions& options, TimestampMs now,
                  Findings& findings);
/// Refuses an existing topic unless it holds exactly what its progress says.
Status check_contents(const TargetReader& reader, const PlannedTopic& topic, Findings& findings);

}  // namespace oncelog::tools::migrate
