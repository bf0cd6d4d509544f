// A power loss during retention can keep any subset of the segments below the log start offset.
#include <gtest/gtest.h>

#include "tests/recovery/log_image.h"

namespace oncelog::test {
namespace {

/// Has the segments 0 and 3. The sidecar's checkpoint is in the missing segment 1.
Result<LoadedLog> recover_without_checkpoint_segment(Offset log_start) {
  LogImage image;
  image.add();
  image.roll();
  image.add();
  image.checkpoint(kWindow);
  image.add();
  image.roll();
  image.add();
  image.remove(1);
  CheckpointedState checkpointed = root_at(3);
  checkpointed.log_start = checkpointed.log_start_max = log_start;
  RecoverOptions options = small_options();
  options.sole_writer = true;
  return recover_on(image, checkpointed, options);
}

TEST(InterruptedDeletion, MayKeepASegmentBeforeTheDeletedOneOfTheCheckpoint) {
  const Result<LoadedLog> log = recover_without_checkpoint_segment(3);

  ASSERT_TRUE(log.ok()) << to_string(log.error());
  EXPECT_EQ(log->log_start, 3);
  EXPECT_EQ(log->log_end, 4);
}

TEST(InterruptedDeletion, DoesNotExplainAMissingSegmentAtTheLogStart) {
  const Result<LoadedLog> log = recover_without_checkpoint_segment(1);

  ASSERT_FALSE(log.ok());
  EXPECT_EQ(log.error().code, ErrorCode::kDamaged);
}

}  // namespace
}  // namespace oncelog::test
