// How periodic work reports its failures, backs off and resumes.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "storage/segment/derived_file.h"
#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/compaction/compaction_support.h"
#include "tests/txn/compaction/slow_pass.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

class BackgroundWork : public ::testing::Test {
 protected:
  using Kind = StoreEvent::Kind;

  void SetUp() override {
    StoreOptions& options = machine_.options();
    options.background = true;
    options.compaction_interval_ms = options.retention_interval_ms = 1'000;
    options.reserve_bytes = 256 << 10;
    ASSERT_OK(machine_.start({"data"}));
    log_ = open_filled("t");
  }
  std::shared_ptr<Log> open_filled(const std::string& topic) {
    std::shared_ptr<Log> log = machine_.store().open_log({topic, 0}, compacted_options()).value();
    fill(*log);
    return log;
  }
  static void fill(Log& log) {
    for (int i = 0; i < 20; ++i)
      put(log, std::to_string(i / 2), std::string(200, 'x'));
    EXPECT_OK(log.roll());
  }
  void fail(FaultPoint point, const std::string& file, int sys_errno = EIO) {
    ASSERT_OK(
        machine_.faults().add({.on = point, .file = file, .times = -1, .sys_errno = sys_errno}));
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < 4 * seconds; ++i) {
      machine_.io().clock().advance_ms(250);
      machine_.store().poll();
      while (machine_.store().poll() > 0) {
      }
    }
  }
  std::int64_t events(Kind kind, const std::string& text = "") const {
    return std::ranges::count_if(machine_.events(), [&](const StoreEvent& event) {
      return event.kind == kind && event.message.contains(text);
    });
  }
  /// The metric of the log t-0.
  int failures(const std::string& task) {
    const std::string page = machine_.store().metrics_text().value();
    const std::string series =
        R"(oncelog_log_maintenance_failures{topic="t",partition="0",task=")" + task + "\"} ";
    const std::size_t at = page.find(series);
    return at == std::string::npos ? 0 : std::stoi(page.substr(at + series.size()));
  }
  void keep_all() { ASSERT_OK(log_->configure({{"cleanup.policy", "delete"}})); }
  void expire_all() {
    ASSERT_OK(log_->configure({{"cleanup.policy", "delete"}, {"retention.bytes", "0"}}));
  }
  void expect_one_event_and_retries(const std::string& task) {
    pass_seconds(100);
    EXPECT_GE(failures(task), 5);
    EXPECT_LE(failures(task), 13);
    machine_.faults().clear();
    pass_seconds(35);
    EXPECT_EQ(failures(task), 0);
    EXPECT_EQ(events(Kind::kFailed), 1);
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(BackgroundWork, CompactionBacksOffUpToFiveMinutes) {
  fail(FaultPoint::kWrite, "*.cleaned", ENOSPC);

  pass_seconds(1000);  // attempts after about 0, 5, 15, 35, 75, 155, 315, 615 and 915 s

  EXPECT_EQ(machine_.faults().hits(), 9);
  EXPECT_EQ(failures("compaction"), 9);
  EXPECT_EQ(events(Kind::kWarning, "cannot compact"), 1);
  EXPECT_TRUE(machine_.paths_with(".cleaned").empty());
}

TEST_F(BackgroundWork, ReportsEachCauseOnceUntilASuccess) {
  for (const int cause : {EIO, EACCES, EIO}) {
    fail(FaultPoint::kWrite, "*.cleaned", cause);
    pass_seconds(15);
    machine_.faults().clear();
  }
  EXPECT_EQ(failures("compaction"), 4);
  EXPECT_EQ(events(Kind::kFailed), 2);
  pass_seconds(45);
  EXPECT_EQ(contents_of(*log_).size(), 10U);

  fail(FaultPoint::kWrite, "*.cleaned");
  fill(*log_);
  pass_seconds(3);

  EXPECT_EQ(events(Kind::kFailed), 3);
}

TEST_F(BackgroundWork, ABackoffDelaysNoOtherLogOrTask) {
  fail(FaultPoint::kWrite, "data/t-0/*.cleaned");
  pass_seconds(45);
  ASSERT_EQ(failures("compaction"), 4);

  const std::shared_ptr<Log> other = open_filled("other");
  expire_all();
  pass_seconds(3);

  EXPECT_EQ(contents_of(*other).size(), 10U);
  EXPECT_EQ(log_->offsets().log_start, 20);
  EXPECT_EQ(failures("compaction"), 0) << "the log is no longer compacted";
}

TEST_F(BackgroundWork, RepeatsADeletion) {
  fail(FaultPoint::kRename, "*.deleted");
  expire_all();
  expect_one_event_and_retries("deletion");
  EXPECT_TRUE(machine_.paths_with("000.log").empty());
}

TEST_F(BackgroundWork, RepeatsARemoval) {
  fail(FaultPoint::kUnlink, "*.log.deleted");
  expire_all();
  expect_one_event_and_retries("removal");
  EXPECT_TRUE(machine_.paths_with(".deleted").empty());
}

TEST_F(BackgroundWork, RepeatsTheSidecarOfAnIdleLog) {
  keep_all();
  fail(FaultPoint::kWrite, "*sidecar*");
  expect_one_event_and_retries("checkpoint");
}

TEST_F(BackgroundWork, RepeatsTheIndexesOfASealedSegment) {
  keep_all();
  fail(FaultPoint::kRename, "*.timeindex");
  fill(*log_);
  expect_one_event_and_retries("indexes");
}

TEST_F(BackgroundWork, RepeatsTheEpochFile) {
  keep_all();
  fail(FaultPoint::kRename, "*leader-epoch*");
  ASSERT_FALSE(log_->assign_leader_epoch(3).ok());
  expect_one_event_and_retries("epochs");
}

TEST_F(BackgroundWork, AppendsDoNotRepeatAFailedSave) {
  keep_all();
  ASSERT_OK(log_->configure({{"segment.bytes", "1000000"}}));
  fail(FaultPoint::kRename, "*.snapshot*");
  fail(FaultPoint::kRename, "*leader-epoch*");
  fill(*log_);
  ASSERT_FALSE(log_->assign_leader_epoch(3).ok());
  const std::int64_t attempts = machine_.faults().hits();
  for (int i = 0; i < 100; ++i)
    put(*log_, "k", "v");
  EXPECT_LE(machine_.faults().hits(), attempts + 2);
}

TEST_F(BackgroundWork, ReportsOffsetCheckpointsThatLackADescriptor) {
  keep_all();
  fail(FaultPoint::kCreate, "*recovery-point-offset*", EMFILE);
  fill(*log_);
  pass_seconds(60);
  EXPECT_EQ(events(Kind::kWarning, "cannot save the offset checkpoints"), 1);
  EXPECT_LE(machine_.faults().hits(), 100);
}

TEST_F(BackgroundWork, AFullDiskEndsTheBackoffOfFreeingSpace) {
  fail(FaultPoint::kUnlink, "*.log.deleted");
  expire_all();
  for (int i = 0; i < 20 && failures("removal") < 10; ++i)
    pass_seconds(5);
  machine_.faults().clear();
  pass_seconds(2);
  ASSERT_FALSE(machine_.paths_with(".deleted").empty());

  machine_.disk().set_capacity(machine_.disk().used_bytes());
  EXPECT_ERROR(ErrorCode::kDiskFull, log_->append(make_keyed({{"k", "v"}})));
  const std::shared_ptr<LogCore> core = StoreCore::of(machine_.store())->find({"t", 0}).open;
  EXPECT_TRUE(core->background().may_start(BackgroundTask::kRemoval));
}

TEST_F(BackgroundWork, AFileThatCannotBeRemovedDoesNotStopRetention) {
  machine_.options().background = false;
  log_.reset();
  ASSERT_OK(machine_.start({"data"}));
  log_ = open_filled("u");
  fail(FaultPoint::kUnlink, "*.log.deleted");
  expire_all();
  machine_.run_until_idle();
  ASSERT_OK(log_->apply_retention());
  fill(*log_);

  EXPECT_ERROR(ErrorCode::kIo, log_->apply_retention());

  EXPECT_GT(log_->offsets().log_start, 20);
}

TEST_F(BackgroundWork, ReportsACompactionThatFailsDuringAClose) {
  fail(FaultPoint::kWrite, "*.cleaned");
  ASSERT_OK(machine_.store().close());
  EXPECT_EQ(events(Kind::kFailed, "cannot compact"), 1);
}

TEST_F(BackgroundWork, DoesNotReportAnInterruptedPass) {
  ASSERT_OK(log_->configure({{"log.cleaner.io.max.bytes.per.second", "1024"}}));
  pass_seconds(3);
  EXPECT_ERROR(ErrorCode::kBusy, log_->compact());

  ASSERT_OK(log_->truncate(19));
  pass_seconds(30);

  EXPECT_EQ(events(Kind::kCompacted), 1);
  EXPECT_EQ(events(Kind::kFailed) + events(Kind::kWarning), 0);
}

TEST_F(BackgroundWork, AMoveToAnotherShardDoesNotWaitForASleepingPass) {
  machine_.options().compaction_interval_ms = 0;
  log_.reset();
  ASSERT_OK(machine_.start({"data", "other"}));
  log_ = open_filled("t");
  SlowPass pass(machine_.store(), *log_);
  pass.run_for_ms(500);

  ASSERT_OK(machine_.store().move_log({"t", 0}, "other"));

  EXPECT_ERROR(ErrorCode::kBusy, pass.finish());
  must_compact(*log_);
  EXPECT_EQ(contents_of(*log_).size(), 10U);
}

TEST_F(BackgroundWork, ReplacesADeletedReserveAndReportsWhyItCannot) {
  pass_seconds(5);
  for (const std::string& path : machine_.paths_with("oncelog.reserve"))
    ASSERT_OK(remove_if_exists(machine_.io().files(), path));
  fail(FaultPoint::kFsync, "oncelog.reserve*");
  pass_seconds(35);
  EXPECT_EQ(machine_.store().data_dirs()[0].reserve_bytes, 0);

  machine_.faults().clear();
  pass_seconds(11);

  EXPECT_EQ(machine_.paths_with("oncelog.reserve").size(), 16U);
  EXPECT_EQ(events(Kind::kWarning, "replacing 262144 deleted bytes"), 1);
  EXPECT_EQ(events(Kind::kWarning, "cannot allocate the reserve"), 1);
}

}  // namespace
}  // namespace oncelog::testing
