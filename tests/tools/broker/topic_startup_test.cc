// The topics that the broker finds in directories written by Kafka, operators and older versions.
#include "tools/broker/topics/topic_startup.h"

#include <algorithm>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/topics/stray_partitions.h"
#include "tools/common/metadata/topic_catalog.h"

namespace oncelog::tools::broker {
namespace {

LogOptions options_in_force(SimBroker& sim, const std::string& topic) {
  return sim.broker().topics().all().at(topic).partitions.at(0)->log->options();
}

/// One character per partition: '+' if it is online, '-' if not.
std::string partition_states(SimBroker& sim, const std::string& topic) {
  std::string states;
  if (const Topic* const found = sim.broker().topics().find(topic)) {
    for (const auto& partition : found->partitions)
      states += partition->log ? '+' : '-';
  }
  return states;
}

std::ptrdiff_t count_paths(const SimDisk& disk, const std::string& prefix) {
  return std::ranges::count_if(disk.paths(),
                               [&](const auto& path) { return ('/' + path).starts_with(prefix); });
}

MetadataLog kafka_topic(const TopicConfig& config = {}) {
  MetadataLog log;
  log.create("t", {1});
  put_partition(*log.disk, "t-0", {1});
  for (const auto& [key, value] : config)
    log.configure("t", key, value);
  return log;
}

TEST(TopicStartup, UsesOnlyRetentionThatIsKnown) {
  struct Case {
    TopicConfig config;
    TopicConfig defaults;
    std::int64_t retention_ms = 0;
  };
  for (const Case& one :
       std::vector<Case>{{{}, {}, -1},
                         {{{"retention.bytes", "5"}}, {}, -1},
                         {{{"cleanup.policy", "compact, delete"}}, {}, -1},
                         {{{"cleanup.policy", ""}, {"retention.ms", "5"}}, {}, -1},
                         {{{"retention.ms", "5"}, {"message.format.version", "3.0"}}, {}, 5},
                         {{}, {{"retention.ms", "6"}}, 6}}) {
    SimBroker sim([&](BrokerOptions& options) { options.topic_defaults = one.defaults; },
                  kafka_topic(one.config).disk);
    EXPECT_EQ(options_in_force(sim, "t").retention_ms, one.retention_ms);
    sim.kill();
    EXPECT_EQ(options_in_force(sim, "t").retention_ms, one.retention_ms);
  }
}

TEST(TopicStartup, PrefersThisNodesDynamicDefaultToTheClusters) {
  MetadataLog log = kafka_topic();
  log.configure("", "log.retention.ms", "7", 4);
  log.configure("0", "log.retention.ms", "8", 4);
  log.configure("1", "log.retention.ms", "9", 4);
  SimBroker sim({}, log.disk);
  EXPECT_EQ(options_in_force(sim, "t").retention_ms, 8);
}

TEST(TopicStartup, KeepsRecordsUnderAnInvalidDynamicDefaultAndAppliesTheOtherSettings) {
  for (const auto& [name, value] : {std::pair{"log.retention.ms", "730d"},
                                    {"log.retention.ms", "0"},
                                    {"log.retention.hours", "8760"}}) {
    MetadataLog log = kafka_topic({{"max.message.bytes", "5000"}});
    log.configure("", "log.retention.ms", "7", 4);
    log.configure("0", name, value, 4);
    SimBroker sim({}, log.disk);
    EXPECT_EQ(options_in_force(sim, "t").retention_ms, -1) << value;
    EXPECT_EQ(options_in_force(sim, "t").message_bytes_max, 5000) << value;
  }
}

TEST(TopicStartup, KeepsRecordsIfOtherFilesContradictTheMetadataLog) {
  for (const auto& [file, contents] : TopicConfig{
           {"cleaner-offset-checkpoint", "0\n1\nt 0 0\n"},
           {"t-0/partition.metadata", text("version: 0\ntopic_id: {}", format_topic_id({2}))},
           {"oncelog.topics", R"({"version":1,"topics":[{"name":"t","partitions":1,)"
                              R"("config":{"retention.ms":"9"}}]})"}}) {
    const MetadataLog log = kafka_topic({{"retention.ms", "5"}, {"retention.bytes", "5"}});
    put_text(*log.disk, text("/data/{}", file), contents);
    SimBroker sim({}, log.disk);
    EXPECT_EQ(options_in_force(sim, "t").retention_ms, -1) << file;
    EXPECT_EQ(options_in_force(sim, "t").retention_bytes, -1) << file;
  }
}

TEST(TopicStartup, ShieldsAnUnknownTopicFromBrokerDefaults) {
  const auto disk = std::make_shared<SimDisk>();
  put_partition(*disk, "t-0", {1});
  const TopicConfig defaults{
      {"retention.ms", "1"}, {"retention.bytes", "1"}, {"cleanup.policy", "compact"}};
  SimBroker sim([&](BrokerOptions& options) { options.topic_defaults = defaults; }, disk);
  EXPECT_EQ(options_in_force(sim, "t").retention_ms, -1);
  EXPECT_EQ(options_in_force(sim, "t").retention_bytes, -1);
  EXPECT_FALSE(options_in_force(sim, "t").cleanup_compact);
}

TEST(TopicStartup, DisablesRetentionWhenKafkaReturnsToItsStaticDefault) {
  MetadataLog log = kafka_topic({{"retention.ms", "5"}});
  SimBroker sim({}, log.disk);
  log.configure("t", "retention.ms", std::nullopt);
  sim.restart();
  EXPECT_EQ(options_in_force(sim, "t").retention_ms, -1);
}

TEST(TopicStartup, DoesNotReviveADeletedKafkaTopic) {
  SimBroker sim({}, kafka_topic().disk);
  SimClient(sim).call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
  sim.restart();
  EXPECT_EQ(partition_states(sim, "t"), "");
}

TEST(TopicStartup, AbandonsUnfinishedChangesIfThePartitionsWereUsedSince) {
  const MetadataLog log = kafka_topic();
  put_partition(*log.disk, "new-0", {2});
  put_text(
      *log.disk, "/data/oncelog.topics",
      encode_topics({{{"t", {.partitions = 1, .deleting = true, .id = {1}}}}, {{"new", 1}}, 1}));
  SimBroker sim({}, log.disk);
  EXPECT_EQ(partition_states(sim, "t"), "+");
  EXPECT_EQ(partition_states(sim, "new"), "+");
}

TEST(TopicStartup, InventsNoPartitionsAndLeavesOtherDirectoriesAlone) {
  MetadataLog log;
  log.create("share", {1}, 4);
  for (const char* const name : {"share-0", "share-2", "share-7", "share-0.bak-20240131", "copy-1"})
    put_partition(*log.disk, name, {1});
  const std::ptrdiff_t files = count_paths(*log.disk, "/data/share-7");
  SimBroker sim({}, log.disk);
  sim.restart();

  EXPECT_EQ(partition_states(sim, "share"), "+-+-");
  EXPECT_EQ(partition_states(sim, "copy"), "-+");
  EXPECT_EQ(partition_states(sim, "share-0.bak"), "");
  EXPECT_EQ(count_paths(*log.disk, "/data/share-1"), 0);
  EXPECT_EQ(count_paths(*log.disk, "/data/share-7"), files);
  EXPECT_EQ(sim.broker().topics().all().at("share").id, TopicId{1});
  EXPECT_NE(sim.broker().topics().all().at("copy").id, TopicId{1});
}

TEST(KafkasDirectory, GetsNoNewTopicOrPartition) {
  SimBroker sim({}, kafka_topic().disk);
  SimClient client(sim);
  CreateTopicsRequest creation;
  creation.topics = {{"new", 1, 1, {}, {}}};
  const CreatePartitionsRequest extension{{{"t", 2, {}}}, 9, false};

  const auto created = client.call<CreateTopicsResponse>(kCreateTopics, 4, creation).topics.at(0);
  const auto extended =
      client.call<CreatePartitionsResponse>(kCreatePartitions, 1, extension).topics.at(0);

  EXPECT_EQ(created.error, KafkaError::kPolicyViolation);
  EXPECT_NE(created.message.value_or("").find("oncelog migrate"), std::string::npos);
  EXPECT_EQ(extended.error, KafkaError::kPolicyViolation);
  EXPECT_EQ(partition_states(sim, "new"), "");
  EXPECT_EQ(partition_states(sim, "t"), "+");
  EXPECT_EQ(partition_states(sim, "__consumer_offsets"), "+");
}

TEST(KafkasDirectory, LogsOnceWhyATopicIsNotCreatedAutomatically) {
  SimBroker sim({}, kafka_topic().disk);
  std::vector<std::string> lines;
  const CapturedEventLog captured([&lines](const std::string& line) { lines.push_back(line); });
  MetadataRequest request;
  request.topics = std::vector<std::string>{"new"};

  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_EQ(SimClient(sim).call<MetadataResponse>(kMetadata, 4, request).topics.at(0).error,
              KafkaError::kUnknownTopicOrPartition);
  }

