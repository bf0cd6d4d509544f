// Names the log in errors from code that does not know it, such as the checks of settings.
#pragma once

#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// `Outcome` is a Status or a Result. An error that already has a path keeps it.
template <class Outcome>
Outcome with_log_name(const TopicPartition& name, Outcome outcome) {
  if (outcome.ok() || !outcome.error().path.empty()) return outcome;
  return std::move(outcome).error().at(to_string(name));
}

}  // namespace oncelog
