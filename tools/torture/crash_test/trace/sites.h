// Groups the operations of a trace into call sites.
//
// In an interpreter all calls have similar stacks, so a site includes a pattern of the file's path.
// The pattern omits the parts that vary between runs: numbers, hashes and temporary names.
// Sibling directories that get the same calls share their sites.
#pragma once

#include <string>
#include <string_view>

#include "tools/torture/crash_test/trace/sibling_directories.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {

/// For example "segment-*.log". It has only printable ASCII characters, and no space, '#' or '+'.
/// With `may_be_random`, every word that mkstemp could have generated is replaced too.
std::string name_pattern(std::string_view name, bool may_be_random = false);

/// The pattern of a line's first word, which usually names the kind of acknowledgement. Never
/// empty.
std::string line_pattern(std::string_view line);

/// Adds the file's pattern to the site of each possible fault, and completes the sites of each
/// operation that the trace has not inherited from before its restart.
void add_patterns_to_sites(Trace& trace, SiblingDirectories& siblings);

}  // namespace oncelog::crash_test
