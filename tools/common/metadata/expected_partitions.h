// The partitions that oncelog.topics and Kafka's metadata log expect in a data directory.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
#pragma once

#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/partition_copy.h"
#include "oncelog/result.h"

namespace oncelog::tools {

struct ExpectedPartitions {
  std::vector<ExpectedPartition> partitions;
  Status status;  ///< why the list may be incomplete
};

/// Leaves out deleted topics, and replicas that Kafka assigned to another broker or directory.
ExpectedPartitions read_expected_partitions(FileSystem& files, const std::string& data_dir);

}  // namespace oncelog::tools
