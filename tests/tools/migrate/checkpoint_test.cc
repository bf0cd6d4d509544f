// `checkpoint`: independent copies, whole data directories and Kafka's clean-shutdown marker.
#include <sys/stat.h>

#include <fstream>

#include <nlohmann/json.hpp>

#include "tests/support/golden.h"
#include "tests/tools/migrate/source_fixture.h"

namespace oncelog::tools {
namespace {

using CheckpointCommand = SourceFixture;

TEST_F(CheckpointCommand, SharesSegmentsOnlyOnRequest) {
  append(0, testing::make_batch({.value = "a"}));
  append(1, testing::make_batch({.value = "b"}), 1);

  std::ofstream(at("data/recovery-point-offset-checkpoint")) << "0\n1\nt 0 1\n";

  run("checkpoint @data/t-0 @copy");
  run("checkpoint @data/t-0 @linked --hard-links");
  std::filesystem::resize_file(segment("copy/t-0"), 0);

  EXPECT_EQ(committed("data/t-0"), "a0\nb0\n");
  EXPECT_TRUE(std::filesystem::equivalent(segment("data/t-0"), segment("linked/t-0")));
  EXPECT_FALSE(std::filesystem::equivalent(segment("data/t-0", 1), segment("linked/t-0", 1)));
}

TEST_F(CheckpointCommand, CopiesABrokersDirectoryWithoutChangingIt) {
  test::copy_broker_directory(at("data"));
  const auto before = contents("data");

  run("checkpoint @data @copy");

  EXPECT_TRUE(contents("data") == before);
  run("verify @copy");
  // The plan lists topics, their configuration, record counts and groups.
  EXPECT_EQ(run("migrate @copy --to-files @x --skip-undecided --dry-run").out,
            run("migrate @data --to-files @x --skip-undecided --dry-run").out);
  expect_failure("checkpoint @data @copy", 2, "empty directory");
}

TEST_F(CheckpointCommand, AndItsSiblingsCloseOnlyANewDirectoryToOtherUsers) {
  const mode_t before = ::umask(002);
  append(0, testing::make_batch({}));
  std::filesystem::create_directory(at("existing"));

  for (const char* const command :
       {"checkpoint @data @whole", "checkpoint @data/t-0 @single", "checkpoint @data @existing",
        "migrate @data --to-files @export", "produce @new/t-0 </dev/null", "move @new/t-0 @moved"})
    run(command);

  ::umask(before);
  const auto mode_of = [&](const char* name) {
    return static_cast<unsigned>(std::filesystem::status(at(name)).permissions());
  };
  for (const char* const name : {"whole", "single", "export", "export/data", "new", "moved"})
    EXPECT_EQ(mode_of(name), 0770U) << name;
  EXPECT_EQ(mode_of("existing"), 0775U);
}

TEST_F(CheckpointCommand, CopyFailsVerificationIfItIsUnfinishedOrItsCatalogIsCorrupt) {
  test::copy_broker_directory(at("data"));
  run("checkpoint @data @copy");

  std::ofstream(at("copy/oncelog.restore")).close();
  expect_failure("verify @copy", 1, "is unfinished");
  std::filesystem::rename(at("copy/oncelog.restore"), at("copy/oncelog.catalog"));
  expect_failure("verify @copy", 1, "oncelog.catalog: the file is corrupt");
}

TEST_F(CheckpointCommand, KeepsTheDestinationsCleanMarkerTrue) {
  test::copy_broker_directory(at("broker"));
  const std::string marker = read_text_file(at("broker/.kafka_cleanshutdown")).value();
  append(0,
         testing::make_batch({.producer_id = 1, .epoch = 0, .sequence = 0, .transactional = true}));
  append(1, testing::make_marker(1, 0, ControlType::kAbort));

  run("checkpoint @data/t-0 @broker");

  EXPECT_EQ(read_text_file(at("broker/.kafka_cleanshutdown")).value(), marker);
  EXPECT_EQ(std::filesystem::file_size(at("broker/t-0/00000000000000000000.txnindex")), 34U);
  EXPECT_TRUE(std::filesystem::exists(at("broker/t-0/00000000000000000002.snapshot")));
  EXPECT_FALSE(std::filesystem::exists(at("broker/.lock")));
}

TEST_F(CheckpointCommand, RemovesTheCleanMarkerForACorruptCopy) {
  test::copy_broker_directory(at("broker"));
  append(0, testing::make_batch({}));
  append(1, testing::make_batch({}), 1);
  std::filesystem::resize_file(segment("data/t-0"), 65);

  expect_failure("checkpoint @data/t-0 @broker", 1, "copied with the source's corruption");

  EXPECT_FALSE(std::filesystem::exists(at("broker/.kafka_cleanshutdown")));
}

TEST_F(CheckpointCommand, IncludesBatchesThatOnlyTheJournalHolds) {
  crash_with_journal();
  const auto before = contents("data");

  run("checkpoint @data @copy");

  EXPECT_EQ(committed("copy/t-0"), "a0\nb0\n");
  EXPECT_TRUE(contents("data") == before);
}

TEST_F(CheckpointCommand, RefusesAnUnfinishedSegmentSwap) {
  append(0, testing::make_batch({}));
  append(1, testing::make_batch({}), 1);
  std::filesystem::rename(segment("data/t-0"), segment("data/t-0") + ".swap");

  expect_failure("checkpoint @data/t-0 @copy", 2, "compaction is unfinished");
}

TEST_F(CheckpointCommand, NamesAPartitionThatOnlyTheTopicsFileLists) {
  append(0, testing::make_batch({}));
  std::ofstream(at("data/oncelog.topics"))
      << R"({"version":1,"topics":[{"name":"t","partitions":2},)"
      << R"({"name":"old","partitions":1,"deleting":true}]})";

  const ProgramRun done = run("checkpoint @data @copy --json", 1);

  const nlohmann::json result = nlohmann::json::parse(done.out);
  EXPECT_EQ(result["ok"], false);
  EXPECT_EQ(result["partitions"].size(), 1U);
  ASSERT_EQ(result["missing"].size(), 1U);
  EXPECT_EQ(result["missing"][0]["topic"], "t");
  EXPECT_EQ(result["missing"][0]["partition"], 1);
  EXPECT_NE(done.errors.find("left out t-1"), std::string::npos) << done.errors;
}

TEST_F(CheckpointCommand, MarksOnlyThePartitionThatLostRecords) {
  append(0, testing::make_batch({}));
  std::filesystem::copy(at("data/t-0"), at("data/t-1"));
  std::ofstream(at("data/recovery-point-offset-checkpoint")) << "0\n2\nt 0 1\nt 1 5\n";

  const nlohmann::json result = nlohmann::json::parse(run("checkpoint @data @copy --json", 1).out);

  EXPECT_EQ(result["ok"], false);
  EXPECT_EQ(result["partitions"].at(0)["ok"], true);
  EXPECT_EQ(result["partitions"].at(1)["ok"], false);
}

TEST_F(CheckpointCommand, ReportsALossBeforeAnEmptyLastSegment) {
  append(0, testing::make_batch({}));
  run("recover @data");
  std::ofstream(segment("data/t-0", 5)).close();
  std::ofstream(at("data/replication-offset-checkpoint")) << "0\n1\nt 0 5\n";

  expect_failure("checkpoint @data @copy", 1, "below the checkpointed high watermark 5");
}

TEST_F(CheckpointCommand, ExpectsOnlyTheReplicasThatKafkaAssignedToTheDirectory) {
  test::copy_broker_directory(at("data"));
  std::filesystem::remove_all(at("data/payments-0"));
  for (const char* file : {"recovery-point", "replication", "log-start"})
    std::ofstream(at(text("data/{}-offset-checkpoint", file))) << "0\n0\n";
  const auto set_identity = [&](int node, const char* directory) {
    std::ofstream(at("data/meta.properties"))
        << text("version=1\ncluster.id=b25jZWxvZy10ZXN0LWlkMQ\nnode.id={}\ndirectory.id={}\n", node,
                directory);
  };

  expect_failure("checkpoint @data @here", 1, "listed in Kafka's metadata log");
  set_identity(2, "4in4f_q9hQFyHZAgjzAZSg");
  run("checkpoint @data @other-broker");
  set_identity(1, "5in4f_q9hQFyHZAgjzAZSg");
  run("checkpoint @data @other-disk");
}

TEST_F(CheckpointCommand, RefusesARestoreThatAnUnfinishedTopicDeletionWouldRemove) {
  append(0, testing::make_batch({}));
  std::filesystem::create_directory(at("broker"));
  std::ofstream(at("broker/oncelog.topics"))
      << R"({"version":1,"topics":[{"name":"t","partitions":1,"deleting":true}]})";

  expect_failure("checkpoint @data/t-0 @broker", 2, "deletion of an earlier topic t");
}

}  // namespace
}  // namespace oncelog::tools
