// Derives a single node's topics from the manifests in a bucket. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/remote.h"

#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::remote {

/// The operator's decisions where the bucket is ambiguous.
struct RestoreChoices {
  std::vector<std::string> topic_ids;  ///< for the names that have several
  std::vector<std::string> skipped_topics;
  std::map<std::string, std::int32_t> partition_counts;  ///< missing partitions start empty
  bool keeps_retention = false;
};

struct PlannedTopic {
  std::string name;
  TopicEntry entry;
  std::map<std::int32_t, const RemoteLog*> logs;  ///< by partition; each has a manifest
  LogOptions options;                             ///< of the latest upload
  /// The limits of the lost topic that `entry` does not have.
  TopicConfig suspended_retention;
};

struct RestorePlan {
  std::vector<PlannedTopic> topics;
  std::vector<Error> refusals;  ///< if there are any, nothing may be restored
  std::vector<std::string> notes;
};

/// The plan borrows `logs`.
RestorePlan plan_restore(const std::vector<RemoteLog>& logs, const RestoreChoices& choices);

/// The options of the manifest's writer. Errors: kInvalidArgument for an unknown setting.
Result<LogOptions> writer_options(const RemoteManifest& manifest);
/// Removes the limits on the whole log. Those that the local limits inherited remain as such.
LogOptions without_total_retention(LogOptions options);

}  // namespace oncelog::tools::remote