  const auto names_remedy = [](const std::string& line) {
    return line.contains("oncelog migrate");
  };
  EXPECT_EQ(std::ranges::count_if(lines, names_remedy), 1);
}

TEST(KafkasDirectory, StillServesATopicThatKafkasMetadataLacks) {
  MetadataLog log;
  SimBroker sim({}, log.disk);
  {
    SimClient client(sim);
    create_topic(client, "own", 2);
  }
  log.create("t", {1});

  sim.restart();

  EXPECT_EQ(partition_states(sim, "own"), "++");
}

TEST(TopicStartup, ExtendsNoTopicIntoAForeignDirectory) {
  const auto disk = std::make_shared<SimDisk>();
  SimBroker sim({}, disk);
  {
    SimClient client(sim);
    create_topic(client, "t");
  }
  put_partition(*disk, "t-2", {1});
  sim.restart();
  const CreatePartitionsRequest request{{{"t", 3, {}}}, 9, false};

  const auto extended =
      SimClient(sim).call<CreatePartitionsResponse>(kCreatePartitions, 1, request);

  EXPECT_EQ(extended.topics.at(0).error, KafkaError::kPolicyViolation);
  EXPECT_EQ(partition_states(sim, "t"), "+");
}

TEST(TopicStartup, RefusesAPartOfAnInternalTopic) {
  MetadataLog log;
  log.create("__consumer_offsets", {1}, 3);
  put_partition(*log.disk, "__consumer_offsets-0", {1});
  const auto io = std::make_shared<SimIo>(log.disk);
  SimLoop loop(io->clock());

  const Error error =
      Broker::open(loop, {.data_dirs = {"/data"}, .io = io, .driver = Driver::kCaller}).error();

  EXPECT_NE(error.message.find("2 of 3 partitions (1, 2)"), std::string::npos) << error.message;
  for (const char* const path : {"/data/__consumer_offsets-1", "/data/__t", "/data/oncelog.topics"})
    EXPECT_EQ(count_paths(*log.disk, path), 0) << path;
}

TEST(TopicStartup, CompletesCreationsThatOlderCodeLeftUnfinished) {
  const auto disk = std::make_shared<SimDisk>();
  put_partition(*disk, "t-0", {1});
  put_text(*disk, "/data/__consumer_offsets-2/00000000000000000000.log", "");
  put_text(*disk, "/data/oncelog.topics",
           R"({"version":1,"topics":[{"name":"t","partitions":3,)"
           R"("config":{"segment.bytes":"99","producer.id.expiration.ms":"7"}}]})");
  SimBroker sim({}, disk);
  EXPECT_EQ(partition_states(sim, "t"), "+++");
  EXPECT_EQ(partition_states(sim, "__consumer_offsets"), "+++");
  EXPECT_EQ(options_in_force(sim, "t").segment_bytes, 99);
  EXPECT_EQ(options_in_force(sim, "t").producer_expiration_ms, 7);
}

/// A program's store, in which these logs have a record and the last one has lost its directory.
std::shared_ptr<SimDisk> disk_with_lost_log(const std::vector<TopicPartition>& names) {
  auto disk = std::make_shared<SimDisk>();
  oncelog::testing::SimMachine machine(disk);
  EXPECT_OK(machine.start({"/data"}));
  for (const TopicPartition& name : names) {
    RecordBatchBuilder builder;
    builder.add({.value = "v"});
    EXPECT_OK(machine.store().open_log(name).value()->append(std::move(builder).finish()));
  }
  EXPECT_OK(machine.store().close());
  machine.rename("/data/" + to_string(names.back()), "/lost");
  return disk;
}

TEST(TopicStartup, KeepsALostHighestPartitionOffline) {
  SimBroker sim({}, disk_with_lost_log({{"t", 0}, {"t", 1}}));
  EXPECT_EQ(partition_states(sim, "t"), "+-");
  sim.restart();
  EXPECT_EQ(partition_states(sim, "t"), "+-");
}

TEST(TopicStartup, DoesNotExtendATopicToALostDirectoryThatItIgnored) {
  SimBroker sim({}, disk_with_lost_log({{"t", 0}, {"t", 2024}}));
  EXPECT_EQ(partition_states(sim, "t"), "+");
}

TEST(TopicStartup, DoesNotTakeALostOffsetsPartitionForAnInterruptedCreation) {
  const auto disk = std::make_shared<SimDisk>();
  put_text(*disk, "/data/recovery-point-offset-checkpoint", "0\n1\n__consumer_offsets 0 5\n");
  oncelog::testing::SimMachine machine(disk);
  ASSERT_OK(machine.start({"/data"}));
  ASSERT_OK(machine.store().open_log({"__consumer_offsets", 1}));
  TopicOptions options{.io = std::make_shared<SimIo>(disk), .data_dirs = {"/data"}};
  options.internal["__consumer_offsets"].partitions = 2;

  EXPECT_ERROR(ErrorCode::kNotFound, plan_startup(options, machine.store()));
}

/// A kill during the creation of the topic "new", and while `written` had a record in the journal.
class KilledCreation : public ::testing::Test {
 protected:
  static constexpr std::int32_t kPartitions = 10;

