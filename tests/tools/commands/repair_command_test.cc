// repair on every directory that a crash or damage left: verified afterwards, or told what is left.
#include <filesystem>
#include <fstream>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/support/kafka_loader.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

/// Their durable batches are bad or missing.
const std::set<std::string>& damaged_cases() {
  static const std::set<std::string> names{"crc-active", "crc-old-below-recovery-point",
                                           "empty-active", "no-files", "torn-tail"};
  return names;
}

struct Copy {
  explicit Copy(const test::GoldenCase& golden) {
    test::copy_case(golden, temp.path() / "data");
    root = (temp.path() / "data").string();
    partition = root + "/" + golden.partition_directory;
  }
  test::FileMap root_files() const { return test::read_files(root); }
  test::FileMap files() const { return test::read_files(partition); }
  test::TempDirectory temp;
  std::string root;
  std::string partition;
};

Json run_json(const std::string& arguments, int exit_code) {
  const ProgramRun run = run_program("repair --json " + arguments);
  EXPECT_EQ(run.exit_code, exit_code) << arguments << ": " << run.errors << run.out;
  const auto parsed = parse_json(run.out);
  return parsed.ok() ? (*parsed)["partitions"].items().at(0) : Json();
}

TEST(Repair, LeavesEachDirectoryVerifiedOrSaysWhatIsLeft) {
  const auto cases = test::golden_recovery_cases();
  for (const test::GoldenCase& golden : cases) {
    if (golden.name == "missing-segment") continue;  // has its own test
    SCOPED_TRACE(golden.name);
    const Copy copy(golden);
    const bool damaged = damaged_cases().contains(golden.name);
    const test::FileMap before = copy.files();
    const test::FileMap root_before = copy.root_files();

    const Json planned = run_json("--dry-run " + copy.partition, damaged ? 1 : 0);
    EXPECT_EQ(copy.files(), before);
    EXPECT_EQ(copy.root_files(), root_before);
    const Json done = run_json(copy.partition, damaged ? 1 : 0);

    EXPECT_EQ(planned["actions"], done["actions"]);
    EXPECT_EQ(done["needsCut"].as_bool(), damaged);
    EXPECT_EQ(done["left"].items().empty(), !damaged);
    EXPECT_EQ(run_program("verify --deep " + copy.partition).exit_code, damaged ? 1 : 0);
    if (damaged) {
      EXPECT_EQ(copy.files(), before);
    }
  }
}

TEST(Repair, WithCutLeavesNoErrorAndALogThatABrokerLoadsWhole) {
  const auto cases = test::golden_recovery_cases();
  for (const test::GoldenCase& golden : cases) {
    if (golden.name == "missing-segment") continue;  // has its own test
    SCOPED_TRACE(golden.name);
    const Copy copy(golden);

    const Json planned = run_json("--cut --dry-run " + copy.partition, 0);
    const Json done = run_json("--cut " + copy.partition, 0);

    EXPECT_EQ(planned["actions"], done["actions"]);
    EXPECT_EQ(run_program("verify --deep " + copy.partition).exit_code, 0);
    const Json again = run_json("--cut " + copy.partition, 0);
    EXPECT_TRUE(again["actions"].items().empty()) << to_text(again);
    const auto image = test::read_image(copy.root, golden.partition_directory);
    if (!test::kafka::has_loader()) continue;
    const auto broker = test::kafka::load(image, {}).value();
    const auto logs_alone =
        test::kafka::load(test::kafka::without_derived_files(image), {}).value();
    EXPECT_EQ(broker.refusal, "");
    EXPECT_EQ(broker.log_end, logs_alone.log_end);
    EXPECT_EQ(broker.committed, logs_alone.committed);
  }
}

TEST(Repair, NamesTheNextStepForAMissingSegment) {
  const Copy copy(test::golden_recovery_case("missing-segment"));

  const Json done = run_json("--cut " + copy.partition, 1);

  EXPECT_NE(to_text(done["nextSteps"]).find("--accept-loss"), std::string::npos);
  EXPECT_EQ(run_program("recover " + copy.partition).exit_code, 0);
  EXPECT_EQ(run_program("verify " + copy.partition).exit_code, 1);
  EXPECT_EQ(run_program("recover --accept-loss " + copy.partition).exit_code, 0);
  const ProgramRun verified = run_program("verify " + copy.partition);
  EXPECT_EQ(verified.exit_code, 0);
  EXPECT_NE(verified.out.find("no segment holds offsets 28 to 40"), std::string::npos);
}

TEST(Repair, KeepsTheMarkOfACleanShutdown) {
  const test::GoldenCase golden = test::golden_recovery_case("clean-corrupt-index");
  const Copy copy(golden);
  const std::string marker = ".kafka_cleanshutdown";
  const test::FileMap before = copy.root_files();
  ASSERT_TRUE(before.contains(marker));

  run_json(copy.partition, 0);

  EXPECT_EQ(copy.root_files().at(marker), before.at(marker));
}

TEST(Repair, WritesATopicId) {
  const test::GoldenCase golden = test::golden_case("plain-none");
  const Copy copy(golden);
  const std::string id = "AAECAwQFBgcICQoLDA0ODw";

  run_json(copy.partition + " --topic-id " + id, 0);

  EXPECT_EQ(test::text_of(copy.files().at("partition.metadata")), "version: 0\ntopic_id: " + id);
  EXPECT_EQ(run_program("repair --topic-id short " + copy.partition).exit_code, 2);
}

