// Parses the whole pattern, and spells out each set of characters, so that the result depends on
// none of the syntax that PCRE2 reads differently.
#include "tools/broker/tls/java_syntax.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <utility>
#include <vector>

#include "tools/broker/tls/openssl.h"
#include "tools/broker/tls/unicode.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using namespace std::string_view_literals;

/// `ranges` has the first and last character of each range, in ascending order.
struct CharacterSet {
  std::wstring_view name;
  std::wstring_view ranges;
};

constexpr auto kEscapedSets = std::to_array<CharacterSet>({
    {L"d", L"09"},
    {L"h",
     L"\t\t  \xa0\xa0\u1680\u1680\u180e\u180e\u2000\u200a\u202f\u202f\u205f\u205f\u3000\u3000"},
    {L"s", L"\t\r  "},
    {L"w", L"09AZ__az"},
});

/// Java limits these to ASCII.
constexpr auto kPosixSets = std::to_array<CharacterSet>({
    {L"ASCII", L"\0\x7f"sv},
    {L"Alnum", L"09AZaz"},
    {L"Alpha", L"AZaz"},
    {L"Blank", L"\t\t  "},
    {L"Cntrl", L"\0\x1f\x7f\x7f"sv},
    {L"Digit", L"09"},
    {L"Graph", L"!~"},
    {L"Lower", L"az"},
    {L"Print", L" ~"},
    {L"Punct", L"!/:@[`{~"},
    {L"Space", L"\t\r  "},
    {L"Upper", L"AZ"},
    {L"XDigit", L"09AFaf"},
});

constexpr std::wstring_view kUnicodeCategories =
    L" L Ll Lm Lo Lt Lu M Mc Me Mn N Nd Nl No P Pc Pd Pe Pf Pi Po Ps S Sc Sk Sm So Z Zl Zp Zs Cc "
    L"Cf ";
constexpr std::wstring_view kDecimalDigits = L"0123456789";
constexpr std::wstring_view kAnyButLineEnd = L"[^\n\r\x85\u2028\u2029]";
constexpr std::wstring_view kBeforeLastLineEnd = L"(?=(?:\r\n|(?<!\r)\n|[\r\x85\u2028\u2029])?\\z)";

bool is_ascii_alphanumeric(wchar_t c) {
  return (c >= L'0' && c <= L'9') || (c >= L'A' && c <= L'Z') || (c >= L'a' && c <= L'z');
}

std::wstring pcre_literal(wchar_t character) {
  if (character > 0x7f || is_ascii_alphanumeric(character)) return {character};
  return {L'\\', character};
}

/// The items of a character class.
std::wstring pcre_ranges(std::wstring_view ranges, bool is_negated) {
  constexpr wchar_t kLastCharacter = 0x10ffff;
  std::wstring items;
  const auto add = [&](wchar_t first, wchar_t last) {
    if (first <= last) items += pcre_literal(first) + L'-' + pcre_literal(last);
  };
  wchar_t next = 0;
  for (std::size_t i = 0; i < ranges.size(); i += 2) {
    if (is_negated) {
      add(std::exchange(next, ranges[i + 1] + 1), ranges[i] - 1);
    } else {
      add(ranges[i], ranges[i + 1]);
    }
  }
  if (is_negated) add(next, kLastCharacter);
  return items;
}

class JavaTranslator {
 public:
  explicit JavaTranslator(std::wstring_view pattern) : pattern_(pattern), rest_(pattern) {}

  Result<std::wstring> run();

 private:
  /// An open group, or the whole pattern.
  struct Scope {
    bool ignores_case = false;
    bool dot_matches_all = false;
    bool is_lookaround = false;
    bool is_atomic = false;
    bool captures = false;
    bool has_inner_capture = false;
    bool has_empty_alternative = false;  // one of the earlier ones can match an empty string
    int required = 0;                    // the operands of this alternative that cannot
  };
  /// The syntax to which a quantifier would apply.
  struct Operand {
    bool is_group = false;
    bool has_inner_capture = false;
    bool may_be_empty = false;
  };
  /// One character, or the items of a class.
  struct Item {
    std::optional<wchar_t> character = {};
    std::wstring set = {};
  };

  std::wstring_view token() const {
    return pattern_.substr(token_, pattern_.size() - rest_.size() - token_);
  }
  bool take(std::wstring_view prefix);
  std::wstring_view take_while(std::wstring_view characters);
  Error refuse(std::string_view advice = {}) const;
  Status emit(std::wstring_view text, std::optional<Operand> operand = {});
  Status translate_next();
  Status translate_quotation();
  Status translate_quantifier();
  Status translate_class();
  Status open_group();
  Status set_flags(Scope& scope);
  Status close_group();
  Result<Item> take_item();
  Result<Item> take_hex(std::size_t digits);
  Result<Item> take_property(bool is_negated);

  const std::wstring_view pattern_;
  std::wstring_view rest_;
  std::size_t token_ = 0;  // the position of the syntax that is being read
  std::vector<Scope> scopes_{1};
  std::optional<Operand> operand_;
  std::wstring out_;
};

