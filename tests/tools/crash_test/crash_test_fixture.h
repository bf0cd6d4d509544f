// Runs crash tests of shell commands, without time limits.
#pragma once

#include <limits>
#include <string>
#include <string_view>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tools/torture/crash_test/crash_test.h"
#include "tools/torture/crash_test/report/report.h"

namespace oncelog::crash_test {

/// Passes if `data` has the text of sample_writer.cc, or nothing was acknowledged.
inline constexpr const char* kSavedCheck = "! read -r line || grep -q saved data";

inline std::string sample_writer(std::string_view arguments) {
  return ONCELOG_SAMPLE_WRITER " " + std::string(arguments);
}

inline ::testing::AssertionResult has_text(const std::string& text, std::string_view part) {
  if (text.find(part) != std::string::npos) return ::testing::AssertionSuccess();
  return ::testing::AssertionFailure() << "no '" << part << "' in:\n" << text;
}

class CrashTestFixture : public ::testing::Test {
 protected:
  CrashTestFixture() {
    options_.keep = root_.path();
    options_.states = 60;
    options_.seconds = std::numeric_limits<double>::infinity();
    options_.workload_ms = options_.check_ms = 600'000;
    options_.on_progress = [](std::string_view) {};
    options_.on_warning = [](const std::string&) {};
  }

  /// The text report, or the error. The result is kept in `result_`.
  std::string run(const std::string& workload, const std::string& check) {
    options_.workload = workload;
    options_.check = check;
    const Result<TestResult> outcome = run_crash_test(options_);
    if (!outcome.ok()) return "error: " + to_string(outcome.error());
    result_ = *outcome;
    return Report{options_, result_}.text();
  }

  test::TempDirectory root_;
  TestOptions options_;
  TestResult result_;
};

}  // namespace oncelog::crash_test
