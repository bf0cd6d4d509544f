// Decides which failures of an operation that is retried are worth logging.
#pragma once

#include <string>
#include <utility>

#include "oncelog/result.h"

#include "storage/base/lasting_cause.h"

namespace oncelog::tools {

/// Whether `error` has another cause than `last`, which it updates.
inline bool is_new_cause(const Error& error, std::string& last) {
  const std::string cause = lasting_cause_of(error);
  return std::exchange(last, cause) != cause;
}

}  // namespace oncelog::tools
