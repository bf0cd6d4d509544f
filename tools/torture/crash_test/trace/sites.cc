// A random name cannot be recognized reliably by its letters, so the use of the file decides too.
#include "tools/torture/crash_test/trace/sites.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>

#include "tools/common/text.h"

namespace oncelog::crash_test {
namespace {

constexpr std::size_t kRandomLettersMin = 6;  // as in mkstemp

enum class CharacterClass : std::uint8_t { kDigit, kLower, kUpper, kOther };

CharacterClass character_class(char c) {
  if (c >= '0' && c <= '9') return CharacterClass::kDigit;
  if (c >= 'a' && c <= 'z') return CharacterClass::kLower;
  return c >= 'A' && c <= 'Z' ? CharacterClass::kUpper : CharacterClass::kOther;
}

bool is_hexadecimal(std::string_view word) {
  return word.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

/// `before` is the pattern of the preceding part of the name.
bool looks_generated(std::string_view word, std::string_view before) {
  if (is_hexadecimal(word)) {
    const bool continues_uuid = word.size() == 4 && before.ends_with("*-");
    if (continues_uuid || word.size() >= kRandomLettersMin) return true;
  }
  std::size_t class_changes = 0;
  for (std::size_t at = 1; at < word.size(); ++at) {
    if (character_class(word[at]) != character_class(word[at - 1])) ++class_changes;
  }
  return class_changes > 3;
}

void append_to_pattern(char c, std::string& pattern) {
  const auto byte = static_cast<unsigned char>(c);
  if (character_class(c) == CharacterClass::kDigit) {
    if (!pattern.ends_with('*')) pattern += '*';
  } else if (byte <= ' ' || byte > '~' || c == '#' || c == '+' || c == '\\') {
    pattern += tools::text("%{:02X}", byte);
  } else {
    pattern += c;
  }
}

/// Libraries create their temporary files exclusively, and private or read-only.
bool is_like_mkstemp(const Operation& creation) {
  const mode_t mode = creation.attributes.mode;
  return creation.is_exclusive && ((mode & (S_IRWXG | S_IRWXO)) == 0 || (mode & S_IWUSR) == 0);
}

/// Follows a trace backwards, so that a temporary file can be named after its destination.
class PathPatterns {
 public:
  explicit PathPatterns(const Trace& trace) {
    for (const Operation& operation : trace.operations) {
      if (operation.kind == OperationKind::kCreate)
        may_be_random_[operation.path] = is_like_mkstemp(operation);
    }
  }

  std::string of(const std::string& path) const {
    if (const auto known = temporary_.find(path); known != temporary_.end()) return known->second;
    const auto created = may_be_random_.find(path);
    const bool may_be_random = created != may_be_random_.end() && created->second;
    const std::size_t slash = path.rfind('/');
    if (slash == std::string::npos) return name_pattern(path, may_be_random);
    const std::string name = path.substr(slash + 1);
    const bool is_hash_prefix = name.size() == 2 && is_hexadecimal(name);
    return of(path.substr(0, slash)) + '/' +
           (is_hash_prefix ? "*" : name_pattern(name, may_be_random));
  }

  void step_back_over(const Operation& operation) {
    constexpr std::string_view kSuffix = "(temporary)";
    if (operation.kind != OperationKind::kRename) return;
    temporary_.erase(operation.path);
    // A file that gets a suffix is being rotated or deleted.
    if (!operation.path.starts_with(operation.source))
      temporary_[operation.source] = of(operation.path).append(kSuffix);
  }

 private:
  std::map<std::string, bool> may_be_random_;     // by path
  std::map<std::string, std::string> temporary_;  // the patterns of paths that are renamed later
};

}  // namespace

std::string name_pattern(std::string_view name, bool may_be_random) {
  const auto is_in_word = [&](char c) {
    return character_class(c) != CharacterClass::kOther || (may_be_random && c == '_');
  };
  std::string pattern;
  while (!name.empty()) {
    const auto letters =
        static_cast<std::size_t>(std::ranges::find_if_not(name, is_in_word) - name.begin());
    const std::string_view word = name.substr(0, std::max<std::size_t>(letters, 1));
    name.remove_prefix(word.size());
    if ((may_be_random && letters >= kRandomLettersMin) || looks_generated(word, pattern)) {
      pattern += '*';
      continue;
    }
    for (const char c : word)
      append_to_pattern(c, pattern);
  }
  return pattern;
}

void add_patterns_to_sites(Trace& trace) {
  PathPatterns patterns(trace);
  auto fault = trace.possible_faults.rbegin();
  for (std::size_t point = trace.operations.size();; --point) {
    for (; fault != trace.possible_faults.rend() && fault->point == point; ++fault)
      fault->site = combine_hashes(fault->site, hash_of(patterns.of(fault->path)));
    if (point == trace.restart.value_or(trace.begin)) return;
    Operation& operation = trace.operations[point - 1];
    patterns.step_back_over(operation);
    const std::string pattern = patterns.of(operation.path);
    operation.site = combine_hashes(operation.site, hash_of(pattern));
    trace.file_patterns.try_emplace(operation.site, pattern);
  }
}

}  // namespace oncelog::crash_test
