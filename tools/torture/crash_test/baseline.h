// The causes that a project has accepted: a text file with one id on each line.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

namespace oncelog::crash_test {

class Baseline {
 public:
  /// Ignores blank lines, comments from '#' on, and extra white space.
  /// Errors: an unreadable file; kInvalidArgument with the number of a line that is not an id.
  static Result<Baseline> load(const std::string& path);

  /// True if the id is listed, or if fixing a listed cause would remove its failure.
  bool accepts(std::string_view id) const;
  /// The entries that accept none of these ids.
  std::vector<std::string> unused_entries(const std::vector<std::string>& ids) const;

 private:
  std::set<std::string> entries_;
};

}  // namespace oncelog::crash_test
