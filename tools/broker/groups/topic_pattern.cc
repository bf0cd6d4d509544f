// Matches topic names with RE2.
#include "tools/broker/groups/topic_pattern.h"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <string_view>

#include <re2/re2.h>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

std::int64_t thread_cpu_ms() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return used.tv_sec * 1000 + used.tv_nsec / 1'000'000;
}

/// RE2's memory limit applies only once it has parsed a pattern, and expanded its Unicode classes
/// and counted repetitions. This estimates that work, in units of one literal character.
std::size_t parsing_cost(std::string_view pattern) {
  constexpr std::size_t kClassCost = 1000;
  constexpr std::size_t kFoldingCost = 100;  // of the end of a range outside ASCII
  constexpr std::size_t kRepeatsMax = 1000;  // RE2 refuses more
  std::size_t cost = pattern.size();
  bool is_in_braces = false;
  for (std::string_view rest = pattern; !rest.empty(); rest.remove_prefix(1)) {
    if (rest.starts_with("\\p") || rest.starts_with("\\P")) cost += kClassCost;
    if (rest.starts_with("\\x{") || static_cast<unsigned char>(rest.front()) > 0x7f)
      cost += kFoldingCost;
    is_in_braces = rest.front() == '{' || (is_in_braces && rest.front() != '}');
    if (!is_in_braces || (rest.front() != '{' && rest.front() != ',')) continue;
    std::size_t repeats = 0;
    std::from_chars(rest.data() + 1, rest.data() + rest.size(), repeats);
    cost += std::min(repeats, kRepeatsMax);
  }
  return cost;
}

/// The length of the quotation, escape or character at the start of `rest`.
std::size_t token_length(std::string_view rest) {
  if (rest.starts_with("\\Q")) return std::min(rest.find("\\E"), rest.size() - 2) + 2;
  return std::min<std::size_t>(rest.front() == '\\' ? 2 : 1, rest.size());
}

/// The length of the character class at the start of `rest`.
std::size_t class_length(std::string_view rest) {
  std::size_t end = rest.starts_with("[^") ? 2 : 1;
  for (const std::size_t first = end; end < rest.size() && (rest[end] != ']' || end == first);) {
    const std::string_view item = rest.substr(end);
    const std::size_t name_end = item.substr(0, sizeof("[:^xdigit:]")).find(":]", 2);
    const bool is_named = item.starts_with("[:") && name_end != std::string_view::npos;
    end += is_named ? name_end + 2 : token_length(item);
  }
  return std::min(end + 1, rest.size());
}

/// Older releases of RE2 know a named group only as (?P<name>...). No match needs the names.
std::string without_group_names(std::string_view rest) {
  constexpr std::string_view kNameCharacters =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  constexpr std::string_view kOpening = "(?<";
  std::string out;
  while (!rest.empty()) {
    std::size_t length = rest.front() == '[' ? class_length(rest) : token_length(rest);
    std::string_view token = rest.substr(0, length);
    if (rest.starts_with(kOpening)) {
      const std::size_t end = rest.find_first_not_of(kNameCharacters, kOpening.size());
      if (end > kOpening.size() && end < rest.size() && rest[end] == '>') {
        token = "(?:";
        length = end + 1;
      }
    }
    out += token;
    rest.remove_prefix(length);
  }
  return out;
}

Error invalid_pattern(const std::string& pattern, const RE2& expression) {
  // RE2 quotes either the faulty part, or all that it was given.
  std::string cause = expression.error();
  if (expression.error_arg() == expression.pattern() && cause.ends_with(expression.pattern()))
    cause = cause.substr(0, cause.size() - expression.pattern().size()) + pattern;
  return make_error(ErrorCode::kInvalidArgument,
                    text("the subscription is not a valid RE2 pattern: {}", cause));
}

}  // namespace

Result<std::vector<std::string>> match_topics(const std::string& pattern,
                                              const std::vector<std::string>& names) {
  constexpr std::int64_t kCpuMsMax = 1000;
  constexpr std::size_t kCostMax = 100'000;  // more than fits in 1 MiB when it is compiled
  if (parsing_cost(pattern) > kCostMax) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("the pattern of {} bytes is too large; shorten it, or use fewer counted "
                           "repetitions and Unicode classes",
                           pattern.size()));
  }
  const std::int64_t deadline_ms = thread_cpu_ms() + kCpuMsMax;
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(1 << 20);
  options.set_never_capture(true);
  const RE2 expression(without_group_names(pattern), options);
  if (!expression.ok()) return invalid_pattern(pattern, expression);
  std::vector<std::string> matches;
  for (const std::string& name : names) {
    if (RE2::FullMatch(name, expression)) matches.push_back(name);
    if (thread_cpu_ms() > deadline_ms)
      return make_error(
          ErrorCode::kInvalidArgument,
          text("the pattern needs over {} ms of CPU time for {} topics", kCpuMsMax, names.size()));
  }
  return matches;
}

}  // namespace oncelog::tools::broker
