// A log whose first records are in Apache Kafka's tiered storage must keep its log start offset.
#include <gtest/gtest.h>

#include "tests/txn/remote/tiered_node.h"

namespace oncelog::testing {
namespace {

/// As Kafka leaves it, the log starts at 0 and its first segment at 2.
class KafkaHistory : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(node_.log->assign_leader_epoch(0));
    node_.append_segments(2);
    ASSERT_OK(node_.machine.store().close());
    for (const char* const part : {"orders-0/00000000000000000000.", "orders-0/oncelog."}) {
      for (const std::string& path : node_.machine.paths_with(part))
        ASSERT_OK(node_.machine.disk().remove_file(path));
    }
    const std::string starts = "0\n1\norders 0 0\n";
    ASSERT_OK(node_.machine.disk().write_file(checkpoint_, std::as_bytes(std::span(starts))));
  }

  const std::string checkpoint_ = "/data/log-start-offset-checkpoint";
  TieredNode node_{std::make_shared<SimBucket>(), LogOptions{.retention_ms = -1}};
};

TEST_F(KafkaHistory, TheLogDoesNotOpenAsTiered) {
  ASSERT_OK(node_.machine.start({"/data"}));

  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               node_.machine.store().open_log(kTieredLog.name, tiered_options()));
}

TEST_F(KafkaHistory, ItsLeaderEpochsSufficeToRefuseTiering) {
  ASSERT_OK(node_.machine.disk().remove_file(checkpoint_));
  ASSERT_OK(node_.reopen());

  EXPECT_ERROR(ErrorCode::kInvalidArgument, node_.log->set_options(tiered_options()));
}

TEST_F(KafkaHistory, DeletingItAllowsTiering) {
  ASSERT_OK(node_.reopen());
  ASSERT_OK(node_.log->delete_records(1));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, node_.log->set_options(tiered_options()));

  ASSERT_OK(node_.log->delete_records(2));
  ASSERT_OK(node_.machine.store().close());

  ASSERT_OK(node_.reopen());
  ASSERT_OK(node_.log->set_options(tiered_options()));
  node_.tier();
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:3"}));
}

/// A tiered log has lost its first segment, which is uploaded. The parameter is whether the
/// checkpoint still has an entry for that segment's start.
class LostUploadedSegment : public ::testing::TestWithParam<bool> {
 protected:
  static LogOptions keeping_segments() {
    LogOptions options = tiered_options();
    options.local_retention_bytes = -1;
    options.local_retention_ms = -1;
    return options;
  }

  void SetUp() override {
    for (const LeaderEpoch epoch : {0, 1}) {
      ASSERT_OK(node_.log->assign_leader_epoch(epoch));
      node_.append_segments(1);
    }
    ASSERT_OK(node_.log->sync_remote());
    ASSERT_OK(node_.machine.store().close());
    lost_ = node_.machine.disk().read_file(segment_).value();
    ASSERT_OK(node_.machine.disk().remove_file(segment_));
    const std::string starts = GetParam() ? "0\n1\norders 0 0\n" : "0\n0\n";
    ASSERT_OK(node_.machine.disk().write_file("/data/log-start-offset-checkpoint",
                                              std::as_bytes(std::span(starts))));
  }

  const std::string segment_ = "/data/orders-0/00000000000000000000.log";
  const LogOptions untiered_{.remote_delete_on_disable = true};
  std::vector<std::byte> lost_;
  TieredNode node_{std::make_shared<SimBucket>(), keeping_segments()};
};

TEST_P(LostUploadedSegment, IsGivenUpWhenTieringIsTurnedOff) {
  ASSERT_OK(node_.reopen());
  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));

  ASSERT_OK(node_.log->set_options(untiered_));

  ASSERT_OK(node_.log->sync_remote());
  ASSERT_OK(node_.log->set_options(keeping_segments()));
  EXPECT_EQ(read_values(*node_.log, 2), (Values{"2:2", "3:3"}));
}

TEST_P(LostUploadedSegment, CanBePutBackWithItsEpochAfterAFailedSwitch) {
  ASSERT_OK(node_.reopen());
  for (const char* const file : {"oncelog.settings", "oncelog.manifest"}) {
    const std::string obstacle = std::string("/data/orders-0/oncelog.tmp.") + file;
    ASSERT_OK(node_.machine.io().files().make_directory(obstacle));
    ASSERT_FALSE(node_.log->set_options(untiered_).ok());
    ASSERT_OK(node_.machine.io().files().remove_directory(obstacle));
    ASSERT_OK(node_.log->set_options(keeping_segments()));
  }
  ASSERT_OK(node_.machine.store().close());

  ASSERT_OK(node_.machine.disk().write_file(segment_, lost_));
  ASSERT_OK(node_.reopen());
  ASSERT_OK(node_.log->set_options(untiered_));

  EXPECT_EQ(read_values(*node_.log, 0), (Values{"0:0", "1:1", "2:2", "3:3"}));
  EXPECT_EQ(node_.log->end_offset_for_epoch(0).value().end_offset, 2);
}

INSTANTIATE_TEST_SUITE_P(Checkpoint, LostUploadedSegment, ::testing::Bool());

}  // namespace
}  // namespace oncelog::testing