bool JavaTranslator::take(std::wstring_view prefix) {
  if (!rest_.starts_with(prefix)) return false;
  rest_.remove_prefix(prefix.size());
  return true;
}

std::wstring_view JavaTranslator::take_while(std::wstring_view characters) {
  const std::wstring_view taken = rest_.substr(0, rest_.find_first_not_of(characters));
  rest_.remove_prefix(taken.size());
  return taken;
}

Error JavaTranslator::refuse(std::string_view advice) const {
  return invalid_tls_setting(
      text("invalid pattern: {} is not supported at position {}; {}", encode_utf8(token()), token_,
           advice.empty() ? "correct it, or write it with simpler syntax" : advice));
}

Status JavaTranslator::emit(std::wstring_view text, std::optional<Operand> operand) {
  if (operand && !operand->may_be_empty) ++scopes_.back().required;
  out_ += text;
  operand_ = operand;
  return {};
}

Result<std::wstring> JavaTranslator::run() {
  while (!rest_.empty()) {
    token_ = pattern_.size() - rest_.size();
    ONCELOG_TRY(translate_next());
  }
  if (scopes_.size() > 1) return invalid_tls_setting("invalid pattern: a ) is missing");
  return out_;
}

Status JavaTranslator::translate_next() {
  if (rest_.find_first_of(L"*+?{") == 0) return translate_quantifier();
  if (take(L"\\Q")) return translate_quotation();
  if (take(L"[")) return translate_class();
  if (take(L"(")) return open_group();
  if (take(L")")) return close_group();
  if (take(L"|")) {
    if (std::exchange(scopes_.back().required, 0) == 0) scopes_.back().has_empty_alternative = true;
    return emit(L"|");
  }
  if (take(L"^") || take(L"\\A")) return emit(L"\\A");
  if (take(L"$") || take(L"\\Z")) return emit(kBeforeLastLineEnd);
  if (take(L"\\z")) return emit(L"\\z");
  if (take(L"."))
    return emit(scopes_.back().dot_matches_all ? L"[\\s\\S]" : kAnyButLineEnd, Operand());
  ONCELOG_TRY_ASSIGN(const Item item, take_item());
  return emit(item.character ? pcre_literal(*item.character) : L'[' + item.set + L']', Operand());
}

Status JavaTranslator::translate_quotation() {
  if (take(L"\\E")) return refuse("remove it");
  for (; !rest_.empty() && !take(L"\\E"); rest_.remove_prefix(1))
    ONCELOG_TRY(emit(pcre_literal(rest_.front()), Operand()));
  return {};
}

/// Java differs in repeated groups. It keeps inner captures when it backtracks, does not backtrack
/// between possessive iterations, and ends at an empty iteration even below the minimum.
Status JavaTranslator::translate_quantifier() {
  const wchar_t kind = rest_.front();
  rest_.remove_prefix(1);
  bool is_optional = kind == L'?' || kind == L'*';
  if (kind == L'{') {
    const std::wstring_view minimum = take_while(kDecimalDigits);
    if (take(L",")) take_while(kDecimalDigits);
    if (minimum.empty() || !take(L"}")) return refuse("write {MIN,MAX}, or \\{ for the character");
    is_optional = minimum.find_first_not_of(L'0') == std::wstring_view::npos;
  }
  const bool is_possessive = !take(L"?") && take(L"+");
  if (!operand_) return refuse("it must follow a character, a class or a group");
  if (operand_->is_group && is_possessive) return refuse("after a group, omit the last +");
  if (kind != L'?' && operand_->has_inner_capture)
    return refuse("write (?: for the groups inside the repeated one");
  if (kind != L'?' && operand_->may_be_empty)
    return refuse("a repeated group must match at least one character");
  if (is_optional && !operand_->may_be_empty) --scopes_.back().required;
  return emit(token());
}

Status JavaTranslator::translate_class() {
  const std::size_t begin = token_;
  std::wstring items = take(L"^") ? L"[^" : L"[";
  for (bool is_first = true; is_first || !take(L"]"); is_first = false) {
    token_ = rest_.empty() ? begin : pattern_.size() - rest_.size();
    if (rest_.empty()) return refuse("a ] is missing");
    if (take(L"[") || take(L"&&"))
      return refuse("list the characters, without a union or intersection of classes");
    ONCELOG_TRY_ASSIGN(const Item first, take_item());
    items += first.character ? pcre_literal(*first.character) : first.set;
    const bool is_range =
        rest_.size() > 1 && rest_[0] == L'-' && rest_[1] != L']' && rest_[1] != L'[';
    if (!first.character || !is_range) continue;
    take(L"-");
    ONCELOG_TRY_ASSIGN(const Item last, take_item());
    if (!last.character || *last.character < *first.character)
      return refuse("a range must lead to a later character");
    items += L'-' + pcre_literal(*last.character);
  }
  return emit(items + L']', Operand());
}

