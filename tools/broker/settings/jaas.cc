// Follows java.io.StreamTokenizer, with which Kafka reads JAAS text.
#include "tools/broker/settings/jaas.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <utility>

#include "storage/internal/utf8.h"
#include "tools/broker/settings/settings_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

class JaasParser {
 public:
  explicit JaasParser(std::string_view config) : size_(config.size()), rest_(config) {}

  Result<JaasEntry> parse() && {
    JaasEntry entry;
    ONCELOG_TRY_ASSIGN(entry.module, take_word("a login module"));
    ONCELOG_TRY(take_flag());
    while (!take(';')) {
      if (rest_.empty()) return expected("a final ';'");
      ONCELOG_TRY_ASSIGN(const std::string name, take_word("NAME=\"VALUE\" or ';'"));
      if (!take('=')) return expected("'=' after the name of an option");
      ONCELOG_TRY_ASSIGN(std::string value, take_word("a value in straight quotes"));
      entry.options[name] = Secret(std::move(value));
    }
    skip_blanks();
    if (!rest_.empty()) return expected("nothing after ';', because only one module is allowed");
    return entry;
  }

 private:
  static bool is_word_letter(char letter) {
    const auto code = static_cast<unsigned char>(letter);
    return std::isalnum(code) != 0 || code >= 0x80 || std::string_view("._-$").contains(letter);
  }

  Error expected(std::string_view what) const {
    return make_error(ErrorCode::kInvalidArgument,
                      text("expected {} at character {}", what, size_ - rest_.size() + 1));
  }

  void skip_past(std::string_view end) {
    const std::size_t at = rest_.find(end, 2);
    rest_.remove_prefix(at == std::string_view::npos ? rest_.size() : at + end.size());
  }

  void skip_blanks() {
    while (!rest_.empty()) {
      if (rest_.starts_with("/*")) {
        skip_past("*/");
      } else if (rest_.starts_with("//")) {
        skip_past("\n");
      } else if (static_cast<unsigned char>(rest_.front()) <= ' ') {
        rest_.remove_prefix(1);
      } else {
        return;
      }
    }
  }

  bool take(char letter) {
    skip_blanks();
    if (!rest_.starts_with(letter)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  Status take_flag() {
    skip_blanks();
    const Error missing = expected("required, requisite, sufficient or optional");
    const Result<std::string> word = take_word("");
    const std::string flag = word.ok() ? lower_cased(*word) : "";
    if (flag == "required" || flag == "requisite" || flag == "sufficient" || flag == "optional")
      return {};
    return missing;
  }

  Result<std::string> take_word(std::string_view what) {
    skip_blanks();
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return take_quoted();
    const auto length =
        static_cast<std::size_t>(std::ranges::find_if_not(rest_, is_word_letter) - rest_.begin());
    // Typographic quotes would otherwise become part of a password.
    if (length == 0 || rest_.starts_with("\xE2\x80")) return expected(what);
    std::string word(rest_.substr(0, length));
    rest_.remove_prefix(length);
    return word;
  }

  Result<std::string> take_quoted() {
    const Error unclosed = expected("a closing quote for the one");
    const char quote = take_letter();
    std::string value;
    while (!rest_.empty() && rest_.front() != '\n' && rest_.front() != '\r') {
      const char letter = take_letter();
      if (letter == quote) return value;
      if (letter == '\\' && !rest_.empty()) {
        take_escape(value);
      } else {
        value += letter;
      }
    }
    return unclosed;
  }

  char take_letter() {
    const char letter = rest_.front();
    rest_.remove_prefix(1);
    return letter;
  }

  bool has_octal_digit() const {
    return !rest_.empty() && rest_.front() >= '0' && rest_.front() <= '7';
  }

  void take_escape(std::string& out) {
    if (!has_octal_digit()) {
      const char letter = take_letter();
      const std::size_t at = std::string_view("abfnrtv").find(letter);
      out += at == std::string_view::npos ? letter : std::string_view("\a\b\f\n\r\t\v")[at];
      return;
    }
    unsigned code = 0;
    for (int left = rest_.front() <= '3' ? 3 : 2; left > 0 && has_octal_digit(); --left)
      code = code * 8 + static_cast<unsigned>(take_letter() - '0');
    append_utf8(code, out);
  }

  const std::size_t size_;
  std::string_view rest_;
};

}  // namespace

Result<JaasEntry> parse_jaas(std::string_view config) {
  return JaasParser(config).parse();
}

}  // namespace oncelog::tools::broker
