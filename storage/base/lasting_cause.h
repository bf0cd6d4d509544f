// Lets an operation that is retried report each cause of failure once.
#pragma once

#include <sstream>
#include <string>

#include "oncelog/result.h"

namespace oncelog {

/// The words of an error that stay the same while its cause does: all but numbers, object names
/// and fields such as RequestId=ID.
inline std::string lasting_cause_of(const Error& error) {
  std::string cause(to_string(error.code));
  std::istringstream words(to_string(error));
  for (std::string word; words >> word;) {
    if (word.find_first_of("0123456789/=") == std::string::npos) cause += word;
  }
  return cause;
}

}  // namespace oncelog
