// Arguments in the form that exec and posix_spawn take.
#pragma once

#include <string>
#include <vector>

namespace oncelog::tools::bench {

/// Null-terminated. Borrows `words`.
inline std::vector<char*> argument_vector(std::vector<std::string>& words) {
  std::vector<char*> pointers;
  pointers.reserve(words.size() + 1);
  for (std::string& word : words)
    pointers.push_back(word.data());
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace oncelog::tools::bench
