// The software and hardware that a benchmark ran on.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tools/common/json.h"

namespace oncelog::tools::bench {

/// Names and values, in display order.
using Facts = std::vector<std::pair<std::string, std::string>>;

Json facts_json(const Facts& facts);
void print_facts(const Facts& facts);
void print_warnings(const std::vector<std::string>& warnings);

struct Environment {
  Facts facts;
  std::vector<std::string> warnings;

  /// oncelog's version, the date, the kernel and the CPU.
  static Environment of_machine();
  /// The same, with the storage under `directory`.
  static Environment of_directory(const std::string& directory);

  /// Adds the file system and device of `directory`, and a warning if they are not durable. The
  /// facts' names start with `owner`, which may be empty.
  void add_storage(std::string_view owner, const std::string& directory);
  /// States that the storage of a broker cannot be inspected from here.
  void add_unknown_storage(std::string_view owner);

  /// Prints the facts, the warnings and an empty line.
  void print() const;
  /// Returns `summary` with the members "environment" and "warnings".
  Json added_to(Json summary) const;
};

}  // namespace oncelog::tools::bench
