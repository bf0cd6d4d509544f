// A random name cannot be recognized reliably by its letters, so the use of the file decides too.
#include "tools/torture/crash_test/trace/sites.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <vector>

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
    if (operation.kind != OperationKind::kRename) return;
    temporary_.erase(operation.path);
    // A file that gets a suffix is being rotated or deleted.
    if (!operation.path.starts_with(operation.source))
      temporary_[operation.source] = of(operation.path).append(kTemporarySuffix);
  }

 private:
  std::map<std::string, bool> may_be_random_;     // by path
  std::map<std::string, std::string> temporary_;  // the patterns of paths that are renamed later
};

/// The pattern of an operation's or a possible fault's path.
struct PatternUse {
  std::string pattern;
  std::uint64_t* site = nullptr;
  Operation* operation = nullptr;  ///< null for a fault
};

std::vector<PatternUse> uses_of_patterns(Trace& trace) {
  std::vector<PatternUse> uses;
  PathPatterns patterns(trace);
  auto fault = trace.possible_faults.rbegin();
  for (std::size_t point = trace.operations.size();; --point) {
    for (; fault != trace.possible_faults.rend() && fault->point == point; ++fault)
      uses.push_back({patterns.of(fault->path), &fault->site});
    if (point == trace.restart.value_or(trace.begin)) return uses;
    Operation& operation = trace.operations[point - 1];
    patterns.step_back_over(operation);
    uses.push_back({patterns.of(operation.path), &operation.site, &operation});
  }
}

/// Returns the pattern's key in `Trace::patterns`.
std::uint64_t add_pattern(Trace& trace, std::uint64_t site, const std::string& pattern) {
  return trace.patterns.try_emplace(combine_hashes(site, hash_of(pattern)), pattern).first->first;
}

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

std::string line_pattern(std::string_view line) {
  constexpr std::string_view kSpace = " \t\r";
  constexpr std::size_t kPatternBytesMax = 40;
  line.remove_prefix(std::min(line.find_first_not_of(kSpace), line.size()));
  if (line.empty()) return "(empty)";
  return name_pattern(line.substr(0, line.find_first_of(kSpace))).substr(0, kPatternBytesMax);
}

void add_patterns_to_sites(Trace& trace, SiblingDirectories& siblings) {
  const std::vector<PatternUse> uses = uses_of_patterns(trace);
  CallsByPattern calls;
  for (const PatternUse& use : uses) {
    if (use.operation == nullptr) continue;
    // Not the stack, which depends on the thread that happens to handle a directory.
    calls[use.pattern].insert(combine_hashes(hash_of(use.operation->call),
                                             static_cast<std::uint64_t>(use.operation->kind)));
  }
  siblings.regroup(calls);
  for (const auto& [pattern, site, operation] : uses) {
    if (operation != nullptr) {
      // A line's word is not in `site`: arbitrary words would multiply the states to be tested.
      const bool is_line = operation->kind == OperationKind::kLine;
      operation->plain_site = add_pattern(trace, *site, pattern);
      operation->grouped_site = add_pattern(
          trace, *site, is_line ? line_pattern(operation->data) : siblings.id_of(pattern));
    }
    *site = combine_hashes(*site, siblings.site_of(pattern));
  }
}

}  // namespace oncelog::crash_test
