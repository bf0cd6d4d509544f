// The torture of transactions: it runs clean, it repeats, and its oracle sees what it is there to
// see.
#include "tools/torture/txn/txn_run.h"

#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tools/torture/txn/txn_history.h"

namespace oncelog::torture {
namespace {

TEST(TxnTorture, ResendsTheBatchesOfALogThatItsSyncReloads) {
  TxnRunOptions options;
  options.seed = 585;
  EXPECT_TRUE(run_txn_seed(options).violations.empty());
}

TEST(TxnTorture, BreaksNoPromiseAndRepeatsFromItsSeed) {
  TxnRunResult all;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    TxnRunOptions options;
    options.seed = seed;

    const TxnRunResult run = run_txn_seed(options);

    ASSERT_TRUE(run.violations.empty()) << seed << ": " << run.violations[0].violation.what;
    EXPECT_GT(run.commits, 0U);
    EXPECT_EQ(run_txn_seed(options).trace_hash, run.trace_hash) << "seed " << seed;
    all.add(run);
  }
  EXPECT_GT(all.crashes, 20U);
  EXPECT_GE(all.journal_seeds, 10U);
  for (const JournalUse& use : {all.by_coordinator, all.by_producer}) {
    EXPECT_GT(use.commits_in_one_sync, 20U);
    EXPECT_GT(use.commits_in_several_syncs, 20U);
    EXPECT_GT(use.segment_failures, 0U);
    EXPECT_GT(use.journal_failures, use.segment_failures);
  }
}

TEST(TxnHistory, TellsPartsLeftoversAndStrangers) {
  TxnHistory history;
  const std::size_t committed = history.begin();
  const std::size_t aborted = history.begin();
  const std::size_t unknown = history.begin();
  history.set_outcome(committed, TxnOutcome::kCommitted);
  history.set_outcome(aborted, TxnOutcome::kAborted);
  history.set_outcome(unknown, TxnOutcome::kUnknown);
  history.add(committed, 0, "a");
  history.add(committed, 1, "b");
  history.add(aborted, 0, "c");
  history.add(unknown, 0, "d");
  history.add(unknown, 1, "e");

  EXPECT_TRUE(history.check({{"a"}, {"b"}}).empty());
  EXPECT_TRUE(history.check({{"a", "d"}, {"b", "e"}}).empty());
  EXPECT_EQ(history.check({{"a"}, {}}).size(), 1U) << "half of what was committed";
  EXPECT_EQ(history.check({{"a", "c"}, {"b"}}).size(), 1U) << "something aborted";
  EXPECT_EQ(history.check({{"a", "d"}, {"b"}}).size(), 1U) << "half of what nobody knows";
  EXPECT_EQ(history.check({{"a", "z"}, {"b"}}).size(), 1U) << "a value of nobody";
  EXPECT_EQ(history.check({{"a", "a"}, {"b"}}).size(), 2U) << "a value twice";
}

TEST(TxnHistory, NamesTheInvariantOfEachViolation) {
  TxnHistory history;
  const std::size_t committed = history.begin();
  const std::size_t aborted = history.begin();
  history.add(committed, 0, "a");
  history.add(committed, 1, "b");
  history.add(aborted, 0, "c");
  history.set_outcome(committed, TxnOutcome::kCommitted);
  history.set_outcome(aborted, TxnOutcome::kAborted);
  const auto first = [&](const TxnValues& shown) { return history.check(shown).at(0).invariant; };

  EXPECT_EQ(first({{}, {}}), Invariant::kAcknowledgedLost);
  EXPECT_EQ(first({{"a"}, {}}), Invariant::kTransactionSplit);
  EXPECT_EQ(first({{"a", "c"}, {"b"}}), Invariant::kAbortedVisible);
  EXPECT_EQ(first({{"a", "z"}, {"b"}}), Invariant::kValueChanged);
  EXPECT_EQ(first({{"a", "a"}, {"b"}}), Invariant::kSequenceTwice);
}

TEST(TxnHistory, HoldsLogsToWhatReadersSawBeforeEveryMarkerWasThere) {
  TxnHistory history;
  const std::size_t asked = history.begin();
  const std::size_t open = history.begin();
  history.add(asked, 0, "a");
  history.add(asked, 1, "b");
  history.add(open, 0, "c");
  history.set_outcome(asked, TxnOutcome::kUnknown);

  EXPECT_TRUE(history.see({{"a"}, {}}).empty());
  EXPECT_EQ(history.see({{"c"}, {}}).size(), 1U) << "nobody has ended it";

  EXPECT_TRUE(history.check({{"a"}, {"b"}}).empty());
  EXPECT_EQ(history.check({{}, {}}).size(), 1U) << "what readers saw is gone";
}

TEST(TxnHistory, IsTheSameFromItsEvents) {
  TxnHistory copy;
  TxnHistory history([&copy](const TxnEvent& event) {
    const std::optional<TxnEvent> read = txn_event_of(to_string(event));
    ASSERT_EQ(read, event);
    copy.record(*read);
  });
  const std::size_t txn = history.begin();
  history.add(txn, 2, "v");
  history.set_outcome(txn, TxnOutcome::kUnknown);

  history.settle({{}, {}, {"v"}});

  EXPECT_EQ(copy.outcome(txn), TxnOutcome::kCommitted);
  EXPECT_EQ(copy.values(), 1U);
  EXPECT_EQ(txn_event_of("txn 1 added 2"), std::nullopt);
  EXPECT_EQ(txn_event_of("something else"), std::nullopt);
}

}  // namespace
}  // namespace oncelog::torture
