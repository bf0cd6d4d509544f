// `oncelog remote delete`, which removes the objects of a topic that no longer exists.
#pragma once

#include <string>

#include "oncelog/result.h"
#include "oncelog/s3.h"

#include "tools/common/partition/log_edit.h"

namespace oncelog::tools::remote {

struct DeletionArguments : WriteFlags {
  ObjectStoreSettings bucket;
  std::string topic;
  std::string topic_id;
  bool is_confirmed = false;
  bool force = false;  ///< despite a recent upload
};

/// Prints a report and returns the exit code.
Result<int> delete_topic(const DeletionArguments& arguments);

}  // namespace oncelog::tools::remote
