// Matches with PCRE2, and replaces by Java's rules.
#include "tools/broker/tls/java_pattern.h"

#include <algorithm>
#include <array>
#include <utility>

#include <pcre2.h>

#include "storage/base/assert.h"
#include "tools/broker/tls/java_syntax.h"
#include "tools/broker/tls/openssl.h"
#include "tools/broker/tls/unicode.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

bool is_ascii_digit(wchar_t character) {
  return character >= L'0' && character <= L'9';
}

bool take_prefix(std::wstring_view& rest, std::wstring_view prefix) {
  if (!rest.starts_with(prefix)) return false;
  rest.remove_prefix(prefix.size());
  return true;
}

wchar_t take_character(std::wstring_view& rest) {
  const wchar_t character = rest.front();
  rest.remove_prefix(1);
  return character;
}

/// Takes the text up to `end`, or all of it, and skips `end`.
std::wstring_view take_until(std::wstring_view& rest, std::wstring_view end) {
  const std::wstring_view taken = rest.substr(0, rest.find(end));
  rest.remove_prefix(std::min(rest.size(), taken.size() + end.size()));
  return taken;
}

/// Java has two UTF-16 units for such a character. It steps between them when it looks behind, and
/// after an empty match.
bool is_supplementary(wchar_t character) {
  return character > 0xffff;
}

Error splits_character() {
  return invalid_tls_setting(
      "ssl.principal.mapping.rules: Java would split a character above U+FFFF; write the rule "
      "without a lookbehind, and between ^ and $");
}

using CodePoints = std::vector<PCRE2_UCHAR32>;

/// Null-terminated.
CodePoints code_points(std::wstring_view characters) {
  std::wstring terminated(characters);
  terminated.push_back(0);
  return {terminated.begin(), terminated.end()};
}

std::string pcre_message(int error) {
  std::array<PCRE2_UCHAR32, 256> message{};
  const int length = pcre2_get_error_message(error, message.data(), message.size());
  return encode_utf8(std::wstring(message.begin(), message.begin() + std::max(length, 0)));
}

/// Takes as many digits as form the number of a group, which may be none.
std::optional<std::size_t> take_group_number(std::wstring_view& rest, std::size_t groups) {
  std::optional<std::size_t> number;
  while (!rest.empty() && is_ascii_digit(rest.front())) {
    const std::size_t longer =
        number.value_or(0) * 10 + static_cast<std::size_t>(rest.front() - L'0');
    if (longer > groups) break;
    number = longer;
    rest.remove_prefix(1);
  }
  return number;
}

}  // namespace

Result<JavaPattern> JavaPattern::compile(std::wstring_view pattern, std::wstring_view replacement) {
  ONCELOG_TRY_ASSIGN(const std::wstring adapted, to_pcre_syntax(pattern));
  // Without UTF mode each code point is one unit, and only ASCII letters ignore case, as in Java.
  constexpr std::uint32_t kOptions =
      PCRE2_NEVER_UTF | PCRE2_NEVER_UCP | PCRE2_NO_AUTO_POSSESS | PCRE2_NO_START_OPTIMIZE;
  const std::unique_ptr<pcre2_compile_context, decltype(&pcre2_compile_context_free)> context(
      pcre2_compile_context_create(nullptr), &pcre2_compile_context_free);
  ONCELOG_ASSERT(context != nullptr);  // out of memory
  pcre2_set_newline(context.get(), PCRE2_NEWLINE_LF);
  int error = 0;
  std::size_t position = 0;
  JavaPattern compiled;
  compiled.looks_behind_ = pattern.find(L"(?<=") != std::wstring_view::npos ||
                           pattern.find(L"(?<!") != std::wstring_view::npos;
  compiled.code_.reset(pcre2_compile(code_points(adapted).data(), adapted.size(), kOptions, &error,
                                     &position, context.get()),
                       &pcre2_code_free);
  if (!compiled.code_) return invalid_tls_setting(text("invalid pattern: {}", pcre_message(error)));
  ONCELOG_TRY(compiled.parse_replacement(replacement));
  return compiled;
}

Status JavaPattern::parse_replacement(std::wstring_view rest) {
  std::uint32_t groups = 0;
  pcre2_pattern_info(code_.get(), PCRE2_INFO_CAPTURECOUNT, &groups);
  while (!rest.empty()) {
    if (replacement_.empty() || replacement_.back().group) replacement_.emplace_back();
    Part& part = replacement_.back();
    const wchar_t character = take_character(rest);
    if (character != L'$') {
      part.literal += character == L'\\' && !rest.empty() ? take_character(rest) : character;
    } else if (take_prefix(rest, L"{")) {
      const std::wstring_view name = take_until(rest, L"}");
      const int number = pcre2_substring_number_from_name(code_.get(), code_points(name).data());
      if (number < 0)
        return invalid_tls_setting(text("the pattern has no group named {}", encode_utf8(name)));
      part.group = static_cast<std::size_t>(number);
    } else if (rest.empty() || !is_ascii_digit(rest.front())) {
      return invalid_tls_setting("$ in the replacement must be followed by a group, or escaped");
    } else {
      part.group = take_group_number(rest, groups);
      if (part.group) continue;
      if (groups == 0)
        return invalid_tls_setting("the replacement refers to a group, but the pattern has none");
      part.literal += L'$';
    }
  }
  return {};
}

Result<std::optional<std::wstring>> JavaPattern::replace(const std::wstring& input) const {
  if (looks_behind_ && std::ranges::any_of(input, is_supplementary)) return splits_character();
  const CodePoints subject = code_points(input);
  const std::unique_ptr<pcre2_match_data, decltype(&pcre2_match_data_free)> match(
      pcre2_match_data_create_from_pattern(code_.get(), nullptr), &pcre2_match_data_free);
  ONCELOG_ASSERT(match != nullptr);  // out of memory
  const auto find = [&](std::size_t from, std::uint32_t options) -> Result<bool> {
    const int found =
        pcre2_match(code_.get(), subject.data(), input.size(), from, options, match.get(), nullptr);
    if (found >= 0 || found == PCRE2_ERROR_NOMATCH) return found >= 0;
    return invalid_tls_setting(text("ssl.principal.mapping.rules: {}", pcre_message(found)));
  };
  ONCELOG_TRY_ASSIGN(const bool matches_all, find(0, PCRE2_ANCHORED | PCRE2_ENDANCHORED));
  if (!matches_all) return std::optional<std::wstring>();
  const std::size_t* const bounds = pcre2_get_ovector_pointer(match.get());
  std::wstring result;
  std::size_t copied = 0;
  for (std::size_t from = 0; from <= input.size();) {
    ONCELOG_TRY_ASSIGN(const bool is_found, find(from, 0));
    if (!is_found) break;
    result.append(input, copied, bounds[0] - copied);
    for (const Part& part : replacement_) {
      result += part.literal;
      const std::size_t* const group = bounds + 2 * part.group.value_or(0);
      if (part.group && group[0] != PCRE2_UNSET)
        result.append(input, group[0], group[1] - group[0]);
    }
    copied = bounds[1];
    if (bounds[0] == copied && is_supplementary(input[copied])) return splits_character();
    from = copied + (bounds[0] == copied ? 1 : 0);  // Java skips a character after an empty match
  }
  return std::optional(result.append(input, copied));
}

}  // namespace oncelog::tools::broker
