// Matches with fnmatch, escaping every special character except * and ?.
#include "storage/sim/glob.h"

#include <string>

#include <fnmatch.h>

namespace oncelog::sim {

std::string_view base_name(std::string_view path) {
  while (path.size() > 1 && path.back() == '/')
    path.remove_suffix(1);
  return path.substr(path.rfind('/') + 1);
}

bool glob_matches(std::string_view glob, std::string_view text) {
  std::string pattern;
  for (const char c : glob) {
    if (c == '[' || c == '\\') pattern += '\\';
    pattern += c;
  }
  return ::fnmatch(pattern.c_str(), std::string(text).c_str(), 0) == 0;
}

}  // namespace oncelog::sim
