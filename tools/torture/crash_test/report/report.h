// The result of `torture run` as text, JSON and HTML.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/common/json.h"
#include "tools/torture/crash_test/crash_test.h"

namespace oncelog::crash_test {

enum class Outcome : std::uint8_t {
  kPassed,
  kFailed,
  kInconclusive,  ///< interrupted, or with a gap that is not tolerated
};

struct Report {
  const TestOptions& options;
  const TestResult& result;

  Outcome outcome() const;
  bool is_accepted(const Gap& gap) const;
  /// The gap's remedy, or a note that it is accepted.
  std::string advice(const Gap& gap) const;
  /// For example "power loss on ext4".
  std::string method() const;
  /// The causes with their stacks, and the results of the replays. Lines end with a newline.
  std::string diagnosis(const CheckFailure& failure) const;
  /// Empty for methods other than kSystemCalls.
  std::string coverage() const;
  /// Explains that the setup is not crashed. Empty if the run had none.
  std::string setup_note() const;
  /// Empty if no state was kept.
  std::string repeat_command(const CheckFailure& failure) const;
  /// The entries of the baseline that no failure needed.
  std::vector<std::string> unused_baseline() const;

  std::string text() const;
  tools::Json json() const;
};

/// One page that needs no script or network.
std::string html_page(const Report& report);

}  // namespace oncelog::crash_test
