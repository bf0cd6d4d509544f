// Java's regular expressions, run by PCRE2.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

struct pcre2_real_code_32;

namespace oncelog::tools::broker {

/// A pattern with its replacement. It matches as in Java, or is refused; see java_syntax.h.
class JavaPattern {
 public:
  /// Bounds the work of a match, which can backtrack.
  static constexpr std::size_t kInputLengthMax = 1024;

  /// As in Kafka, a reference to a group that does not exist is literal text.
  /// kInvalidArgument: either argument is malformed or unsupported.
  static Result<JavaPattern> compile(std::wstring_view pattern, std::wstring_view replacement);

  /// String.replaceAll if the pattern matches all of `input`, and otherwise unset.
  /// kInvalidArgument: the match exceeded a resource limit, or Java's result is unknown.
  Result<std::optional<std::wstring>> replace(const std::wstring& input) const;

 private:
  /// Literal text, followed by a group.
  struct Part {
    std::wstring literal = {};
    std::optional<std::size_t> group = {};
  };

  Status parse_replacement(std::wstring_view rest);

  std::shared_ptr<pcre2_real_code_32> code_;
  std::vector<Part> replacement_;
  bool looks_behind_ = false;
};

}  // namespace oncelog::tools::broker
