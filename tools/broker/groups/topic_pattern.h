// Subscriptions by regular expression.
#pragma once

#include <string>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// The names that `pattern` matches as a whole. RE2 does not backtrack, but a large pattern can
/// still take a while, so call this on a worker. Errors:
/// - kInvalidArgument: the pattern is not in RE2's syntax, or needs more than 1 MiB or a second of
/// CPU time.
Result<std::vector<std::string>> match_topics(const std::string& pattern,
                                              const std::vector<std::string>& names);

}  // namespace oncelog::tools::broker
