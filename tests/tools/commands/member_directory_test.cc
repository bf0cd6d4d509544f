// Offline commands and the single-node broker on the directory of a cluster member.
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class MemberDirectory : public ::testing::Test {
 protected:
  void SetUp() override {
    std::ofstream(at("lines")) << "one\ntwo\nthree\n";
    std::ofstream(at("empty")).flush();
    ASSERT_EQ(run("produce member/t-0 --batch-records 1 <lines").exit_code, 0);
    ASSERT_EQ(run("produce other/u-0 <lines").exit_code, 0);
    std::ofstream(at("member/oncelog.member")).flush();
    std::ofstream(at("member/.kafka_cleanshutdown")) << R"({"version":0,"brokerEpoch":77})";
  }
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  ProgramRun run(const std::string& arguments) const {
    return run_program(arguments, "cd " + root_.path() + " && timeout 60 ");
  }
  std::map<std::string, std::string> contents() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : fs::recursive_directory_iterator(at("member")))
      files[entry.path()] = entry.is_regular_file() ? read_text_file(entry.path()).value() : "";
    return files;
  }
  bool claims_clean_stop() const {
    const auto marker = read_text_file(at("member/.kafka_cleanshutdown"));
    return marker.ok() && marker->contains("77");
  }
  void corrupt_last_batch() const {
    std::fstream segment(at("member/t-0/00000000000000000000.log"));
    segment.seekp(-3, std::ios::end) << "!!";
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-member").value();
};

TEST_F(MemberDirectory, IsRefusedByCommandsThatWouldMakeAReplicaDiverge) {
  const auto before = contents();
  const std::vector<std::pair<std::string, std::string>> refusals = {
      {"produce member/t-0 --force <lines", "kafka-console-producer.sh"},
      {"produce member/new-0 <lines", "kafka-console-producer.sh"},
      {"delete-records member/t-0 1 --force", "kafka-delete-records.sh"},
      {"compact member/t-0 --force", "kafka-configs.sh"},
      {"abort-txn member/t-0 0 --force", "kafka-transactions.sh"},
      {"repair member/t-0 --topic-id b25jZWxvZy10ZXN0LWlkMQ", "from the leader"},
      {"checkpoint other/u-0 member", "kafka-reassign-partitions.sh"},
      {"move other/u-0 member", "oncelog migrate"},
      {"script empty --dir member", "another directory"},
      {"serve member --port 0", "process.roles=broker"}};
  for (const auto& [command, advice] : refusals) {
    const ProgramRun refused = run(command);
    EXPECT_EQ(refused.exit_code, 2) << command;
    EXPECT_NE(refused.errors.find(advice), std::string::npos) << command << ": " << refused.errors;
    EXPECT_TRUE(contents() == before) << command;
  }
}

TEST_F(MemberDirectory, IsReportedWithTheMissingRoles) {
  std::ofstream(at("typo")) << "process.role=broker\ncontroller.quorum.voters=1@127.0.0.1:1\n";
  const ProgramRun refused = run("serve member --port 0 --config typo");
  EXPECT_EQ(refused.exit_code, 2);
  EXPECT_NE(refused.errors.find("process.roles is not"), std::string::npos) << refused.errors;
}

TEST_F(MemberDirectory, KeepsItsCleanStopIfNothingIsChanged) {
  for (const char* const command : {"repair member", "recover member", "scrub member"}) {
    EXPECT_EQ(run(command).exit_code, 0) << command;
    EXPECT_TRUE(claims_clean_stop()) << command;
  }
}

TEST_F(MemberDirectory, LosesItsCleanStopInARepair) {
  corrupt_last_batch();
  EXPECT_EQ(run("repair member --cut --dry-run").exit_code, 0);
  EXPECT_TRUE(claims_clean_stop());
  const ProgramRun repaired = run("repair member --cut");
  EXPECT_EQ(repaired.exit_code, 0) << repaired.errors;
  EXPECT_NE(repaired.out.find("from the leader"), std::string::npos) << repaired.out;
  EXPECT_FALSE(claims_clean_stop());
}

TEST_F(MemberDirectory, LosesItsCleanStopWhenRecoveryTruncates) {
  corrupt_last_batch();
  fs::remove(at("member/t-0/oncelog.sidecar"));
  EXPECT_EQ(run("recover member --on-damage cut").exit_code, 0);
  EXPECT_FALSE(claims_clean_stop());
}

TEST_F(MemberDirectory, LosesItsCleanStopWhenALossIsAccepted) {
  EXPECT_EQ(run("recover member --accept-loss").exit_code, 0);
  EXPECT_FALSE(claims_clean_stop());
}

TEST_F(MemberDirectory, PassesItsMarkerToABackupAndToANewDisk) {
  EXPECT_EQ(run("checkpoint member backup").exit_code, 0);
  EXPECT_TRUE(fs::exists(at("backup/oncelog.member")));
  EXPECT_EQ(run("move member/t-0 disk").exit_code, 0);
  EXPECT_TRUE(fs::exists(at("disk/oncelog.member")));
}

}  // namespace
}  // namespace oncelog::tools
