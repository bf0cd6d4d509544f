// A log that stays in use after an I/O error has interrupted turning tiered storage on or off.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <memory>

#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

LogOptions untiered_options(bool may_delete) {
  LogOptions options = tiered_options();
  options.remote_storage_enable = false;
  options.remote_delete_on_disable = may_delete;
  return options;
}

class FailedSwitch : public ::testing::TestWithParam<FaultPoint> {
 protected:
  /// Fails each operation of the change in turn, on a log that has offsets 1 to 3.
  static void after_each_error(const LogOptions& from, const LogOptions& to,
                               const std::function<void(TieredNode&)>& check) {
    for (std::int64_t nth = 1;; ++nth) {
      SCOPED_TRACE(nth);
      TieredNode node(std::make_shared<SimBucket>(), from);
      node.append_segments(2);
      ASSERT_OK(node.log->delete_records(1));
      node.tier();
      node.machine.run_until_idle();
      ASSERT_OK(node.machine.faults().add({.on = GetParam(), .nth = nth}));
      if (node.log->set_options(to).ok()) {
        EXPECT_GT(nth, 2);
        return;
      }
      node.machine.faults().clear();
      check(node);
    }
  }
  static void expect_after_restart(TieredNode& node, Offset start, const Values& values) {
    node.machine.kill();
    ASSERT_OK(node.reopen());
    EXPECT_EQ(node.log->offsets().log_start, start);
    node.tier();
    EXPECT_EQ(read_values(*node.log, start), values);
  }

  const Values all_{"1:1", "2:2", "3:3"};
};

TEST_P(FailedSwitch, MaintenanceAfterEnablingKeepsTheLogStart) {
  after_each_error(untiered_options(false), tiered_options(), [&](TieredNode& node) {
    static_cast<void>(node.log->sync_remote());
    ASSERT_OK(node.log->apply_retention());

    expect_after_restart(node, 1, all_);
  });
}

TEST_P(FailedSwitch, ADeletionAfterEnablingIsDurable) {
  after_each_error(untiered_options(false), tiered_options(), [](TieredNode& node) {
    ASSERT_OK(node.log->delete_records(3));

    expect_after_restart(node, 3, {"3:3"});
  });
}

TEST_P(FailedSwitch, EnablingCanBeRepeatedOrUndone) {
  for (const LogOptions& next : {tiered_options(), untiered_options(false)}) {
    after_each_error(untiered_options(false), tiered_options(), [&](TieredNode& node) {
      ASSERT_OK(node.log->set_options(next));
      node.tier();

      EXPECT_EQ(node.log->offsets().local_start, next.remote_storage_enable ? 4 : 1);
      expect_after_restart(node, 1, all_);
    });
  }
}

TEST_P(FailedSwitch, DisablingIsReportedAsUndoneOnlyOnceThatIsStored) {
  after_each_error(tiered_options(), untiered_options(true), [&](TieredNode& node) {
    ASSERT_OK(node.machine.faults().add({.times = -1, .sys_errno = ENOSPC}));
    Status undone = node.log->set_options(tiered_options());
    node.machine.faults().clear();
    if (!undone.ok()) undone = node.log->set_options(tiered_options());
    ASSERT_OK(undone);

    expect_after_restart(node, 1, all_);
  });
}

TEST_P(FailedSwitch, DisablingDeletesNoLaterRecords) {
  after_each_error(tiered_options(), untiered_options(true), [](TieredNode& node) {
    node.append_segments(1);
    EXPECT_EQ(node.log->remote_state().last_sync.ok(), node.log->sync_remote().ok());
    ASSERT_OK(node.log->apply_retention());

    ASSERT_OK(node.reopen());
    EXPECT_EQ(read_values(*node.log, 4), (Values{"4:4", "5:5"}));
  });
}

TEST_P(FailedSwitch, AnUnsyncedUndoDoesNotCountAsStored) {
  after_each_error(tiered_options(), untiered_options(true), [&](TieredNode& node) {
    ASSERT_OK(node.machine.faults().add({.on = FaultPoint::kFsyncDir, .nth = 2}));
    static_cast<void>(node.log->set_options(tiered_options()));
    node.machine.faults().clear();
    ASSERT_OK(
        node.machine.faults().add({.file = "*oncelog.settings", .times = -1, .sys_errno = ENOSPC}));
    const Status undone = node.log->set_options(tiered_options());
    node.machine.faults().clear();
    if (!undone.ok()) {
      ASSERT_OK(node.log->set_options(tiered_options()));
    }

    node.machine.lose_power();
    expect_after_restart(node, 1, all_);
  });
}

TEST_P(FailedSwitch, ASwitchKeepsTheLogStartThatAFailedDeletionLeft) {
  for (const bool is_tiered : {false, true}) {
    TieredNode node(std::make_shared<SimBucket>(),
                    is_tiered ? tiered_options() : untiered_options(false));
    node.append_segments(2);
    if (!is_tiered) {
      ASSERT_OK(node.machine.faults().add({.on = FaultPoint::kFsync, .file = "oncelog.sidecar"}));
    }
    ASSERT_OK(node.machine.faults().add(
        {.on = GetParam(), .nth = is_tiered || GetParam() == FaultPoint::kWrite ? 2 : 1}));
    ASSERT_FALSE(node.log->delete_records(1).ok());
    const Offset start = node.log->offsets().log_start;
    const Values values = read_values(*node.log, start);

    ASSERT_OK(node.log->set_options(is_tiered ? untiered_options(true) : tiered_options()));

    expect_after_restart(node, start, values);
  }
}

TEST(UnfinishedSwitch, WarnsAndKeepsUploadedSegmentsUntilItIsUndone) {
  TieredNode node(std::make_shared<SimBucket>());
  node.append_segments(2);
  ASSERT_OK(node.log->sync_remote());
  const std::size_t warnings = node.count_events(StoreEvent::Kind::kWarning);
  ASSERT_OK(node.machine.faults().add({.file = "*oncelog.manifest"}));
  EXPECT_ERROR(ErrorCode::kIo, node.log->set_options(untiered_options(true)));

  EXPECT_EQ(node.count_events(StoreEvent::Kind::kWarning), warnings + 1);
  EXPECT_ERROR(ErrorCode::kBusy, node.log->remote_state().last_sync);
  EXPECT_EQ(node.log->apply_retention().value(), 0U);

  ASSERT_OK(node.log->set_options(tiered_options()));
  EXPECT_EQ(node.log->apply_retention().value(), 2U);
}

TEST(RefusedSwitch, LeavesLocalRetentionRunningOnAFullDisk) {
  TieredNode node(std::make_shared<SimBucket>());
  node.append_segments(2);
  ASSERT_OK(
      node.machine.faults().add({.file = "*oncelog.settings", .times = -1, .sys_errno = ENOSPC}));
  EXPECT_ERROR(ErrorCode::kDiskFull, node.log->set_options(untiered_options(true)));

  node.tier();

  EXPECT_EQ(node.log->offsets().local_start, 4);
}

INSTANTIATE_TEST_SUITE_P(At, FailedSwitch,
                         ::testing::Values(FaultPoint::kWrite, FaultPoint::kFsyncDir));

}  // namespace
}  // namespace oncelog::testing