class RecoverLoss : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return (temp_.path() / name).string(); }
  ProgramRun produce(const std::string& name) const {
    return run_program("produce " + at(name), "seq 300 | ");
  }
  ProgramRun back_up() const {
    std::filesystem::remove_all(at("backup"));
    return run_program("checkpoint " + at("data") + " " + at("backup"));
  }
  ProgramRun recover(const std::string& arguments) const {
    return run_program("recover " + at(arguments));
  }
  void SetUp() override {
    ASSERT_EQ(produce("data/a-0").exit_code, 0);
    ASSERT_EQ(produce("data/b-0").exit_code, 0);
  }

  test::TempDirectory temp_;
};

TEST_F(RecoverLoss, TheDeletedRecordsOfAChangelogAreReportedUntilTheyAreAccepted) {
  std::ofstream(at("data/a-0/oncelog-table-start-0")).close();
  ASSERT_EQ(produce("data/a-0").exit_code, 0);
  EXPECT_EQ(run_program("delete-records " + at("data/b-0") + " 1").errors, "");
  EXPECT_NE(run_program("delete-records " + at("data/a-0") + " 1").errors.find("--accept-loss"),
            std::string::npos);
  const ProgramRun verified = run_program("verify " + at("data"));
  EXPECT_EQ(verified.exit_code, 1);
  EXPECT_NE(verified.errors.find("a table's changelog has lost"), std::string::npos);
  EXPECT_NE(recover("data").out.find("--accept-loss"), std::string::npos);
  EXPECT_EQ(recover("data --accept-loss --dry-run").exit_code, 0);
  EXPECT_EQ(back_up().exit_code, 1);

  EXPECT_EQ(recover("data --accept-loss").exit_code, 0);

  EXPECT_EQ(run_program("verify " + at("data")).exit_code, 0);
  EXPECT_EQ(run_program("verify " + at("backup")).exit_code, 1);
}

TEST_F(RecoverLoss, ARemovedPartitionIsReportedUntilItIsForgotten) {
  std::filesystem::remove_all(at("data/a-0"));
  const std::string step = "oncelog recover " + at("data") + " --accept-loss";
  EXPECT_NE(recover("data").errors.find(step), std::string::npos);
  EXPECT_EQ(run_program("verify " + at("data")).exit_code, 1);
  EXPECT_EQ(recover("data --accept-loss --dry-run").exit_code, 0);
  EXPECT_EQ(recover("data/b-0 --accept-loss").exit_code, 0);
  const ProgramRun incomplete = back_up();
  EXPECT_EQ(incomplete.exit_code, 1);
  EXPECT_NE(incomplete.errors.find(step), std::string::npos) << incomplete.errors;
  EXPECT_EQ(produce("backup/a-0").exit_code, 1);
  EXPECT_NE(recover("backup").errors.find("a-0: has a checkpoint entry"), std::string::npos);

  const ProgramRun accepted = recover("data --accept-loss --json");

  EXPECT_NE(accepted.out.find(R"(a-0","accepted":true)"), std::string::npos) << accepted.errors;
  EXPECT_FALSE(std::filesystem::exists(at("data/a-0")));
  EXPECT_EQ(recover("data").errors, "");
  EXPECT_EQ(back_up().exit_code, 0);
}

TEST_F(RecoverLoss, ForgetsTheLastPartitionsOfADataDirectory) {
  std::filesystem::remove_all(at("data/a-0"));
  std::filesystem::remove_all(at("data/b-0"));

  EXPECT_EQ(recover("data --accept-loss").exit_code, 0);

  EXPECT_EQ(back_up().exit_code, 0);
}

TEST_F(RecoverLoss, KeepsALogThatIsInAnotherDataDirectory) {
  ASSERT_EQ(run_program("move " + at("data/a-0") + " " + at("other")).exit_code, 0);
  std::ofstream(at("data/recovery-point-offset-checkpoint")) << "0\n2\na 0 300\nb 0 300\n";

  EXPECT_EQ(recover("data --accept-loss").exit_code, 0);

  EXPECT_EQ(produce("data/a-0").exit_code, 2);
  EXPECT_EQ(run_program("move " + at("other/a-0") + " " + at("data")).exit_code, 0);
  EXPECT_EQ(produce("data/a-0").out, "300 records at offsets 300 to 599\n");
}

TEST_F(RecoverLoss, ProduceRefusesALossUntilItIsAccepted) {
  std::filesystem::remove_all(at("data/a-0"));
  std::ofstream(at("data/b-0/oncelog-lost-300-399")).close();

  for (const char* const partition : {"data/a-0", "data/b-0"}) {
    const ProgramRun refused = produce(partition);
    EXPECT_EQ(refused.exit_code, 1);
    EXPECT_NE(refused.errors.find("--accept-loss"), std::string::npos) << refused.errors;
  }
  EXPECT_EQ(produce("data/c-0").errors, "");
  EXPECT_EQ(recover("data --accept-loss").exit_code, 0);
  EXPECT_EQ(produce("data/a-0").out, "300 records at offsets 0 to 299\n");
  EXPECT_EQ(produce("data/b-0").out, "300 records at offsets 300 to 599\n");
}

TEST_F(RecoverLoss, CheckpointFailsUntilARecordedLossIsAcknowledged) {
  std::ofstream(at("data/a-0/oncelog-lost-300-399")).close();

  const ProgramRun incomplete = back_up();

  EXPECT_EQ(incomplete.exit_code, 1);
  EXPECT_NE(incomplete.errors.find("300 to 399"), std::string::npos) << incomplete.errors;
  EXPECT_TRUE(std::filesystem::exists(at("backup/a-0/oncelog-lost-300-399")));
  EXPECT_EQ(recover("data --accept-loss").exit_code, 0);
  EXPECT_EQ(back_up().exit_code, 0);
}

}  // namespace
}  // namespace oncelog::tools
