// Isolation::kUnsynced: what it shows before a sync, and what a leader gives up for that.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class UnsyncedFetch : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  void SetUp() override {
    machine_.options().commit = GetParam();
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, {.visibility = Visibility::kEmbedder}).value();
    ASSERT_OK(log_->assign_leader_epoch(3));
    must_append(*log_, make_batch({}));
  }
  void TearDown() override { machine_.on_operation(nullptr); }

  void fetch_unsynced() {
    const LogOffsets offsets = log_->offsets();
    if (offsets.unsynced_end <= std::max(offsets.durable_end, fetched_end_)) return;
    const Offset from = std::exchange(fetched_end_, offsets.unsynced_end);
    const Result<FetchPage> page =
        log_->fetch({.offset = from, .isolation = Isolation::kUnsynced}, buffer_);
    ASSERT_OK(page);
    EXPECT_EQ(page->next_offset, fetched_end_);
    EXPECT_EQ(log_->end_offset_for_epoch(3)->end_offset, fetched_end_);
  }
  /// Fetches before each I/O operation. A disk read would be one too.
  void follow() {
    machine_.on_operation([this](const SimOperation&) { fetch_unsynced(); });
  }
  /// Fails every write of a batch. With the journal, the batch is readable until then.
  void discard_batch(bool is_followed) {
    ASSERT_OK(machine_.faults().add({.times = -1, .sys_errno = ENOMEM}));
    std::optional<Result<AppendResult>> appended;
    log_->append(make_batch({}), {}, [&](Result<AppendResult> result) { appended = result; });
    while (!appended) {
      machine_.store().poll(1'000'000);
      if (is_followed) fetch_unsynced();
    }
    ASSERT_FALSE(appended->ok());
    machine_.faults().clear();
    ASSERT_OK(log_->flush());
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
  FetchBuffer buffer_;
  Offset fetched_end_ = 1;
};
INSTANTIATE_TEST_SUITE_P(Commits, UnsyncedFetch,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

TEST_P(UnsyncedFetch, ShowsABatchBeforeItIsDurable) {
  follow();
  must_append(*log_, make_batch({.count = 2}));
  EXPECT_EQ(fetched_end_, 3);
}

/// Without a journal, a batch whose write fails is never readable.
using JournaledUnsyncedFetch = UnsyncedFetch;
INSTANTIATE_TEST_SUITE_P(Commits, JournaledUnsyncedFetch,
                         ::testing::Values(CommitStrategy::kSharedJournal));

TEST_P(JournaledUnsyncedFetch, ALogThatDiscardsAFetchedBatchResignsUntilANewEpoch) {
  std::optional<Result<WaitOutcome>> polled;
  log_->when_replicated(0, 3, -1, [&](Result<WaitOutcome> outcome) { polled = outcome; });
  discard_batch(true);
  machine_.run_until_idle();
  ASSERT_GT(fetched_end_, log_->offsets().unsynced_end);

  EXPECT_EQ(refusal(*log_, make_batch({})), ErrorCode::kNotLeader);
  ASSERT_TRUE(polled && !polled->ok());
  EXPECT_EQ(polled->error().code, ErrorCode::kNotLeader);
  EXPECT_EQ(log_->assign_leader_epoch(3).error().code, ErrorCode::kFencedLeaderEpoch);
  ASSERT_OK(log_->assign_leader_epoch(4));
  EXPECT_EQ(must_append(*log_, make_batch({})), 1);
  EXPECT_EQ(log_->end_offset_for_epoch(3)->end_offset, 1);
}

TEST_P(UnsyncedFetch, ALogKeepsItsEpochIfNobodyFetchedWhatItDiscards) {
  discard_batch(false);
  EXPECT_EQ(must_append(*log_, make_batch({})), 1);
}

TEST_P(UnsyncedFetch, NeverShowsAMarkerBeforeItsDecisionIsDurable) {
  const auto coordinator =
      TransactionCoordinator::open(machine_.shared_store(), {.partitions = 1}).value();
  const auto producer =
      Producer::open({machine_.shared_store(), coordinator}, {.transactional_id = "id"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"t", 0}, {.value = "a"}));
  ASSERT_OK(producer->flush());
  const auto state_log = machine_.store().find_log({"__transaction_state", 0}).value();
  ASSERT_OK(state_log->flush());
  const Offset decision = state_log->offsets().log_end;
  machine_.on_operation([&](const SimOperation&) {
    if (log_->offsets().unsynced_end <= 2) return;
    EXPECT_GT(state_log->offsets().durable_end, decision);
  });

  ASSERT_OK(producer->commit());

  machine_.on_operation(nullptr);
  EXPECT_EQ(log_->offsets().unsynced_end, 3);
}

}  // namespace
}  // namespace oncelog::testing
