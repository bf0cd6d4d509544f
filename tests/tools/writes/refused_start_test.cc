// Each reason for which `serve` does not start leaves the data directory unchanged.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/writes/broker_directory.h"
#include "tools/broker/server/server.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class RefusedStart : public BrokerDirectory {
 protected:
  /// The directory has leftovers that a start removes, and a log that it recovers.
  void SetUp() override {
    BrokerDirectory::SetUp();
    run("produce node/t-0 < lines");
    fs::remove("node/.lock");
    fs::remove("node/t-0/oncelog.sidecar");
    fs::copy("node/t-0", text("node/old-0.{:032}-delete", 1));
    put("node/oncelog.tmp.unfinished", "");
  }
  static std::string refused_start(const std::string& arguments, int exit_code = 2) {
    const Tree before = tree();
    // A broker that does start is stopped by the time limit.
    const ProgramRun result = run_program("serve --port 0 " + arguments, "timeout 60 ");
    EXPECT_EQ(result.exit_code, exit_code) << arguments << '\n' << result.errors;
    EXPECT_EQ(differences(before, tree()), "") << arguments;
    return result.errors;
  }
};

TEST_F(RefusedStart, OnAPartitionDirectory) {
  EXPECT_TRUE(mentions(refused_start("node/t-0"), "this is a partition directory"));
}

TEST_F(RefusedStart, OnAPartOfAnInternalTopic) {
  fs::copy("node/t-0", "node/__consumer_offsets-2");
  EXPECT_TRUE(mentions(refused_start("node"), "2 of 3 partitions"));
}

TEST_F(RefusedStart, OnInvalidRecordsInAnInternalTopic) {
  fs::copy("node/t-0", "node/__transaction_state-0");
  EXPECT_TRUE(mentions(refused_start("node", 1), "the transaction coordinator cannot start"));
}

TEST_F(RefusedStart, OnAnInternalPartitionThatLostRecords) {
  run("produce node/__consumer_offsets-0 --force < lines");
  put(text("node/__consumer_offsets-0/{:020}.log", 0), "");
  EXPECT_TRUE(mentions(refused_start("node", 1), "__consumer_offsets-0"));
}

TEST_F(RefusedStart, OnAnInvalidFile) {
  for (const std::string file : {"oncelog.topics", "meta.properties"}) {
    put("node/" + file, "version=invalid\n");
    EXPECT_TRUE(mentions(refused_start("node", 1), file));
    fs::remove("node/" + file);
  }
}

TEST_F(RefusedStart, OnAMissingMetadataLogCreatesNoDirectory) {
  EXPECT_TRUE(mentions(refused_start("new --override metadata.log.dir=node"), "metadata.log.dir"));
}

TEST_F(RefusedStart, OnAStatusPortInUse) {
  const broker::Descriptor taken = broker::listen_on("127.0.0.1", 0).value();
  EXPECT_TRUE(mentions(refused_start(text("node --status-port {}", broker::port_of(taken))),
                       "cannot listen"));
}

TEST_F(RefusedStart, OfOtherCommandsOnAPartitionDirectory) {
  run("produce other/u-0 < lines");
  put("script", R"({"op":"open","log":"u-0"})");
  const Tree before = tree();
  for (const char* const command :
       {"produce node/t-0/u-0 < lines", "move other/u-0 node/t-0", "checkpoint other/u-0 node/t-0",
        "script script --dir node/t-0"}) {
    const ProgramRun result = run_program(command);
    EXPECT_TRUE(mentions(result.out + result.errors, "partition directory")) << command;
    EXPECT_EQ(differences(before, tree()), "") << command;
  }
}

}  // namespace
}  // namespace oncelog::tools
