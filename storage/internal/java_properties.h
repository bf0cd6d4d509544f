// The syntax of java.util.Properties, which meta.properties and configuration files share.
//
// FORMAT  "name=value" lines. '=', ':' or a blank ends a name, and '#' or '!' starts a comment. A
// backslash escapes the next character, starts one of \t \n \r \f \uXXXX, or continues the line.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

namespace oncelog {

struct PropertiesFile {
  std::map<std::string, std::string> values;
  std::map<std::string, std::size_t> lines;  ///< the line on which each value's entry starts
  std::vector<std::string> warnings;         ///< valid but probably unintended; "line 3: ..."
};

/// The last entry of a name applies. A \u escape becomes UTF-8, and unescaped bytes are kept,
/// including a value's trailing blanks. Errors and warnings quote no text, which may be a password.
///
/// Errors:
/// - kInvalidArgument: a \u escape is malformed.
Result<PropertiesFile> parse_java_properties(std::string_view contents);

}  // namespace oncelog
