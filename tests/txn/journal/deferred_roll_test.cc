// Rolls whose segment file is created after the append is acknowledged.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include <gtest/gtest.h>

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

/// Three such batches fill a segment.
constexpr std::size_t kThirdOfSegment = 1200;

void start_with_small_segments(JournalMachine& machine) {
  machine.log_options().segment_bytes = 4096;
  machine.start();
}

/// Leaves offsets 0 to 5 in two segments, and 6 and 7 in one that has no file yet.
void begin_deferred_roll(JournalMachine& machine) {
  start_with_small_segments(machine);
  append_records(machine.log(), 6, kThirdOfSegment);
  machine.settle();
  machine.hold_background();
  append_records(machine.log(), 2, kThirdOfSegment);
  ASSERT_EQ(machine.segment_bytes(6), -1);
}

void expect_prefix_and_progress(JournalMachine& crashed, std::int64_t acknowledged) {
  ASSERT_NO_FATAL_FAILURE(crashed.start());
  EXPECT_TRUE(crashed.log().recovery_report().damage.empty());
  const Offset end = crashed.log().offsets().log_end;
  EXPECT_GE(end, acknowledged);
  append_records(crashed.log(), 1, kThirdOfSegment);
  crashed.lose_power();
  ASSERT_NO_FATAL_FAILURE(crashed.start());
  EXPECT_EQ(numbers_in(crashed.log()), numbers_below(end + 1));
}

TEST(DeferredRoll, IsReadableBeforeItsFileExistsAndCompletesInTheBackground) {
  JournalMachine machine;
  ASSERT_NO_FATAL_FAILURE(begin_deferred_roll(machine));
  EXPECT_EQ(numbers_in(machine.log()), numbers_below(8));
  EXPECT_EQ(machine.log().offset_for_timestamp(kNow + 7, Isolation::kReadUncommitted)->offset, 7);
  FetchBuffer buffer;
  EXPECT_EQ(machine.log().fetch({.file_ranges_only = true}, buffer)->next_offset, 8);

  machine.release_background();
  machine.settle();

  EXPECT_GE(machine.segment_bytes(6), 0);
  EXPECT_EQ(numbers_in(machine.log()), numbers_below(8));
}

TEST(DeferredRoll, MakesTheNextRollWait) {
  JournalMachine machine;
  ASSERT_NO_FATAL_FAILURE(begin_deferred_roll(machine));
  AsyncAppends appends;
  appends.start(machine.log(), 3 * kThirdOfSegment);
  machine.settle();
  EXPECT_EQ(appends.pending(), 1);

  machine.release_background();
  machine.settle();

  EXPECT_EQ(appends.acknowledged().size(), 1U);
  EXPECT_EQ(machine.log().state()->segments.size(), 4U);
}

TEST(DeferredRoll, LosesNothingInAnyCrashState) {
  for (const MetadataMode metadata : {MetadataMode::kStrict, MetadataMode::kJournalled}) {
    for (const int polls : {2, 8, 50}) {
      JournalMachine machine(1, std::make_shared<SimDisk>(metadata));
      start_with_small_segments(machine);
      AsyncAppends appends;
      const auto append_all = [&] {
        while (appends.started() < 8) {
          appends.start(machine.log(), kThirdOfSegment);
          for (int i = 0; i < polls; ++i)
            machine.store().poll();
        }
        machine.settle();
      };

      const auto moments =
          machine.record(append_all, [&] { return std::ssize(appends.acknowledged()); });

      ASSERT_EQ(appends.acknowledged(), numbers_below(8));
      machine.for_each_crash(moments, expect_prefix_and_progress);
    }
  }
}

TEST(DeferredRoll, IsCompletedByAReplayThatCrashesAnywhere) {
  JournalMachine machine;
  ASSERT_NO_FATAL_FAILURE(begin_deferred_roll(machine));
  machine.lose_power();

  const auto moments = machine.record([&] { machine.start(); }, [] { return 8; });

  EXPECT_GT(machine.segment_bytes(6), 0);
  machine.for_each_crash(moments, expect_prefix_and_progress);
}

