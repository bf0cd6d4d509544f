// The corruption workload: what it draws, and that its model notices wrong records.
#include "tools/torture/sim/corruption_run.h"

#include <array>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tools/torture/corruption/log_model.h"
#include "tools/torture/sim/run.h"

namespace oncelog::torture::corruption {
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
    const Tally tally = run_corruption_workload({.seed = seed}).tally;
    ASSERT_EQ(tally.violations, 0U) << "seed " << seed << ": " << tally.failures[0].violation.what;
    for (const auto& [combination, count] : tally.combinations)
      missing.erase(combination);
  }

  EXPECT_EQ(missing, std::set<std::string>());
}

TEST(CorruptionWorkload, RunsInEverySeedOfTortureSimAndCountsItsStatesSeparately) {
  const Tally alone = run_seed({.seed = 2, .workloads = Workloads::kCorruption}).tally;

  EXPECT_GT(alone.corruption_states, 0U);
  EXPECT_EQ(alone.states, 0U);
  EXPECT_EQ(run_seed({.seed = 2}).tally.corruption_states, alone.corruption_states);
}

/// Offsets 0 to 4: a value, its tombstone, a committed record, its marker, and an open record.
class CorruptionModel : public ::testing::Test {
 protected:
  CorruptionModel() {
    for (const Entry& entry :
         {value_, tombstone_, committed_, Entry{Entry::Kind::kCommit, 7}, open_})
      model_.submit({entry});
    model_.acknowledge();
  }

  const Entry value_{.key = "a", .value = "1", .offset = 0};
  const Entry tombstone_{.key = "a", .offset = 1};
  const Entry committed_{.producer = 7, .key = "b", .value = "2", .offset = 2};
  const Entry open_{.producer = 7, .key = "b", .value = "3", .offset = 4};
  LogModel model_{true};
};

TEST_F(CorruptionModel, AcceptsACompactedLog) {
  EXPECT_FALSE(model_.check_complete({0, 4, {committed_}}).has_value());
}

TEST_F(CorruptionModel, ReportsAMissingCommit) {
  EXPECT_EQ(model_.check_complete({0, 4, {value_, tombstone_}}).value().invariant,
            Invariant::kAcknowledgedLost);
}

TEST_F(CorruptionModel, ReportsAValueThatOutlivesItsTombstone) {
  EXPECT_EQ(model_.check_complete({0, 4, {value_, committed_}}).value().invariant,
            Invariant::kCameBack);
}

TEST_F(CorruptionModel, ReportsARecordOfAnOpenTransaction) {
  EXPECT_EQ(model_.check_shown({0, 5, {open_}}).value().invariant, Invariant::kAbortedVisible);
}

TEST_F(CorruptionModel, ReportsALogThatEndsBeforeAnAcknowledgedRecord) {
  EXPECT_EQ(model_.settle(4).value().invariant, Invariant::kAcknowledgedLost);
}

}  // namespace
}  // namespace oncelog::torture::corruption
