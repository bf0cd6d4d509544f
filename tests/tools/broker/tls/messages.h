// Assertions on the text of errors and log lines.
#pragma once

#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "oncelog/result.h"

namespace oncelog::tools::broker {

inline ::testing::AssertionResult has_text(std::string_view whole, std::string_view part) {
  if (whole.contains(part)) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << '"' << whole << "\" lacks \"" << part << '"';
}

template <class StatusOrResult>
std::string outcome_of(const StatusOrResult& result) {
  return result.ok() ? "ok" : to_string(result.error());
}

}  // namespace oncelog::tools::broker
