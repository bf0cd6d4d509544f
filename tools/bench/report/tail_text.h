// The causes of a report's slow operations, in words.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/bench/report/report.h"

namespace oncelog::tools::bench {

/// Describes a `TailCause::name`, such as "a wait for a CPU". An unknown name is returned as it is.
std::string cause_text(std::string_view name);

/// One row for each cause of each series. Empty if no series has a tail.
Table causes_table(const std::vector<Series>& all);

/// Sentences about the series whose slow operations took longest. Empty if none was observed.
struct TailVerdict {
  std::string finding;
  std::string next_step;
};
TailVerdict tail_verdict(const std::vector<Series>& all);

}  // namespace oncelog::tools::bench
