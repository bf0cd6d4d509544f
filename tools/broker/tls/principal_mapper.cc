// Parses the rules and applies the first that matches.
#include "tools/broker/tls/principal_mapper.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "tools/broker/tls/certificate.h"
#include "tools/broker/tls/java_pattern.h"
#include "tools/broker/tls/unicode.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

void skip_characters(std::string_view& rest, std::string_view set) {
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of(set)));
}

/// Takes the text up to the next slash that is not escaped, and skips the slash.
Result<std::wstring> take_rule_field(std::string_view& rest) {
  std::size_t end = 0;
  while (end < rest.size() && rest[end] != '/')
    end += rest[end] == '\\' ? 2U : 1U;
  if (end >= rest.size()) return invalid_tls_setting("a slash is missing");
  std::wstring field = decode_utf8(rest.substr(0, end));
  rest.remove_prefix(end + 1);
  return field;
}

}  // namespace

class PrincipalMapper::Rule {
 public:
  Rule(JavaPattern pattern, char flag) : pattern_(std::move(pattern)), flag_(flag) {}

  /// Takes one rule and the blanks after it. Returns null for DEFAULT.
  static Result<std::shared_ptr<const Rule>> take(std::string_view& rest) {
    constexpr std::string_view kDefault = "DEFAULT";
    constexpr std::string_view kRule = "RULE:";
    std::shared_ptr<const Rule> rule;
    if (rest.starts_with(kDefault)) {
      rest.remove_prefix(kDefault.size());
    } else if (rest.starts_with(kRule)) {
      rest.remove_prefix(kRule.size());
      ONCELOG_TRY_ASSIGN(const std::wstring pattern, take_rule_field(rest));
      ONCELOG_TRY_ASSIGN(const std::wstring replacement, take_rule_field(rest));
      ONCELOG_TRY_ASSIGN(JavaPattern compiled, JavaPattern::compile(pattern, replacement));
      const bool has_flag = rest.starts_with('L') || rest.starts_with('U');
      rule = std::make_shared<const Rule>(std::move(compiled), has_flag ? rest.front() : '\0');
      if (has_flag) rest.remove_prefix(1);
    } else {
      return invalid_tls_setting("expected DEFAULT or RULE:pattern/replacement/[LU]");
    }
    skip_characters(rest, " \t\r\n");
    if (!rest.empty() && rest.front() != ',')
      return invalid_tls_setting(text("expected a comma before '{}'", rest));
    return rule;
  }

  Result<std::optional<std::wstring>> apply(const std::wstring& subject) const {
    ONCELOG_TRY_ASSIGN(std::optional<std::wstring> name, pattern_.replace(subject));
    if (name && flag_ != '\0') name = flag_ == 'L' ? to_lower_case(*name) : to_upper_case(*name);
    return name;
  }

 private:
  const JavaPattern pattern_;
  const char flag_;
};

Result<PrincipalMapper> PrincipalMapper::parse(std::string_view rules) {
  PrincipalMapper mapper;
  while (true) {
    skip_characters(rules, ", \t\r\n");
    if (rules.empty()) return mapper;
    Result<std::shared_ptr<const Rule>> rule = Rule::take(rules);
    if (!rule.ok()) {
      return invalid_tls_setting(text("ssl.principal.mapping.rules, rule {}: {}",
                                      mapper.rules_.size() + 1, rule.error().message));
    }
    mapper.rules_.push_back(std::move(rule).value());
  }
}

Result<std::string> PrincipalMapper::map(const std::string& subject) const {
  const std::wstring characters = decode_utf8(subject);
  for (const std::shared_ptr<const Rule>& rule : rules_) {
    if (rule == nullptr) return subject;
    if (characters.size() > JavaPattern::kInputLengthMax) {
      return make_error(ErrorCode::kNotFound,
                        text("the subject {} is too long for ssl.principal.mapping.rules: {} "
                             "characters, limit {}",
                             quote_name(subject), characters.size(), JavaPattern::kInputLengthMax));
    }
    ONCELOG_TRY_ASSIGN(const std::optional<std::wstring> name, rule->apply(characters));
    if (name) return encode_utf8(*name);
  }
  return make_error(
      ErrorCode::kNotFound,
      text("no rule of ssl.principal.mapping.rules matches the subject {}", quote_name(subject)));
}

}  // namespace oncelog::tools::broker
