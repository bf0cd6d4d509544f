// `oncelog remote adopt`, which chooses the bucket's history for replicas that contradict it.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/s3.h"

#include "tools/common/partition/log_edit.h"

namespace oncelog::tools::remote {

struct AdoptionArguments : WriteFlags {
  ObjectStoreSettings bucket;
  std::vector<std::string> directories;
  bool is_confirmed = false;
};

/// Prints a report and returns the exit code.
Result<int> adopt_history(const AdoptionArguments& arguments);

}  // namespace oncelog::tools::remote
