// The validated topics, records and group offsets that a migration will move.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/cli/migrate/group_offsets.h"
#include "tools/cli/migrate/source_directories.h"
#include "tools/cli/migrate/source_log.h"
#include "tools/common/properties.h"

namespace oncelog::tools::migrate {

struct SourceOptions {
  std::vector<std::string> topics;          ///< glob patterns; empty selects all
  std::vector<std::string> topic_config;    ///< [TOPIC:]NAME=VALUE; an empty value removes NAME
  std::vector<std::string> skipped_groups;  ///< glob patterns
  bool skip_undecided = false;
  bool partial = false;
};

struct SourceTopic {
  std::string name;
  std::int32_t partitions = 0;
  bool partitions_known = true;  ///< if not, `partitions` is a lower bound
  Properties config;             ///< overrides for the target
  std::vector<SourceLog> logs;   ///< the partitions that are present
  RecordStatistics committed;
};

/// Borrows the file system of its SourceDirectories.
struct Source {
  std::vector<SourceTopic> topics;
  Groups groups;  ///< only offsets of partitions in `topics`
};

/// Reads every batch of the selected topics and of __consumer_offsets. Errors:
/// - kDamaged, kCorruptBatch, kInvalidRecord: the source is corrupt.
/// - kPolicyViolation: `findings` has refusals.
Result<Source> read_source(const SourceDirectories& directories, const SourceOptions& options,
                           Findings& findings);

}  // namespace oncelog::tools::migrate
