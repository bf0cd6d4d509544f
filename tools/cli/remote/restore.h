// `oncelog remote restore`, which rebuilds a lost single node from its bucket.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/s3.h"

#include "tools/cli/remote/restore_plan.h"
#include "tools/common/partition/log_edit.h"

namespace oncelog::tools::remote {

struct RestoreArguments : WriteFlags {
  ObjectStoreSettings bucket;
  std::string data_dir;
  std::vector<std::string> topics;  ///< empty: all
  RestoreChoices choices;
  std::vector<std::string> partition_counts;  ///< TOPIC=COUNT
  bool force = false;                         ///< do not watch the heartbeat
};

/// Prints a report and returns the exit code.
Result<int> restore_node(const RestoreArguments& arguments);

}  // namespace oncelog::tools::remote
