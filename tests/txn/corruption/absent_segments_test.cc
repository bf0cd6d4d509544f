// A log whose first segments Kafka has moved to its tiered storage keeps their leader epochs and
// its checkpointed log start offset.
#include <cerrno>
#include <span>
#include <string>

#include "oncelog/partition_copy.h"
#include "oncelog/repair.h"

#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

/// Epochs 1, 2 and 3 have two segments each, with two offsets per segment. The log starts at offset
/// 1, and its files at 6.
class AbsentSegments : public CorruptLog {
 protected:
  static constexpr const char* kEpochFile = "/a/t-0/leader-epoch-checkpoint";
  static constexpr const char* kWholeHistory =
      "0\n1\nt 0 1\n"
      "0\n3\n1 1\n2 4\n3 8\n";

  void SetUp() override {
    options_.cleaner_memory_bytes_max = 16 << 10;
    create();
    for (int segment = 0; segment < 6; ++segment) {
      ASSERT_OK(log_->assign_leader_epoch(1 + segment / 2));
      must_append(*log_, make_keyed({{"a", "v"}, {"b", "v"}}));
      ASSERT_OK(log_->roll());
    }
    stop();
    for (const Offset base : {0, 2, 4}) {
      for (const FileKind kind : {FileKind::kLog, FileKind::kOffsetIndex, FileKind::kTimeIndex})
        remove(path(base, kind));
    }
    remove("/a/t-0/oncelog.sidecar");
    write("/a/log-start-offset-checkpoint", "0\n1\nt 0 1\n");
  }

  void write(const std::string& file, const std::string& text) {
    ASSERT_OK(machine_.disk().write_file(file, std::as_bytes(std::span(text))));
  }
  /// Closes the store, and returns the log start checkpoint followed by the epoch file.
  std::string history_in(const std::string& data_dir) {
    if (log_) stop();
    std::string text;
    for (const char* file : {"/log-start-offset-checkpoint", "/t-0/leader-epoch-checkpoint"}) {
      const auto bytes = machine_.disk().read_file(data_dir + file);
      if (bytes.ok()) text.append(reinterpret_cast<const char*>(bytes->data()), bytes->size());
    }
    return text;
  }
};

TEST_F(AbsentSegments, AnOpenKeepsTheHistoryAndServesTheLocalRecords) {
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(start());

    EXPECT_EQ(log_->offsets().log_start, 6);
    EXPECT_EQ(history_in("/a"), kWholeHistory);
    EXPECT_OK(machine_.disk().read_file(path(6, FileKind::kSnapshot)));
  }
}

TEST_F(AbsentSegments, ATruncationKeepsTheHistory) {
  ASSERT_OK(start());
  ASSERT_OK(log_->truncate(10));

  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, ACompactionKeepsTheHistory) {
  ASSERT_OK(start());
  must_compact(*log_);

  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, AReloadKeepsTheHistory) {
  ASSERT_OK(start());
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kWrite, .file = "*.log", .times = -1, .sys_errno = ENOSPC}));
  ASSERT_FALSE(log_->append(make_keyed({{"a", "v"}})).ok());
  machine_.faults().clear();
  machine_.run_until_idle();
  put(*log_, "a", "v");

  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, AMoveKeepsTheHistory) {
  ASSERT_OK(start());
  ASSERT_OK(machine_.store().move_log(name_, "/b"));

  EXPECT_EQ(history_in("/b"), kWholeHistory);
}

TEST_F(AbsentSegments, BackupsKeepTheHistory) {
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/offline"));
  ASSERT_OK(start());
  ASSERT_OK(log_->checkpoint_to("/online"));

  EXPECT_EQ(history_in("/offline"), kWholeHistory);
  EXPECT_EQ(history_in("/online"), kWholeHistory);
}

TEST_F(AbsentSegments, ARepairOfAWrongEpochKeepsTheEarlierOnes) {
  write(kEpochFile, "0\n3\n1 1\n2 4\n3 11\n");

  ASSERT_OK(repair_partitions(machine_.io().files(), "/a/t-0"));

  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, TheSidecarRestoresTheHistoryOfALostEpochFile) {
  ASSERT_OK(start());
  stop();
  remove(kEpochFile);

  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/offline"));
  ASSERT_OK(start());

  EXPECT_EQ(history_in("/offline"), kWholeHistory);
  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, AFailedDeletionKeepsTheHistory) {
  ASSERT_OK(start());
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kRename, .file = "log-start-offset-checkpoint"}));
  ASSERT_OK(machine_.faults().add({.file = "oncelog.sidecar"}));
  ASSERT_FALSE(log_->delete_records(9).ok());

  EXPECT_EQ(history_in("/a"), kWholeHistory);
}

TEST_F(AbsentSegments, ADeletionDropsTheHistory) {
  ASSERT_OK(start());
  ASSERT_OK(log_->delete_records(9));

  EXPECT_EQ(history_in("/a"),
            "0\n1\nt 0 9\n"
            "0\n1\n3 9\n");
}

}  // namespace
}  // namespace oncelog::testing