TEST(DeferredRoll, KeepsItsBatchesIfTheFileCannotBeCreated) {
  for (const int sys_errno : {EIO, ENOSPC, EMFILE}) {
    SCOPED_TRACE(sys_errno);
    JournalMachine machine;
    machine.options().background = true;
    ASSERT_NO_FATAL_FAILURE(begin_deferred_roll(machine));
    ASSERT_OK(machine.faults().add(
        {.on = FaultPoint::kCreate, .file = "*6.log", .times = -1, .sys_errno = sys_errno}));
    machine.release_background();
    machine.pass_ms(2'000);
    ASSERT_GT(machine.faults().hits(), 0);
    if (sys_errno != EIO) {
      EXPECT_EQ(numbers_in(machine.log()), numbers_below(8));
    }

    machine.faults().clear();
    machine.pass_ms(5'000);
    if (sys_errno == EIO) machine.reopen_logs();

    append_records(machine.log(), 1);
    EXPECT_EQ(numbers_in(machine.log()), numbers_below(9));
    machine.lose_power();
    expect_prefix_and_progress(machine, 9);
  }
}

/// Calls `action` at each step of a deferred roll.
void at_each_step_of_a_roll(const std::function<void(JournalMachine&)>& action) {
  bool is_finished = false;
  for (int polls = 0; !is_finished && !::testing::Test::HasFailure(); ++polls) {
    SCOPED_TRACE("after " + std::to_string(polls) + " polls");
    JournalMachine machine;
    machine.options().data_dirs = {"data", "other"};
    ASSERT_NO_FATAL_FAILURE(begin_deferred_roll(machine));
    machine.release_background();
    for (int i = 0; i < polls; ++i)
      machine.store().poll();
    is_finished =
        machine.has_path("t-0/00000000000000000003.timeindex") && machine.segment_bytes(6) >= 0;
    ASSERT_LT(polls, 200);
    action(machine);
  }
}

void expect_now_and_after_power_loss(JournalMachine& machine, const Numbers& expected) {
  EXPECT_EQ(numbers_in(machine.log()), expected);
  machine.lose_power();
  ASSERT_NO_FATAL_FAILURE(machine.start());
  EXPECT_EQ(numbers_in(machine.log()), expected);
  EXPECT_TRUE(machine.log().recovery_report().damage.empty());
}

TEST(DeferredRoll, SurvivesTheDeletionOfAllEarlierSegments) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    const auto delete_segments = [&] {
      ASSERT_OK(machine.log().delete_records(6));
      ASSERT_OK(machine.log().apply_retention());
    };
    const auto moments = machine.record(delete_segments, [] { return 0; });
    machine.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t) {
      ASSERT_NO_FATAL_FAILURE(crashed.start());
      const Numbers found = numbers_in(crashed.log());
      EXPECT_TRUE(found == numbers_below(8) || found == (Numbers{6, 7})) << found.size();
    });
    machine.settle();
    ASSERT_OK(machine.log().apply_retention());
    EXPECT_EQ(machine.log().state()->segments.size(), 1U);
    expect_now_and_after_power_loss(machine, {6, 7});
  });
}

TEST(DeferredRoll, SurvivesRetentionBySize) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    LogOptions options = machine.log_options();
    options.retention_bytes = 2 * kThirdOfSegment;
    ASSERT_OK(machine.log().set_options(options));
    ASSERT_OK(machine.log().apply_retention());
    machine.settle();
    ASSERT_OK(machine.log().apply_retention());
    expect_now_and_after_power_loss(machine, {6, 7});
  });
}

TEST(DeferredRoll, IsNotCorruptionToAScrub) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    const Result<ScrubReport> report = machine.log().scrub();
    ASSERT_OK(report);
    EXPECT_GE(report->segments, 1);
    for (const ScrubFinding& finding : report->findings)
      ADD_FAILURE() << to_string(finding);
  });
}

TEST(DeferredRoll, IsIncludedInABackup) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    const Result<Offset> end = machine.log().checkpoint_to("backup");
    ASSERT_OK(end);
    EXPECT_EQ(*end, 8);
    machine.lose_power();
    machine.options().data_dirs = {"backup"};
    ASSERT_NO_FATAL_FAILURE(machine.start());
    EXPECT_EQ(numbers_in(machine.log()), numbers_below(8));
  });
}

TEST(DeferredRoll, IsIncludedInAMove) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    ASSERT_OK(machine.store().move_log({"t", 0}, "other"));
    append_records(machine.log(), 1);
    expect_now_and_after_power_loss(machine, numbers_below(9));
  });
}

TEST(DeferredRoll, DoesNotUndoATruncation) {
  for (const Offset end : {5, 6, 7}) {
    at_each_step_of_a_roll([end](JournalMachine& machine) {
      ASSERT_OK(machine.log().truncate(end));
      expect_now_and_after_power_loss(machine, numbers_below(end));
    });
  }
}

TEST(DeferredRoll, DoesNotRestoreADeletedLog) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    ASSERT_OK(machine.store().delete_log({"t", 0}));
    machine.lose_power();
    ASSERT_NO_FATAL_FAILURE(machine.start(0));
    EXPECT_TRUE(machine.store().logs().empty());
  });
}

TEST(DeferredRoll, SurvivesAStoreThatIsDestroyedWithoutClose) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    machine.drop_store();
    machine.lose_power();
    expect_prefix_and_progress(machine, 8);
  });
}

TEST(DeferredRoll, IsCompletedByClose) {
  at_each_step_of_a_roll([](JournalMachine& machine) {
    ASSERT_OK(machine.store().close());
    machine.lose_power();
    EXPECT_FALSE(machine.has_path("oncelog.journal"));
    EXPECT_EQ(machine.segment_bytes(6), 2 * std::ssize(record_batch(6, kThirdOfSegment)));
  });
}

}  // namespace
}  // namespace oncelog::testing
