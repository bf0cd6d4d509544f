// `oncelog remote unbar`, which lets a barred node compete for its bucket again.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/partition/log_edit.h"

namespace oncelog::tools::remote {

struct UnbarArguments : WriteFlags {
  std::vector<std::string> data_dirs;
  bool is_confirmed = false;
};

/// Prints a report and returns the exit code.
Result<int> unbar_node(const UnbarArguments& arguments);

}  // namespace oncelog::tools::remote
