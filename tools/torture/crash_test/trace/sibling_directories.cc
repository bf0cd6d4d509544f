// Builds the tree of all patterns, and compares its directories by a hash of their calls.
#include "tools/torture/crash_test/trace/sibling_directories.h"

#include <ranges>

#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {
namespace {

/// A directory is the same before and after its rename, so `name` and `path` have no suffixes.
struct PatternPart {
  std::string_view name;
  std::string_view suffix;
  std::string path;  ///< up to this part
};

std::vector<PatternPart> parts_of_pattern(std::string_view pattern) {
  std::vector<PatternPart> parts;
  for (const auto range : std::views::split(pattern, '/')) {
    const std::string_view whole(range.begin(), range.end());
    std::string_view name = whole;
    while (name.ends_with(kTemporarySuffix))
      name.remove_suffix(kTemporarySuffix.size());
    const std::string parent = parts.empty() ? "" : parts.back().path;
    parts.push_back({name, whole.substr(name.size()), parent + '/' + std::string(name)});
  }
  return parts;
}

std::uint64_t with_suffixes(std::uint64_t hash, const std::vector<PatternPart>& parts) {
  for (const PatternPart& part : parts)
    hash = combine_hashes(hash, part.suffix.size());
  return hash;
}

}  // namespace

/// An entry without children counts as a file.
struct SiblingDirectories::Entry {
  std::set<std::uint64_t> calls;
  std::map<std::string_view, Entry> children;

  /// Omits the names of subdirectories, which may vary as much as the entry's own.
  std::uint64_t signature() const {
    std::set<std::uint64_t> all = calls;
    for (const auto& [name, child] : children)
      all.insert(combine_hashes(child.signature(), child.children.empty() ? hash_of(name) : 0));
    std::uint64_t hash = 0;
    for (const std::uint64_t one : all)
      hash = combine_hashes(hash, one);
    return hash;
  }
};

void SiblingDirectories::regroup(const CallsByPattern& calls) {
  Entry root;
  for (const auto& [pattern, hashes] : calls) {
    const std::vector<PatternPart> parts = parts_of_pattern(pattern);
    Entry* entry = &root;
    for (const PatternPart& part : parts)
      entry = &entry->children[part.name];
    for (const std::uint64_t hash : hashes)
      entry->calls.insert(with_suffixes(hash, parts));
  }
  first_of_group_.clear();
  group_children({{"", &root}});
}

void SiblingDirectories::group_children(const Group& parents) {
  struct Siblings {
    Group members;
    std::set<std::string_view> names;
  };
  std::map<std::uint64_t, Siblings> by_signature;
  for (const auto& [path, parent] : parents) {
    for (const auto& [name, child] : parent->children) {
      if (child.children.empty()) continue;
      Siblings& siblings = by_signature[child.signature()];
      siblings.members.emplace(path + '/' + std::string(name), &child);
      siblings.names.insert(name);
    }
  }
  const Siblings* largest = nullptr;
  for (const auto& [signature, siblings] : by_signature) {
    for (const auto& [path, member] : siblings.members)
      first_of_group_[path] = siblings.members.begin()->first;
    if (siblings.names.size() > (largest != nullptr ? largest->names.size() : 1))
      largest = &siblings;
    group_children(siblings.members);
  }
  if (largest == nullptr) return;
  for (const auto& [path, member] : largest->members)
    unnamed_.insert(path);
}

std::uint64_t SiblingDirectories::site_of(std::string_view pattern) const {
  const std::vector<PatternPart> parts = parts_of_pattern(pattern);
  std::string path;
  for (const PatternPart& part : parts) {
    const auto first = first_of_group_.find(part.path);
    path = first != first_of_group_.end() ? first->second : path + '/' + std::string(part.name);
  }
  return with_suffixes(hash_of(path), parts);
}

std::string SiblingDirectories::id_of(std::string_view pattern) const {
  std::string id;
  for (const PatternPart& part : parts_of_pattern(pattern)) {
    if (!id.empty()) id += '/';
    id.append(unnamed_.contains(part.path) ? "(any)" : part.name).append(part.suffix);
  }
  return id;
}

}  // namespace oncelog::crash_test
