// explain-lso and abort-txn on directories that Kafka wrote and on our own.
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"
#include "tools/common/times.h"

namespace oncelog::tools {
namespace {

/// A copy of Kafka's log with two transactions open: producer 2 from offset 2, producer 4 from 17.
class OpenTransactions : public ::testing::Test {
 protected:
  void SetUp() override {
    const test::GoldenCase golden = test::golden_case("txn-open");
    test::copy_case(golden, root_.path() / "data");
    partition_ = (root_.path() / "data" / golden.partition_directory).string();
  }
  Json json_of(const std::string& arguments) const {
    const ProgramRun run = run_program(arguments + " --json " + partition_);
    EXPECT_EQ(run.exit_code, 0) << run.errors;
    const auto parsed = parse_json(run.out);
    return parsed.ok() ? *parsed : Json();
  }

  test::TempDirectory root_;
  std::string partition_;
};

TEST_F(OpenTransactions, ExplainLsoNamesWhatHoldsKafkasLog) {
  const test::FileMap before = test::read_files(partition_);

  const Json lso = json_of("explain-lso");

  EXPECT_EQ(lso["heldBy"].as_string(), "openTransaction");
  EXPECT_EQ(lso["lastStableOffset"].as_integer(), 2);
  EXPECT_EQ(lso["highWatermark"].as_integer(), 20);
  ASSERT_EQ(lso["openTransactions"].items().size(), 2U);
  const Json& txn = lso["openTransactions"].items().front();
  EXPECT_EQ(txn["producerId"].as_integer(), 2);
  EXPECT_EQ(txn["producerEpoch"].as_integer(), 0);
  EXPECT_EQ(txn["firstOffset"].as_integer(), 2);
  EXPECT_EQ(txn["lastOffset"].as_integer(), 9);
  EXPECT_EQ(txn["records"].as_integer(), 4);
  EXPECT_EQ(txn["lastSeq"].as_integer(), 3);
  EXPECT_EQ(txn["lastTimestamp"].as_integer(), 1700000000041);
  EXPECT_TRUE(txn["markerBefore"].is_null());
  EXPECT_EQ(txn["releasedBy"]["type"].as_string(), "ABORT");
  EXPECT_EQ(txn["releasedBy"]["coordinatorEpoch"].as_integer(), 0);
  // Five are of the open transactions.
  EXPECT_EQ(lso["heldRecords"].as_integer(), 15);
  EXPECT_EQ(lso["heldRecordsOfOthers"].as_integer(), 10);
  EXPECT_EQ(lso["lastStableOffsetAfterMarker"].as_integer(), 17);
  EXPECT_EQ(test::read_files(partition_), before);
}

TEST_F(OpenTransactions, AbortTxnWritesThatMarkerAndFreesTheLso) {
  const ProgramRun first = run_program("abort-txn " + partition_ + " 2");
  const Json between = json_of("explain-lso");
  const ProgramRun second = run_program("abort-txn " + partition_ + " 17 --json");
  const Json after = json_of("explain-lso");

  EXPECT_EQ(first.exit_code, 0) << first.errors;
  EXPECT_NE(first.out.find("ABORT at offset 20: producer 2, epoch 0, coordinator epoch 0"),
            std::string::npos)
      << first.out;
  EXPECT_EQ(between["lastStableOffset"].as_integer(), 17);
  EXPECT_EQ(second.exit_code, 0) << second.errors;
  EXPECT_EQ(after["heldBy"].as_string(), "nothing");
  EXPECT_EQ(after["lastStableOffset"].as_integer(), 22);
  EXPECT_TRUE(after["openTransactions"].items().empty());
  const ProgramRun verify = run_program("verify --deep " + partition_);
  EXPECT_EQ(verify.exit_code, 0) << verify.errors;
  // What others wrote is there, and nothing of the two.
  const ProgramRun consume = run_program("consume --read-committed --offsets " + partition_);
  EXPECT_NE(consume.out.find("11\t"), std::string::npos) << consume.out;
  EXPECT_EQ(consume.out.find("8\t"), std::string::npos) << consume.out;
}

TEST_F(OpenTransactions, AbortTxnTouchesNothingThatIsNotOpen) {
  const ProgramRun run = run_program("abort-txn " + partition_ + " 3");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("the first one begins at offset 2"), std::string::npos) << run.errors;
  EXPECT_EQ(json_of("explain-lso")["logEndOffset"].as_integer(), 20);
}

TEST(AbortTxn, MakesNoPartition) {
  const test::TempDirectory root;

  const ProgramRun run = run_program("abort-txn " + root.string() + "/new-0 0");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_TRUE(std::filesystem::is_empty(root.path()));
}

TEST(Times, AreShownInTwoUnitsAtMost) {
  EXPECT_EQ(span_text(40), "40 ms");
  EXPECT_EQ(span_text(61'000), "1 min 1 s");
  EXPECT_EQ(span_text(2 * 86'400'000LL + 3'600'000), "2 d 1 h");
  EXPECT_EQ(span_text(-1500), "-1 s");
}

}  // namespace
}  // namespace oncelog::tools