Status JavaTranslator::open_group() {
  Scope scope{scopes_.back().ignores_case, scopes_.back().dot_matches_all};
  if (take(L"?=") || take(L"?!") || take(L"?<=") || take(L"?<!")) {
    scope.is_lookaround = true;
  } else if (take(L"?>")) {
    scope.is_atomic = true;
  } else if (take(L"?<")) {
    const std::wstring_view name(rest_.begin(),
                                 std::ranges::find_if_not(rest_, is_ascii_alphanumeric));
    if (name.find_first_not_of(kDecimalDigits) != 0 || !take(name) || !take(L">"))
      return refuse("a group's name is a letter, followed by letters and digits");
    scope.captures = true;
  } else if (take(L"?")) {
    ONCELOG_TRY(set_flags(scope));
    if (take(L")")) {
      scopes_.back().ignores_case = scope.ignores_case;
      scopes_.back().dot_matches_all = scope.dot_matches_all;
      return emit(scope.ignores_case ? L"(?i)" : L"(?-i)");
    }
    scopes_.push_back(scope);
    take(L":");
    return emit(scope.ignores_case ? L"(?i:" : L"(?-i:");
  } else {
    scope.captures = true;
  }
  const auto is_final = [](const Scope& outer) { return outer.is_lookaround || outer.is_atomic; };
  if (scope.captures && std::ranges::any_of(scopes_, is_final))
    return refuse("write (?: inside a lookaround or an atomic group");
  scopes_.push_back(scope);
  return emit(token());
}

/// Reads up to the ':' or ')'.
Status JavaTranslator::set_flags(Scope& scope) {
  for (const bool is_on : {true, false}) {
    if (!is_on && !take(L"-")) break;
    for (const wchar_t flag : take_while(L"is"))
      (flag == L'i' ? scope.ignores_case : scope.dot_matches_all) = is_on;
  }
  if (rest_.find_first_of(L":)") == 0) return {};
  take(rest_.substr(0, 1));
  return refuse("the only flags are i and s");
}

Status JavaTranslator::close_group() {
  if (scopes_.size() == 1) return refuse("no group is open");
  const Scope closed = scopes_.back();
  scopes_.pop_back();
  if (closed.captures || closed.has_inner_capture) scopes_.back().has_inner_capture = true;
  if (closed.is_lookaround) return emit(L")");
  return emit(L")", Operand{true, closed.has_inner_capture,
                            closed.has_empty_alternative || closed.required == 0});
}

/// REQUIRES: the pattern has not ended.
Result<JavaTranslator::Item> JavaTranslator::take_item() {
  const bool is_escaped = take(L"\\");
  if (rest_.empty()) return refuse("write \\\\ for a backslash");
  const wchar_t character = rest_.front();
  rest_.remove_prefix(1);
  if (!is_escaped || !is_ascii_alphanumeric(character)) return Item{character};
  if (const std::size_t control = L"aefnrt"sv.find(character); control != std::wstring_view::npos)
    return Item{L"\a\x1b\f\n\r\t"sv[control]};
  if (character == L'x' || character == L'u') return take_hex(character == L'x' ? 2 : 4);
  if (character == L'p' || character == L'P') return take_property(character == L'P');
  for (const CharacterSet& set : kEscapedSets) {
    const bool is_negated = character == set.name.front() - (L'a' - L'A');
    if (is_negated || character == set.name.front())
      return Item{.set = pcre_ranges(set.ranges, is_negated)};
  }
  return refuse();
}

Result<JavaTranslator::Item> JavaTranslator::take_hex(std::size_t digits) {
  const std::wstring number(rest_.substr(0, digits));
  take(number);
  if (number.size() < digits ||
      number.find_first_not_of(L"0123456789abcdefABCDEF") != std::wstring::npos)
    return refuse("write \\xHH or \\uHHHH");
  const auto character = static_cast<wchar_t>(std::stoi(number, nullptr, 16));
  if (character >= 0xd800 && character <= 0xdfff) return refuse("write the character itself");
  return Item{character};
}

Result<JavaTranslator::Item> JavaTranslator::take_property(bool is_negated) {
  const bool has_braces = take(L"{");
  std::wstring name(rest_.substr(0, has_braces ? rest_.find(L'}') : 1));
  take(name);
  if (has_braces && !take(L"}")) return refuse("a } is missing");
  const bool ignores_case = scopes_.back().ignores_case;
  if (ignores_case && (name == L"Lower" || name == L"Upper")) name = L"Alpha";
  const auto* const set = std::ranges::find(kPosixSets, name, &CharacterSet::name);
  if (set != kPosixSets.end()) return Item{.set = pcre_ranges(set->ranges, is_negated)};
  const bool is_category = name.size() <= 2 && name.find(L' ') == std::wstring::npos &&
                           kUnicodeCategories.find(L' ' + name + L' ') != std::wstring_view::npos;
  if (!is_category)
    return refuse("use a POSIX class such as \\p{Lower}, or a category such as \\p{L}");
  if (ignores_case && (name == L"Ll" || name == L"Lu" || name == L"Lt")) name = L"L&";
  return Item{.set = (is_negated ? L"\\P{" : L"\\p{") + name + L'}'};
}

}  // namespace

Result<std::wstring> to_pcre_syntax(std::wstring_view pattern) {
  return JavaTranslator(pattern).run();
}

}  // namespace oncelog::tools::broker
