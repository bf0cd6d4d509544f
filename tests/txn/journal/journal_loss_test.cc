// Records that a journal cannot give back are reported at every start, until the loss is accepted.
#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/recorded_loss.h"

#include "tests/txn/journal/journal_machine.h"

namespace oncelog::testing {
namespace {

constexpr const char* kJournalPath = "data/oncelog.journal";
constexpr std::size_t kFrameBytes = 4096;

std::vector<RecordedLoss> journal_losses(JournalMachine& machine) {
  SimIo io(machine.disk().clone());
  return list_recorded_losses(io.files(), "data").value();
}

/// Starts twice, so that the second start has only the record. Returns the record's bytes.
std::vector<std::byte> expect_reported(JournalMachine& machine, const std::string& cause) {
  for (int start = 0; start < 2; ++start) {
    machine.start(0);
    const auto names_cause = [&](const std::string& note) { return note.ends_with(cause + ')'); };
    EXPECT_EQ(std::ranges::count_if(machine.store().notes(), names_cause), 1);
    EXPECT_NE(machine.store().metrics_text().value().find("{event=\"damaged\"} 1"),
              std::string::npos);
    machine.lose_power();
  }
  const std::vector<RecordedLoss> losses = journal_losses(machine);
  EXPECT_EQ(losses.size(), 1U);
  return machine.disk().read_file("data/" + losses.at(0).file).value();
}

/// A killed store. Its journal has three frames of one block, each with one record of t-0.
class JournalLossTest : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.start();
    for (int i = 0; i < 3; ++i)
      append_records(machine_.log(), 1);
    machine_.kill();
    journal_ = machine_.disk().read_file(kJournalPath).value();
  }

  JournalMachine machine_;
  std::vector<std::byte> journal_;
};

TEST_F(JournalLossTest, AnIntactJournalRecordsNothing) {
  machine_.start();

  EXPECT_TRUE(journal_losses(machine_).empty());
}

TEST_F(JournalLossTest, ACorruptFrameIsReportedAndTheJournalIsKept) {
  journal_.at(3 * kFrameBytes + 100) ^= std::byte{1};
  ASSERT_OK(machine_.disk().write_file(kJournalPath, journal_));

  EXPECT_TRUE(expect_reported(machine_, ".corrupt") == journal_);
}

TEST_F(JournalLossTest, ATruncationAtAFrameBoundaryIsReported) {
  journal_.resize(4 * kFrameBytes);
  ASSERT_OK(machine_.disk().write_file(kJournalPath, journal_));

  EXPECT_TRUE(expect_reported(machine_, ".corrupt") == journal_);
}

TEST_F(JournalLossTest, ARemovedJournalIsReported) {
  ASSERT_OK(machine_.disk().remove_file(kJournalPath));

  EXPECT_TRUE(expect_reported(machine_, ".missing").empty());
}

TEST_F(JournalLossTest, APartitionThatWasMovedAwayIsReportedAndTheJournalIsKept) {
  machine_.start();
  ASSERT_OK(machine_.store().close());  // writes the checkpoints
  machine_.drop_store();
  machine_.start();
  append_records(machine_.log(), 1);
  machine_.kill();
  journal_ = machine_.disk().read_file(kJournalPath).value();
  const std::shared_ptr<SimDisk> disk = machine_.disk().clone();
  ASSERT_OK(SimIo(disk).files().rename("data/t-0", "elsewhere"));
  JournalMachine moved(0, disk);

  EXPECT_TRUE(expect_reported(moved, ".orphaned") == journal_);
}

TEST(JournalLoss, ANewPartitionThatWasMovedAwayIsReported) {
  JournalMachine machine;
  machine.options().background = true;
  machine.start();
  machine.pass_ms(1'500);  // the checkpoint files are written once a second
  append_records(machine.log(), 1);
  machine.kill();
  const std::vector<std::byte> journal = machine.disk().read_file(kJournalPath).value();
  const std::shared_ptr<SimDisk> disk = machine.disk().clone();
  ASSERT_OK(SimIo(disk).files().rename("data/t-0", "elsewhere"));
  JournalMachine moved(0, disk);

  EXPECT_TRUE(expect_reported(moved, ".orphaned") == journal);
}

TEST(JournalLoss, ATruncationOfSpaceThatTheJournalGainedIsReported) {
  constexpr std::size_t kFirstBytes = 1 << 20;
  JournalMachine machine;
  machine.options().journal_bytes_max = 4 * kFirstBytes;
  machine.start();
  append_records(machine.log(), kFirstBytes / kFrameBytes + 10);
  machine.kill();
  std::vector<std::byte> journal = machine.disk().read_file(kJournalPath).value();
  ASSERT_GT(journal.size(), kFirstBytes);
  journal.resize(kFirstBytes);
  ASSERT_OK(machine.disk().write_file(kJournalPath, journal));

  EXPECT_TRUE(expect_reported(machine, ".corrupt") == journal);
}

TEST(JournalLoss, GrowthIsNoLossWhereverItIsInterrupted) {
  constexpr std::size_t kPadding = 100'000;
  JournalMachine machine;
  machine.options().journal_bytes_max = 2 << 20;
  machine.start();
  append_records(machine.log(), 4, kPadding);
  ASSERT_EQ(machine.disk().read_file(kJournalPath).value().size(), 1U << 20);
  std::int64_t acknowledged = 4;
  const auto append_past_half = [&] {
    for (; acknowledged < 7; ++acknowledged)
      append_records(machine.log(), 1, kPadding);
  };

  const auto moments = machine.record(append_past_half, [&] { return acknowledged; });

  ASSERT_EQ(machine.disk().read_file(kJournalPath).value().size(), 2U << 20);
  machine.for_each_crash(moments, [](JournalMachine& crashed, std::int64_t records) {
    crashed.start();
    EXPECT_FALSE(crashed.has_path(".corrupt"));
    EXPECT_GE(crashed.log().offsets().log_end, records);
  });
}

TEST_F(JournalLossTest, ADeletionIsNoLossWhereverItIsInterrupted) {
  machine_.start();
  append_records(machine_.log(), 1);
  const auto delete_log = [&] { EXPECT_OK(machine_.store().delete_log({"t", 0})); };

  machine_.for_each_crash(machine_.record(delete_log, [] { return 0; }),
                          [](JournalMachine& crashed, std::int64_t) {
                            crashed.start(0);
                            EXPECT_FALSE(crashed.has_path(".orphaned"));
                          });
}

}  // namespace
}  // namespace oncelog::testing
