// Groups of logs that a command opens and closes together.
#include "tools/common/partition/partition_writer.h"

#include <cerrno>
#include <functional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "txn/internal/many_logs.h"

namespace oncelog::tools {
namespace {

/// A store that is opened after a kill, with one record in each log.
class MaintenanceGroup : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(machine_.start({"/a"}));
    for (std::int32_t i = 0; i < 10; ++i) {
      names_.push_back({"t", i});
      places_.push_back({"/a", names_.back()});
      const auto log = machine_.store().open_log(names_.back(), {.retention_ms = 5}).value();
      ASSERT_OK(log->append_record({.value = "v"}));
    }
    machine_.options().maintenance = true;
    ASSERT_OK(machine_.start({"/a"}));
  }
  std::vector<MaintainedLog> open_all() {
    return open_group_for_maintenance(machine_.store(), machine_.io().files(), places_,
                                      std::identity());
  }

  oncelog::testing::SimMachine machine_;
  std::vector<TopicPartition> names_;
  std::vector<PartitionPlace> places_;
};

TEST_F(MaintenanceGroup, HasNoRetentionOrProducerExpiry) {
  for (const MaintainedLog& opened : open_all()) {
    ASSERT_OK(opened.log);
    EXPECT_EQ((*opened.log)->options().retention_ms, -1);
    EXPECT_EQ((*opened.log)->options().producer_expiration_ms, kUnlimited);
  }
}

TEST_F(MaintenanceGroup, OpensEachLogAloneAfterASharedFlushFailed) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "/a", .sys_errno = EIO}));

  for (const MaintainedLog& opened : open_all()) {
    ASSERT_OK(opened.log);
    EXPECT_EQ((*opened.log)->offsets().log_end, 1);
    ASSERT_EQ(opened.warnings.size(), 1U);
    EXPECT_TRUE(opened.warnings.front().contains("second attempt"));
  }
}

TEST_F(MaintenanceGroup, ReturnsTheErrorOfAnOpenForThatLogOnly) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kRead, .file = "/a/t-4/*.log", .times = -1}));

  const std::vector<MaintainedLog> opened = open_all();

  for (std::size_t i = 0; i < names_.size(); ++i)
    EXPECT_EQ(opened.at(i).log.ok(), i != 4) << i;
}

TEST_F(MaintenanceGroup, ReturnsTheErrorOfACloseForThatLogOnly) {
  const std::vector<MaintainedLog> opened = open_all();
  ASSERT_OK(opened.at(1).log.value()->close());
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kChange, .file = "/a/t-4/*", .times = -1}));

  const std::vector<Status> closed = close_logs_together(machine_.store(), names_);

  for (std::size_t i = 0; i < names_.size(); ++i) {
    EXPECT_EQ(closed.at(i).ok(), i != 4) << i;
    EXPECT_ERROR(ErrorCode::kNotOpen, machine_.store().find_log(names_[i]));
  }
}

}  // namespace
}  // namespace oncelog::tools
