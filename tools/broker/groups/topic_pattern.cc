// Matches topic names with RE2.
#include "tools/broker/groups/topic_pattern.h"

#include <re2/re2.h>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

Result<std::vector<std::string>> match_topics(const std::string& pattern,
                                              const std::vector<std::string>& names) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(1 << 20);
  options.set_never_capture(true);
  const RE2 expression(pattern, options);
  if (!expression.ok())
    return make_error(ErrorCode::kInvalidArgument,
                      text("the subscription is not a valid RE2 pattern: {}", expression.error()));
  std::vector<std::string> matches;
  for (const std::string& name : names) {
    if (RE2::FullMatch(name, expression)) matches.push_back(name);
  }
  return matches;
}

}  // namespace oncelog::tools::broker