  void kill_with_record_in(const TopicPartition& written) {
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.options().journal_bytes_max = 256 << 10;
    ASSERT_OK(machine_.start({"/data"}));
    ASSERT_OK(save_topics(machine_.io().files(), "/data", {.creating = {{"new", kPartitions}}}));
    const auto log = machine_.store().open_log(written).value();
    for (std::int32_t i = 0; i < kPartitions; ++i) {
      if (written != TopicPartition{"new", i}) {
        ASSERT_OK(machine_.store().open_log({"new", i}));
      }
    }
    ASSERT_OK(log->append_record({.value = "v"}));
    machine_.lose_power();
    ASSERT_EQ(machine_.io().files().stat(text("{}/{:020}.log", log->directory(), 0)).value().size,
              0);
  }
  template <class Work>
  std::int64_t journal_bytes_read_by(const Work& work) {
    std::int64_t bytes = 0;
    machine_.on_operation([&bytes](const SimOperation& one) {
      if (one.kind == SimOperationKind::kRead && one.path.contains("journal")) bytes += one.bytes;
    });
    work();
    machine_.on_operation(nullptr);
    return bytes;
  }
  TopicOptions options() {
    return {.io = std::shared_ptr<Io>(&machine_.io(), [](Io*) {}), .data_dirs = {"/data"}};
  }

