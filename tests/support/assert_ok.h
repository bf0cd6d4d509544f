// Assertions on a Status or Result that print its error.
#pragma once

#include <gtest/gtest.h>

#include "oncelog/result.h"

namespace oncelog::testing {

template <class StatusOrResult>
::testing::AssertionResult is_ok(const StatusOrResult& result) {
  if (result.ok()) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << to_string(result.error());
}

template <class StatusOrResult>
::testing::AssertionResult fails_with(ErrorCode expected, const StatusOrResult& result) {
  if (!result.ok() && result.error().code == expected) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << "expected " << to_string(expected) << ", got "
                                       << (result.ok() ? "success" : to_string(result.error()));
}

}  // namespace oncelog::testing

// NOLINTBEGIN(readability-identifier-naming): named like GoogleTest's macros
#define ASSERT_OK(result) ASSERT_TRUE(::oncelog::testing::is_ok(result))
#define EXPECT_OK(result) EXPECT_TRUE(::oncelog::testing::is_ok(result))
#define EXPECT_ERROR(code, result) EXPECT_TRUE(::oncelog::testing::fails_with(code, result))
// NOLINTEND(readability-identifier-naming)
