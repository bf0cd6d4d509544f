// The options that define the workload of a saved run, and how two runs differ in them.
#pragma once

#include <string>

#include "tools/bench/report/environment.h"
#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// Uses only members that earlier releases saved too. The report's "options" alone would not do,
/// because they include measured figures.
Facts workload_of(const Json& saved);

/// "--records is 1 instead of 100; ...", or empty if the workloads are the same.
std::string workload_differences(const Facts& run, const Facts& reference);

}  // namespace oncelog::tools::bench