  oncelog::testing::SimMachine machine_;
};

TEST_F(KilledCreation, IsFoundWithoutReadingTheJournal) {
  kill_with_record_in({"old", 0});
  EXPECT_EQ(journal_bytes_read_by([&] { EXPECT_OK(set_strays_aside(options())); }), 0);
  ASSERT_OK(machine_.start({"/data"}));
  ASSERT_OK(machine_.io().files().stat("/data/oncelog.journal"));

  EXPECT_EQ(journal_bytes_read_by([&] {
              const StartupPlan plan = plan_startup(options(), machine_.store()).value();
              EXPECT_TRUE(plan.current.creating.contains("new"));
            }),
            0);
}

TEST_F(KilledCreation, CostsAnOfflineCommandOneScanOfTheJournal) {
  kill_with_record_in({"old", 0});
  FileSystem& files = machine_.io().files();
  const std::int64_t one_scan =
      journal_bytes_read_by([&] { EXPECT_OK(was_ever_written(files, "/data/new-0", {})); });

  // Each partition also reads the header and looks for new frames.
  EXPECT_LT(journal_bytes_read_by([&] { EXPECT_OK(read_topic_catalog(files, "/data")); }),
            kPartitions / 2 * one_scan);
}

TEST_F(KilledCreation, IsKeptIfTheReplayRestoredARecord) {
  kill_with_record_in({"new", 3});
  ASSERT_OK(machine_.start({"/data"}));

  EXPECT_TRUE(plan_startup(options(), machine_.store()).value().current.creating.empty());
}

TEST_F(KilledCreation, IsKeptIfTheReplaySetARecordAside) {
  kill_with_record_in({"new", 3});
  ASSERT_OK(machine_.io().files().unlink("/data/new-3/partition.metadata"));
  ASSERT_OK(machine_.io().files().sync_directory("/data/new-3"));
  ASSERT_OK(machine_.start({"/data"}));

  EXPECT_TRUE(plan_startup(options(), machine_.store()).value().current.creating.empty());
}

TEST_F(KilledCreation, IsKeptIfARecordIsStillOnlyInTheJournal) {
  kill_with_record_in({"new", 3});
  ASSERT_OK(
      machine_.faults().add({.on = FaultPoint::kAny, .file = "/data/new-3/*.log", .times = -1}));
  ASSERT_OK(machine_.start({"/data"}));
  ASSERT_EQ(machine_.io().files().stat(text("/data/new-3/{:020}.log", 0)).value().size, 0);

  EXPECT_TRUE(plan_startup(options(), machine_.store()).value().current.creating.empty());
}

TEST(TopicStartup, DoesNotAcceptALossByCreatingTheTopic) {
  SimBroker sim({}, disk_with_lost_log({{"t", 0}}));
  SimClient client(sim);
  for (int attempt = 0; attempt < 2; ++attempt) {
    create_topic(client, "t");
    EXPECT_EQ(partition_states(sim, "t"), "");
  }
}

TEST(TopicStartup, ShieldsAProgramsCompactedTopicFromTheBrokersRetention) {
  const auto disk = std::make_shared<SimDisk>();
  {
    oncelog::testing::SimMachine machine(disk);
    ASSERT_OK(machine.start({"/data"}));
    ASSERT_OK(machine.store().open_log_with({"t", 0}, {.config = {{"cleanup.policy", "compact"}}}));
    ASSERT_OK(machine.store().close());
  }
  SimBroker sim(
      [](BrokerOptions& options) {
        options.topic_defaults = {{"retention.ms", "1"}};
      },
      disk);
  EXPECT_EQ(options_in_force(sim, "t").retention_ms, -1) << "also if its policy is removed";
}

TEST(TopicStartup, CountsThePartitionsOfAMissingDataDirectory) {
  const auto disk = std::make_shared<SimDisk>();
  oncelog::testing::SimMachine machine(disk);
  ASSERT_OK(machine.start({"/data"}));
  for (const int partition : {0, 1, 2})
    ASSERT_OK(machine.store().open_log({"t", partition}, {}));
  ASSERT_OK(machine.start({"/data", "/other"}));
  ASSERT_OK(machine.store().open_log({"t", 2}, {}));
  ASSERT_OK(machine.store().move_log({"t", 2}, "/other"));
  ASSERT_OK(machine.store().close());
  ASSERT_OK(machine.start({"/data"}));
  const TopicOptions options{.io = std::make_shared<SimIo>(disk), .data_dirs = {"/data"}};

  const Result<StartupPlan> plan = plan_startup(options, machine.store());

  ASSERT_OK(plan);
  EXPECT_EQ(plan->current.topics.at("t").partitions, 3);
}

}  // namespace
}  // namespace oncelog::tools::broker
