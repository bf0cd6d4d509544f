// The leader epoch history survives a failed write of its file.
#include <cerrno>
#include <cstdint>
#include <memory>

#include <gtest/gtest.h>

#include "tests/support/directory_image.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

/// Appends a batch in epoch 1 and one in epoch 2, whose file cannot be written `failures` times.
std::shared_ptr<Log> with_unsaved_epoch(SimStore& store, std::int64_t failures) {
  auto log = store.open_log();
  EXPECT_TRUE(log->assign_leader_epoch(1).ok());
  must_append(*log, make_batch({}));
  FaultRule full;
  full.on = FaultPoint::kWrite;
  full.file = "*leader-epoch-checkpoint";
  full.sys_errno = ENOSPC;
  full.times = failures;
  EXPECT_TRUE(store.faults().add(full).ok());
  EXPECT_FALSE(log->assign_leader_epoch(2).ok());
  must_append(*log, make_batch({}));
  return log;
}

TEST(LogEpochFile, IsWrittenAgainByTheFirstCommitAfterItsBackoff) {
  SimStore store;
  const auto log = with_unsaved_epoch(store, 1);

  store.io().clock().advance_ms(1000);
  must_append(*log, make_batch({}));
  store.io().executor().run_pending();

  const auto bytes = store.disk().read_file(log->directory() + "/leader-epoch-checkpoint");
  EXPECT_EQ(test::text_of(bytes.value()), "0\n2\n1 0\n2 1\n");
}

TEST(LogEpochFile, IsCompletedFromTheSegmentsIfItIsOlderThanTheSidecar) {
  for (const bool roll : {false, true}) {
    SimStore store;
    auto log = with_unsaved_epoch(store, -1);
    ASSERT_TRUE(!roll || log->roll().ok());
    ASSERT_TRUE(store.store().checkpoint().ok());
    store.io().executor().run_pending();
    store.faults().clear();

    log = store.kill_and_reopen(log);

    const LogState state = log->state().value();
    ASSERT_EQ(state.leader_epochs.size(), 2U) << "roll: " << roll;
    EXPECT_EQ(state.leader_epochs.back().start_offset, 1);
  }
}

}  // namespace
}  // namespace oncelog::testing
