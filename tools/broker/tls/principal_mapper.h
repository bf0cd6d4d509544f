// ssl.principal.mapping.rules: from the subject of a client certificate to a user name.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// A list of `DEFAULT` and `RULE:pattern/replacement/[LU]`, of which the first match applies.
///
/// THREADS  any.
class PrincipalMapper {
 public:
  /// kInvalidArgument: a rule is malformed, or uses Java syntax that is not supported.
  static Result<PrincipalMapper> parse(std::string_view rules);

  /// The name without "User:". `subject` is in the form of RFC 2253.
  /// kNotFound: no rule matches, or the subject is too long to be matched.
  Result<std::string> map(const std::string& subject) const;

 private:
  class Rule;

  std::vector<std::shared_ptr<const Rule>> rules_;  // null: DEFAULT
};

}  // namespace oncelog::tools::broker
