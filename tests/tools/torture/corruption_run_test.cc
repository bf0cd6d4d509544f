// The corruption subset of the simulated store, and the combinations that it draws.

#include <array>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tools/torture/sim/run.h"

namespace oncelog::torture {
namespace {

std::set<std::string> required_combinations() {
  const std::array<std::string, 6> operations{"compaction", "retention", "truncation",
                                              "move",       "backup",    "scrub"};
  std::set<std::string> required;
  for (const std::string& operation : operations) {
    for (const char* const other : {"compaction", "retention", "truncation", "backup", "scrub"})
      required.insert(operation + " during " + other);
    required.insert(operation + " during move");
    required.insert("corruption during " + operation);
    for (const char* const fault : {"payload", "base_offset", "emptied", "two corrupt files"})
      required.insert(operation + " with " + fault);
  }
  for (const std::string operation : {"compaction", "move", "backup", "repair", "replacement"}) {
    required.insert(operation + " with corrupt __consumer_offsets");
    required.insert(operation + " with corrupt __transaction_state");
  }
  required.insert("repair --cut with two corrupt files");
  required.insert("replacement with two corrupt files");
  return required;
}

TEST(CorruptionWorkload, PassesWithEveryOperationOnCorruptFilesAndDuringEveryOther) {
  std::set<std::string> missing = required_combinations();

  for (std::uint64_t seed = 1; seed <= 400 && !missing.empty(); ++seed) {
    const Tally tally = run_seed({.seed = seed, .workloads = Workloads::kCorruption}).tally;
    ASSERT_EQ(tally.violations, 0U) << "seed " << seed << ": " << tally.failures[0].violation.what;
    for (const auto& [combination, count] : tally.combinations)
      missing.erase(combination);
  }

  EXPECT_EQ(missing, std::set<std::string>());
}

}  // namespace
}  // namespace oncelog::torture
