// Translates Java's syntax to ECMAScript's.
#include "tools/broker/tls/java_pattern.h"

#include <algorithm>
#include <utility>

#include "tools/broker/tls/openssl.h"
#include "tools/broker/tls/unicode.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kNowhere = std::wstring_view::npos;

bool is_one_of(wchar_t character, std::wstring_view set) {
  return set.find(character) != kNowhere;
}

bool is_ascii_digit(wchar_t character) {
  return character >= L'0' && character <= L'9';
}

bool is_ascii_letter(wchar_t character) {
  return (character >= L'a' && character <= L'z') || (character >= L'A' && character <= L'Z');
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

Error unsupported_syntax(std::string_view syntax) {
  return invalid_tls_setting(text("{} is not supported in patterns", syntax));
}

class PatternTranslator {
 public:
  explicit PatternTranslator(std::wstring_view pattern) : rest_(pattern) {}

  Result<std::wregex> compile() {
    if (take_prefix(rest_, L"^")) translated_ += L'^';
    const bool ignores_case = take_prefix(rest_, L"(?i)");
    while (!rest_.empty())
      ONCELOG_TRY(translate_next());
    try {
      return std::wregex(translated_, ignores_case ? std::regex::ECMAScript | std::regex::icase
                                                   : std::regex::ECMAScript);
    } catch (const std::regex_error& error) {
      return invalid_tls_setting(text("invalid pattern: {}", error.what()));
    }
  }
  const auto& names() const { return names_; }

 private:
  Status translate_next() {
    const wchar_t character = take_character(rest_);
    if (character == L'\\') return translate_escape();
    translated_ += character;
    if (is_in_class_) {
      if (character == L'[' || (character == L'&' && rest_.starts_with(L'&')))
        return unsupported_syntax("a union or intersection of character classes");
      is_in_class_ = character != L']';
    } else if (character == L'[') {
      is_in_class_ = true;
      if (take_prefix(rest_, L"^")) translated_ += L'^';
      if (take_prefix(rest_, L"]")) add_literal(L']');
    } else if (character == L'(') {
      return translate_group();
    } else if (is_one_of(character, L"*+?}") && rest_.starts_with(L'+')) {
      return unsupported_syntax("a possessive quantifier");
    }
    return {};
  }

  Status translate_group() {
    if (rest_.starts_with(L"?:") || rest_.starts_with(L"?=") || rest_.starts_with(L"?!")) return {};
    if (rest_.starts_with(L"?<=") || rest_.starts_with(L"?<!"))
      return unsupported_syntax("lookbehind");
    ++groups_;
    if (take_prefix(rest_, L"?<")) {
      names_.emplace(take_until(rest_, L">"), groups_);
    } else if (rest_.starts_with(L'?')) {
      return unsupported_syntax("(" + encode_utf8(rest_.substr(0, 2)));
    }
    return {};
  }

  Status translate_escape() {
    if (rest_.empty()) return invalid_tls_setting("the pattern ends with a backslash");
    const wchar_t character = take_character(rest_);
    if (!is_ascii_letter(character) && !is_ascii_digit(character)) {
      add_literal(character);
    } else if (character == L'Q') {
      for (const wchar_t quoted : take_until(rest_, L"\\E"))
        add_literal(quoted);
    } else if (!is_in_class_ && is_one_of(character, L"AzZ")) {
      translated_ += character == L'A' ? L'^' : L'$';
    } else if (is_one_of(character, L"dDsSwWtnrfxu") ||
               (!is_in_class_ && is_one_of(character, L"bB123456789"))) {
      translated_ += {L'\\', character};
      // Java reads [\w-.] as three items.
      if (is_in_class_ && is_one_of(character, L"dDsSwW") && take_prefix(rest_, L"-"))
        add_literal(L'-');
    } else {
      return unsupported_syntax(encode_utf8(std::wstring{L'\\', character}));
    }
    return {};
  }

  void add_literal(wchar_t character) {
    if (is_one_of(character, L"^$\\.*+?()[]{}|-")) translated_ += L'\\';
    translated_ += character;
  }

  std::wstring_view rest_;
  std::wstring translated_;
  bool is_in_class_ = false;
  std::size_t groups_ = 0;
  std::map<std::wstring, std::size_t, std::less<>> names_;
};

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
  PatternTranslator translator(pattern);
  JavaPattern compiled;
  ONCELOG_TRY_ASSIGN(compiled.regex_, translator.compile());
  ONCELOG_TRY(compiled.parse_replacement(replacement, translator.names()));
  return compiled;
}

Status JavaPattern::parse_replacement(std::wstring_view rest, const GroupNames& names) {
  while (!rest.empty()) {
    if (replacement_.empty() || replacement_.back().group) replacement_.emplace_back();
    Part& part = replacement_.back();
    const wchar_t character = take_character(rest);
    if (character != L'$') {
      part.literal += character == L'\\' && !rest.empty() ? take_character(rest) : character;
    } else if (take_prefix(rest, L"{")) {
      const std::wstring_view name = take_until(rest, L"}");
      const auto found = names.find(name);
      if (found == names.end())
        return invalid_tls_setting(text("the pattern has no group named {}", encode_utf8(name)));
      part.group = found->second;
    } else if (rest.empty() || !is_ascii_digit(rest.front())) {
      return invalid_tls_setting("$ in the replacement must be followed by a group, or escaped");
    } else {
      part.group = take_group_number(rest, regex_.mark_count());
      if (part.group) continue;
      if (regex_.mark_count() == 0)
        return invalid_tls_setting("the replacement refers to a group, but the pattern has none");
      part.literal += L'$';
    }
  }
  return {};
}

std::optional<std::wstring> JavaPattern::replace(const std::wstring& input) const {
  if (!std::regex_match(input, regex_)) return std::nullopt;
  std::wstring result;
  auto position = input.begin();
  auto flags = std::regex_constants::match_default;
  for (std::wsmatch match; std::regex_search(position, input.end(), match, regex_, flags);) {
    result.append(position, match[0].first);
    for (const Part& part : replacement_)
      result += part.literal + (part.group ? match.str(*part.group) : std::wstring());
    position = match[0].second;
    if (match.length() == 0) {  // Java then skips a character
      if (position == input.end()) break;
      result += *position++;
    }
    flags = std::regex_constants::match_not_bol | std::regex_constants::match_prev_avail;
  }
  return result.append(position, input.end());
}

}  // namespace oncelog::tools::broker
