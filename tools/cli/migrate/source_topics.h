// Decides which topics a set of data directories holds, and which directories belong to them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/partition_directory.h"

#include "tools/cli/migrate/findings.h"
#include "tools/common/metadata/topic_file.h"

namespace oncelog::tools::migrate {

struct SourceTopics {
  TopicEntries entries;
  std::optional<ClusterMetadata> cluster;  ///< from the longest metadata log
  /// By topic: why its directories may be those of a deleted topic.
  std::map<std::string, std::string> doubts;
  /// By path: why a directory is not a replica of the partition that it is named after.
  std::map<std::string, std::string> excluded;
};

/// The broker's id in meta.properties; empty if it has none.
std::string node_of(FileSystem& files, const std::string& data_dir);

/// Errors: kDamaged for an invalid metadata log, catalog or oncelog.topics.
Result<SourceTopics> read_source_topics(FileSystem& files,
                                        const std::vector<PartitionListing>& listings,
                                        Findings& findings);

}  // namespace oncelog::tools::migrate
