// Java's regular expressions, as far as std::regex can run them.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

/// A pattern with its replacement. Syntax that std::regex lacks, or would read differently, is
/// refused: lookbehind, possessive quantifiers, \p classes, nested classes, and flags other than a
/// leading (?i).
class JavaPattern {
 public:
  /// std::regex needs stack in proportion to the length of the input.
  static constexpr std::size_t kInputLengthMax = 1024;

  /// As in Kafka, a reference to a group that does not exist is literal text.
  /// kInvalidArgument: either argument is malformed or unsupported.
  static Result<JavaPattern> compile(std::wstring_view pattern, std::wstring_view replacement);

  /// String.replaceAll if the pattern matches all of `input`, and otherwise unset.
  std::optional<std::wstring> replace(const std::wstring& input) const;

 private:
  /// Literal text, followed by a group.
  struct Part {
    std::wstring literal = {};
    std::optional<std::size_t> group = {};
  };
  using GroupNames = std::map<std::wstring, std::size_t, std::less<>>;

  Status parse_replacement(std::wstring_view rest, const GroupNames& names);

  std::wregex regex_;
  std::vector<Part> replacement_;
};

}  // namespace oncelog::tools::broker
