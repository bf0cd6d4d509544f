// `oncelog remote list` and `verify`, which only read the bucket.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/s3.h"

namespace oncelog::tools::remote {

struct InspectionArguments {
  ObjectStoreSettings bucket;
  std::vector<std::string> topics;  ///< empty: all
  bool keys = false;                ///< list the keys of the .log objects
  bool json = false;
};

/// Both print a report and return the exit code.
Result<int> list_logs(const InspectionArguments& arguments);
Result<int> verify_logs(const InspectionArguments& arguments);

}  // namespace oncelog::tools::remote
