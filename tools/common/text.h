// Formatted text for tools; the only file that includes fmt.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <fmt/core.h>
#if FMT_VERSION >= 110000
#include <fmt/format.h>  // has fmt::format from this version on
#endif

#include "storage/base/message_text.h"
#include "tools/common/terminal.h"

namespace oncelog::tools {

/// fmt's format strings: text("{} of {}", a, b).
template <class... Arguments>
std::string text(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
  return fmt::format(format, std::forward<Arguments>(arguments)...);
}

/// Escapes a string argument of a message, and passes any other argument through.
template <class Argument>
auto printable_argument(const Argument& argument) {
  if constexpr (std::is_convertible_v<const Argument&, std::string_view>) {
    return escape_controls(argument);
  } else {
    return argument;
  }
}

/// Prints one line to stdout. Control characters in the arguments are escaped.
template <class... Arguments>
void print_line(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
#if FMT_VERSION >= 110000
  const fmt::string_view pattern = format.get();
#else
  const fmt::string_view pattern = format;
#endif
  const auto print = [&](const auto&... escaped) {
    write_line(stdout, fmt::vformat(pattern, fmt::make_format_args(escaped...)));
  };
  print(printable_argument(arguments)...);
}

/// Prints text that has several lines. Control characters other than newlines are escaped.
inline void print_lines(std::string_view lines) {
  while (!lines.empty()) {
    const std::size_t end = lines.find('\n');
    print_line("{}", lines.substr(0, end));
    lines.remove_prefix(end == std::string_view::npos ? lines.size() : end + 1);
  }
}

}  // namespace oncelog::tools
