// The value of sasl.jaas.config: `MODULE FLAG NAME="VALUE"...;`
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "tools/broker/options/security_options.h"

namespace oncelog::tools::broker {

struct JaasEntry {
  std::string module;                          ///< the name of a Java class
  std::map<std::string, Secret> options = {};  ///< the last value of a name applies
};

/// Accepts Kafka's syntax, with comments, both kinds of quotes and backslash escapes.
///
/// Errors: kInvalidArgument, with the position and none of the text.
Result<JaasEntry> parse_jaas(std::string_view config);

}  // namespace oncelog::tools::broker
