// Finds the directories that a program treats alike, such as one for each topic or user.
//
// Siblings form a group if they get the same set of calls, on files with the same patterns. A
// directory that lacks a sync or has another file is therefore not in their group.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace oncelog::crash_test {

/// Ends the pattern of a file or directory that is named after the destination of its rename.
inline constexpr std::string_view kTemporarySuffix = "(temporary)";

/// The hashes of the calls on each pattern of a path.
using CallsByPattern = std::map<std::string, std::set<std::uint64_t>>;

/// One object serves all recordings of a run. A recording that ends at a fault lacks the later
/// calls of a directory, which must not change the ids of its causes.
class SiblingDirectories {
 public:
  /// Replaces the groups by those of another recording.
  void regroup(const CallsByPattern& calls);
  /// Equal for the same file in all directories of a group.
  std::uint64_t site_of(std::string_view pattern) const;
  /// Has "(any)" for a directory that is or was in the largest group of its siblings. The others
  /// keep their names, so that an id in a baseline does not accept the causes of two groups.
  std::string id_of(std::string_view pattern) const;

 private:
  struct Entry;
  using Group = std::map<std::string, const Entry*>;  // by path

  void group_children(const Group& parents);

  std::map<std::string, std::string> first_of_group_;  // by the path of each directory
  std::set<std::string> unnamed_;                      // the paths that end in "(any)" in an id
};

}  // namespace oncelog::crash_test
