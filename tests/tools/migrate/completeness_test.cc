// Sources that look intact but lack records or group offsets, or hold those of a deleted topic.
#include "storage/journal/journal_format.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tests/tools/migrate/source_fixture.h"
#include "txn/records/offset_records.h"

namespace oncelog::tools {
namespace {

constexpr TopicId kOldId{1};
constexpr TopicId kNewId{2};

class MigrationCompleteness : public SourceFixture {
 protected:
  void write(const std::string& path, const std::string& content) const {
    append_bytes(at(path), std::as_bytes(std::span(content)));
  }

  /// Adds a partition with `count` records to the data directory "broker<node>".
  void add_replica(int node, const std::string& name, const TopicId& id, int count = 1) const {
    const std::string directory = text("broker{}/{}", node, name);
    append_bytes(segment(directory),
                 testing::numbered(testing::make_batch({.count = count}), 0, 7).bytes());
    write(directory + "/partition.metadata", text("version: 0\ntopic_id: {}", format_topic_id(id)));
    std::ofstream(at(text("broker{}/meta.properties", node)))
        << text("version=1\nnode.id={}\n", node);
  }

  void add_controller(const MetadataLog& log) const {
    std::filesystem::remove_all(at("controller"));
    append_bytes(segment("controller/__cluster_metadata-0"), log.bytes);
    write("controller/meta.properties", "version=1\nnode.id=9\n");
  }

  /// The controller of a stopped cluster, in which t-0 has an empty ISR.
  void add_controller(const std::string& eligible, const std::string& last_known) const {
    std::string tags{3, 0, 1, 1};
    for (const auto& [tag, nodes] : {std::pair{'\6', eligible}, {'\7', last_known}}) {
      tags += {tag, static_cast<char>(1 + 4 * nodes.size()), static_cast<char>(1 + nodes.size())};
      for (const char node : nodes)
        tags += {0, 0, 0, static_cast<char>(node - '0')};
    }
    MetadataLog log;
    log.create("t", kNewId);
    log.add(MetadataType::kPartitionChange, MetadataLog::about(kNewId, 0), tags);
    add_controller(log);
  }

  static std::string dry_run(const std::string& directories) {
    return text("migrate {} --to-files @out --dry-run --json", directories);
  }
  bool is_complete(const std::string& arguments) const {
    return run(dry_run(arguments)).out.contains(R"("complete":true)");
  }
  void expect_partial(const std::string& directories, const char* cause) const {
    expect_failure(dry_run(directories), 2, cause);
    EXPECT_FALSE(is_complete(directories + " --partial"));
  }
};

TEST_F(MigrationCompleteness, NeedsEveryPartitionOfTheOffsetsTopic) {
  append(0, testing::make_batch({}));
  write("data/__consumer_offsets-0/00000000000000000000.log", "");
  write("data/oncelog.topics",
        R"({"version":1,"topics":[{"name":"__consumer_offsets","partitions":2}]})");

  expect_partial("@data", "partitions of __consumer_offsets: 1");
}

TEST_F(MigrationCompleteness, NeedsTheDirectoriesThatTheCatalogLists) {
  run("produce @data/t-0 </dev/null");
  run("produce @data/t-1 </dev/null");
  run("move @data/t-1 @disk2");

  expect_partial("@data", "partitions of t: 1");
  EXPECT_TRUE(is_complete("@data @disk2"));
}

TEST_F(MigrationCompleteness, NeedsALastPartitionThatOnlyACheckpointNames) {
  append(0, testing::make_batch({}));
  write("data/replication-offset-checkpoint", "0\n2\nt 0 1\nt 1 5\n");

  expect_partial("@data", "partitions of t: 1");
}

TEST_F(MigrationCompleteness, IsLostWithRecordsOfAPartition) {
  append(0, testing::make_batch({}));
  write("data/t-0/oncelog-lost-1-4", "");

  expect_partial("@data", "records were lost at offsets 1 to 4");
}

TEST_F(MigrationCompleteness, IsLostWithAJournalUntilTheLossIsAccepted) {
  run("produce @data/t-0 </dev/null");
  std::filesystem::create_directory(at(text("data/{}", kJournalGuard)));
  expect_failure(dry_run("@data"), 1, "removed before its replay");

  run("recover @data", 1);
  expect_partial("@data", "oncelog-lost-journal-");

  run("recover @data --accept-loss");
  EXPECT_TRUE(is_complete("@data"));
}

TEST_F(MigrationCompleteness, NeedsAnEligibleLeaderIfTheIsrIsEmpty) {
  add_replica(1, "t-0", kNewId, 2);
  add_replica(2, "t-0", kNewId);

  for (const char* const eligible : {"1", ""}) {
    add_controller(eligible, "1");
    expect_partial("@broker2 @controller", "not an in-sync replica");
    EXPECT_TRUE(is_complete("@broker1 @controller"));
  }
  add_controller("12", "1");
  EXPECT_FALSE(is_complete("@broker2 @controller"));
  EXPECT_TRUE(is_complete("@broker2 @broker1 @controller"));
}

TEST_F(MigrationCompleteness, SkipsReplicasOfADeletedTopicWithTheSameName) {
  add_replica(1, "t-0", kNewId);
  add_replica(2, "t-0", kOldId, 3);
  add_replica(2, "t-1", kNewId);
  MetadataLog log;
  log.create("t", kNewId, 2);
  add_controller(log);

  expect_partial("@broker2 @controller", "partitions of t: 0");
  expect_failure(dry_run("@broker2 @broker1"), 2, "different topic ids");
  run("migrate @broker2 @broker1 @controller --to-files @out");

  EXPECT_EQ(committed("out/data/t-0"), "v0\n");
}

TEST_F(MigrationCompleteness, DoesNotReviveADeletedTopic) {
  add_replica(2, "t-0", kOldId);
  MetadataLog log;
  log.create("t", kOldId);
  log.remove(kOldId);
  add_controller(log);
  expect_partial("@broker2 @controller", "records the deletion of t");

  log = {};
  log.create("t", kNewId);
  append_bytes(segment("broker2/__cluster_metadata-0"), log.bytes);
  expect_partial("@broker2", "but the metadata log has");
}

TEST_F(MigrationCompleteness, IgnoresGroupOffsetsOfADeletedTopicWithTheSameName) {
  add_replica(1, "t-0", kNewId);
  MetadataLog log;
  log.create("t", kNewId);
  add_controller(log);
  RecordBatchBuilder batch;
  for (const auto& [group, id] : {std::pair{"stale", kOldId}, {"current", kNewId}}) {
    OffsetLogValue value{.version = 4, .offset = 1};
    value.topic_id = Uuid{id};
    batch.add({1, encode_offset_log_key({1, group, {"t", 0}}), encode_offset_log_value(value)});
  }
  append_bytes(segment("broker1/__consumer_offsets-0"), std::move(batch).finish().bytes());

  run("migrate @broker1 @controller --to-files @out");

  EXPECT_EQ(read_text_file(at("out/group-offsets.csv")).value(), "\"current\",t,0,1\n");
}

}  // namespace
}  // namespace oncelog::tools
