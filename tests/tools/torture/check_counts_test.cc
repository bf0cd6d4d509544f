// A guarantee is counted where it is checked, and only there.
#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/torture/torture_world.h"
#include "tools/torture/txn/txn_history.h"

namespace oncelog::torture {
namespace {

TEST(CheckCounts, AnEmptyLogProvesNothingAboutItsRecords) {
  TortureWorld world(2);
  ASSERT_OK(world.plain(0));

  const CheckCounts checks = world.check(world.history(), Crash::kNone).checks;

  EXPECT_EQ(checks.of(Invariant::kDoesNotOpen), 2U);
  EXPECT_EQ(checks.of(Invariant::kAcknowledgedLost), 1U);
  EXPECT_EQ(checks.of(Invariant::kValueChanged), 1U);
  EXPECT_EQ(checks.of(Invariant::kCameBack), 0U);
  EXPECT_EQ(checks.of(Invariant::kDamageSilent), 0U);
}

TEST(CheckCounts, CountsEachRetryAndEachFencedAppend) {
  TortureWorld world(1);
  ASSERT_OK(world.data(0, 1));
  ASSERT_OK(world.retry(0, 1));
  ASSERT_OK(world.retry(0, 1));
  ASSERT_OK(world.send(0, world.batch(2, 1, 0)));
  ASSERT_FALSE(world.send(0, world.batch(2, 0, 1)).ok());

  const CheckCounts& checks = world.history().checks();

  EXPECT_EQ(checks.of(Invariant::kRetryMoved), 2U);
  EXPECT_EQ(checks.of(Invariant::kFencedWrote), 1U);
  EXPECT_EQ(checks.of(Invariant::kAckAfterError), 0U);
}

TEST(CheckCounts, CountsTransactionsWithRecordsByOutcome) {
  TxnHistory history;
  for (const TxnOutcome outcome :
       {TxnOutcome::kCommitted, TxnOutcome::kAborted, TxnOutcome::kOpen}) {
    const std::size_t txn = history.begin();
    history.add(txn, 0, std::to_string(txn));
    history.set_outcome(txn, outcome);
  }
  history.begin();

  CheckCounts checks;
  history.count_checks({{"0"}, {}}, checks);

  EXPECT_EQ(checks.of(Invariant::kTransactionSplit), 1U);
  EXPECT_EQ(checks.of(Invariant::kAbortedVisible), 2U);
}

}  // namespace
}  // namespace oncelog::torture
