// `recover` and `scrub` on a data directory whose partitions they open in groups.
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/store.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/writes/broker_directory.h"

namespace oncelog::tools {
namespace {

class ManyPartitions : public BrokerDirectory {
 protected:
  static constexpr int kPartitions = 60;

  /// Replaces `data` by the partitions t-10 to t-69, whose names sort as their numbers do.
  static void fill(bool is_closed) {
    std::filesystem::remove_all("data");
    const auto store = Store::open({.data_dirs = {"data"},
                                    .background = false,
                                    .commit = CommitStrategy::kSharedJournal,
                                    .journal_bytes_max = 1 << 20})
                           .value();
    std::vector<NewLog> wanted(kPartitions);
    for (int i = 0; NewLog & log : wanted)
      log.name = {"t", 10 + i++};
    for (const OpenOutcome& created : store->create_logs(wanted))
      ASSERT_OK(created.log.value()->append_record({.value = "value"}));
    if (is_closed) {
      ASSERT_OK(store->close());
    }
  }
  /// The partitions of the lines that begin with a partition's path, in order.
  static std::vector<int> reported(const std::string& output) {
    const std::string prefix = std::filesystem::current_path() / "data/t-";
    std::vector<int> numbers;
    std::istringstream lines(output);
    for (std::string line; std::getline(lines, line);) {
      if (line.starts_with(prefix)) numbers.push_back(std::stoi(line.substr(prefix.size())));
    }
    return numbers;
  }
  static std::vector<int> all_except(int left_out) {
    std::vector<int> numbers;
    for (int i = 10; i < 10 + kPartitions; ++i) {
      if (i != left_out) numbers.push_back(i);
    }
    return numbers;
  }
};

TEST_F(ManyPartitions, AreAllReportedInOrderWithFewerDescriptorsThanPartitions) {
  for (const std::string command : {"recover", "scrub"}) {
    fill(false);

    const ProgramRun result = run_program(command + " data", "ulimit -n 40; ");

    EXPECT_EQ(result.exit_code, 0) << command << '\n' << result.errors;
    EXPECT_EQ(reported(result.out), all_except(-1)) << command;
    EXPECT_FALSE(mentions(result.errors, "second attempt"));
  }
}

TEST_F(ManyPartitions, AreRecoveredAlthoughOneIsCorrupt) {
  fill(true);
  put(first_file("t-30"), "not a batch");

  const std::string output = run("recover data", 1);

  EXPECT_EQ(reported(output), all_except(30));
  EXPECT_TRUE(mentions(output, "t-30: not recovered"));
}

TEST_F(ManyPartitions, HaveTheirWarningsPrintedInTheirPlaces) {
  fill(true);
  put("data/t-30/oncelog.settings", "invalid");
  for (const std::string command : {"recover", "scrub"}) {
    const std::string output = run_program(command + " data 2>&1 | cat").out;

    const std::size_t warning = output.find("using the default settings");
    EXPECT_LT(output.rfind("data/t-29: "), warning) << output;
    EXPECT_LT(warning, output.find("data/t-31: ")) << output;
  }
}

// Opening that log would lower its high watermark, after which nothing shows the loss.
TEST_F(ManyPartitions, ScrubLeavesALogClosedThatLacksCommittedRecords) {
  for (const bool is_closed : {true, false}) {
    fill(is_closed);
    std::filesystem::create_directory("data/t-99");
    put(first_file("t-99"), "");
    put("data/replication-offset-checkpoint", "0\n1\nt 99 5\n");

    const std::string output = run("scrub data", 1);

    EXPECT_EQ(reported(output), all_except(-1));
    EXPECT_TRUE(mentions(output, "t-99: "));
    EXPECT_FALSE(std::filesystem::exists("data/t-99/oncelog.sidecar"));
    EXPECT_TRUE(mentions(contents("data/replication-offset-checkpoint"), "t 99 5"));
  }
}

TEST_F(ManyPartitions, AreAllScrubbedWithinALongTimeLimit) {
  fill(true);

  EXPECT_EQ(reported(run("scrub data --seconds 100000")), all_except(-1));
}

}  // namespace
}  // namespace oncelog::tools
