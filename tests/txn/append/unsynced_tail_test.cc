// The limit on unsynced bytes, and what crashes and failed syncs can do to the unsynced tail.
#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kTailLimit = 4096;

LogOptions with_tail_limit() {
  LogOptions options;
  options.unsynced_bytes_max = kTailLimit;
  return options;
}

/// One replica append with a batch for each value size.
Buffer replica_batches(Offset offset, const std::vector<std::size_t>& sizes) {
  Buffer all;
  for (const std::size_t size : sizes)
    all = joined(all, numbered(make_batch({.value = std::string(size, 'x')}), offset++));
  return all;
}

/// The parameter selects the shared journal.
class UnsyncedTail : public ::testing::TestWithParam<bool> {
 protected:
  void open(const LogOptions& options) {
    store_.kill();
    store_.use_journal(GetParam());
    store_.open();
    log_ = store_.open_log(options);
    must_append(*log_, make_batch({}));
  }

  /// Queues the appends together, so that they can share writes.
  void append_all(const std::vector<std::vector<std::size_t>>& appends) {
    Offset end = log_->offsets().log_end;
    for (const std::vector<std::size_t>& sizes : appends) {
      log_->append(replica_batches(end, sizes), as_replica(), [this](const auto& result) {
        ASSERT_OK(result);
        acknowledged_end_ = result->last_offset + 1;
      });
      end += std::ssize(sizes);
    }
    ASSERT_OK(log_->flush());
    store_.store().poll();
    EXPECT_EQ(acknowledged_end_, end);
  }

  /// Loses power in several ways before each sync of the appends.
  void expect_recovery_during(const std::vector<std::vector<std::size_t>>& appends) {
    std::vector<std::pair<std::shared_ptr<SimDisk>, Offset>> states;
    store_.io().on_operation([&](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kSync)
        states.emplace_back(store_.disk().clone(), acknowledged_end_);
    });
    append_all(appends);
    store_.io().on_operation(nullptr);
    ASSERT_FALSE(states.empty());
    for (const auto& [disk, acknowledged_end] : states) {
      for (std::uint64_t seed = 1; seed <= 16; ++seed) {
        const std::shared_ptr<SimDisk> crashed = disk->clone();
        crashed->power_cut(seed % 2 == 0 ? PowerCut::kSubset : PowerCut::kTorn, seed);
        SimStore restarted(crashed);
        const std::shared_ptr<Log> log = restarted.open_log();
        ASSERT_NE(log, nullptr) << seed;
        EXPECT_GE(log->offsets().log_end, acknowledged_end) << seed;
      }
    }
  }

  SimStore store_;
  std::shared_ptr<Log> log_;
  Offset acknowledged_end_ = 1;
};

INSTANTIATE_TEST_SUITE_P(, UnsyncedTail, ::testing::Bool());

TEST_P(UnsyncedTail, SurvivesPowerLossInAnAppendOfManyBatches) {
  open(with_tail_limit());
  expect_recovery_during({std::vector<std::size_t>(30, 700)});
}

TEST_P(UnsyncedTail, SurvivesPowerLossInALargeBatchBetweenSmallOnes) {
  open(with_tail_limit());
  expect_recovery_during({{500}, {500, 9000, 500, 500}, {9000}, {500}, {500}});
}

TEST_P(UnsyncedTail, SurvivesPowerLossInLargeAppendsThatRoll) {
  LogOptions options = with_tail_limit();
  options.segment_bytes = 12'000;
  open(options);
  expect_recovery_during({{3000, 3000, 3000}, {9000}, {500}, {3000, 3000}});
}

TEST_P(UnsyncedTail, SurvivesPowerLossInAZeroFilledSegment) {
  LogOptions options = with_tail_limit();
  options.zero_ahead_commits = 0;
  open(options);
  expect_recovery_during({std::vector<std::size_t>(7, 450), std::vector<std::size_t>(20, 450)});
}

TEST_P(UnsyncedTail, NeverExceedsALoweredLimit) {
  open({});
  ASSERT_OK(log_->set_options(with_tail_limit()));
  std::int64_t unsynced = 0;
  std::int64_t most = 0;
  store_.io().on_operation([&](const SimOperation& operation) {
    if (!operation.path.ends_with(".log")) return;
    if (operation.kind == SimOperationKind::kWrite) unsynced += operation.bytes;
    if (operation.kind == SimOperationKind::kSync) unsynced = 0;
    most = std::max(most, unsynced);
  });

  append_all({{20'000}, {3000, 3000, 9000}});
  store_.io().on_operation(nullptr);

  EXPECT_EQ(most, kTailLimit);
  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), (Offsets{0, 1, 2, 3, 4}));
}

TEST_P(UnsyncedTail, ASmallAppendAfterASplitOneIsDurable) {
  open(with_tail_limit());
  append_all({{3000, 9000, 100}});
  must_append(*log_, make_batch({}));

  restart(store_, log_, Restart::kPower);

  EXPECT_EQ(read_offsets(*log_, Isolation::kReadCommitted), (Offsets{0, 1, 2, 3, 4}));
}

TEST_P(UnsyncedTail, AFullDiskRejectsASplitAppendAsAWhole) {
  open(with_tail_limit());
  FaultRule full;
  full.on = FaultPoint::kWrite;
  full.file = "*.log";
  full.nth = 3;
  full.sys_errno = ENOSPC;
  ASSERT_OK(store_.faults().add(full));

  EXPECT_EQ(refusal(*log_, replica_batches(1, {3000, 3000, 3000}), as_replica()),
            ErrorCode::kDiskFull);

  ASSERT_OK(log_->flush());
  restart(store_, log_, Restart::kPower);
  EXPECT_EQ(log_->offsets().log_end, 1);
}

/// Fails the `nth` sync of a large batch, restarts the process, appends and then loses power.
void expect_durable_after_failed_sync(int nth, bool looks_like_kafka) {
  SimStore store;
  const LogOptions options = nth == 1 ? LogOptions{} : with_tail_limit();
  std::shared_ptr<Log> log = store.open_log(options);
  FaultRule failure;
  failure.on = FaultPoint::kFsync;
  failure.file = "*.log";
  failure.nth = nth;
  ASSERT_OK(store.faults().add(failure));
  ASSERT_FALSE(log->append(make_batch({.value = std::string(70'000, 'x')})).ok());
  if (looks_like_kafka) {
    const auto index = store.io().files().open(store.file(0, ".index"), OpenMode::kCreate);
    ASSERT_OK((*index)->truncate(4096));
  }

  store.kill_and_reopen(log, options);
  const Offset last = must_append(*log, make_batch({}));
  restart(store, log, Restart::kPower, options);

  ASSERT_NE(log, nullptr);
  EXPECT_EQ(std::ssize(read_offsets(*log, Isolation::kReadCommitted)), last + 1);
}

TEST(FailedSync, OfAnyPieceOfALargeBatchLosesNoLaterAppend) {
  for (int nth = 2; nth <= 18; ++nth)
    expect_durable_after_failed_sync(nth, false);
}

TEST(FailedSync, LosesNoLaterAppendDespiteSignsOfAnotherWriter) {
  expect_durable_after_failed_sync(1, true);
}

}  // namespace
}  // namespace oncelog::testing
