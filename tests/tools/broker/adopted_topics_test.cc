// Topics of unknown configuration keep their records, and deletions are logged.
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/topics/topic_changes.h"

namespace oncelog::tools::broker {
namespace {

/// A data directory with one very old record in "old-0", two offsets partitions, and, unless
/// `config` is empty, a topics file without "retention_known".
std::shared_ptr<SimDisk> disk_with_old_topic(const std::string& config = "") {
  auto disk = std::make_shared<SimDisk>();
  const auto io = std::make_shared<SimIo>(disk, SimOptions{});
  const auto store =
      Store::open({.data_dirs = {"/data"}, .io = io, .driver = Driver::kCaller}).value();
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = 1, .key = "k", .value = "v"});
  EXPECT_TRUE(store->open_log({"old", 0}, {}).value()->append(std::move(batch).finish()).ok());
  EXPECT_TRUE(
      OffsetStore::open(store, {.partitions = 2}).value()->commit("g", {{{"old", 0}, 1}}).ok());
  EXPECT_TRUE(store->close().ok());
  if (config.empty()) return disk;
  EXPECT_TRUE(io->files().unlink("/data/old-0/oncelog.settings").ok());  // 0.1.0 stored none
  const std::string json =
      R"({"version":1,"topics":[{"name":"old","partitions":1,"config":)" + config + "}]}";
  const auto file = io->files().open("/data/oncelog.topics", OpenMode::kCreate).value();
  EXPECT_TRUE(file->write_at(0, std::as_bytes(std::span(json))).ok());
  return disk;
}

bool survives_retention(SimBroker& sim) {
  Log& log = *sim.broker().topics().find("old", 0)->log;
  EXPECT_TRUE(log.apply_retention().ok());
  return log.offsets().log_start == 0;
}

void alter_old_topic(SimBroker& sim, const ChangeConfigsRequest::Change& change) {
  ChangeConfigsRequest request;
  request.resources = {{2, "old", {change}}};
  const auto response =
      SimClient(sim).call<AlterConfigsResponse>(kIncrementalAlterConfigs, 0, request);
  EXPECT_EQ(response.results.at(0).error, KafkaError::kNone);
}

TEST(AdoptedTopics, KeepEverythingUntilRetentionIsConfigured) {
  for (const char* const config : {"", "{}", R"({"segment.ms":"5000"})"}) {
    SCOPED_TRACE(config);
    SimBroker sim([](BrokerOptions& options) { options.topic_defaults["retention.ms"] = "1000"; },
                  disk_with_old_topic(config));
    EXPECT_TRUE(survives_retention(sim));
    alter_old_topic(sim, {"max.message.bytes", 0, "5000"});
    sim.kill();
    EXPECT_TRUE(survives_retention(sim));

    alter_old_topic(sim, {"retention.ms", 1, {}});  // deletes the override
    sim.restart();

    EXPECT_FALSE(survives_retention(sim));
  }
}

TEST(AdoptedTopics, KeepEverythingIfTheStoredConfigurationIsInvalid) {
  SimBroker sim({}, disk_with_old_topic(R"({"cleanup.policy":"compact","segment.ms":"x"})"));
  EXPECT_TRUE(survives_retention(sim));
}

TEST(AdoptedTopics, AreNotCompactedUntilAnInvalidSettingIsDeleted) {
  SimBroker sim(
      {}, disk_with_old_topic(R"({"cleanup.policy":"compact","min.compaction.lag.ms":"1y"})"));
  Log& log = *sim.broker().topics().find("old", 0)->log;
  RecordBatchBuilder batch;
  batch.add({.timestamp_ms = 2, .key = "k", .value = "newer"});
  ASSERT_TRUE(log.append(std::move(batch).finish()).ok() && log.roll().ok());
  const auto first_offset = [&] {
    sim.run_for(60'000);
    FetchBuffer buffer;
    std::vector<Records> storage;
    const FetchPage page = log.fetch({}, buffer).value();
    return visible_records(page, 0, Isolation::kReadUncommitted, storage)->at(0).record.offset;
  };
  EXPECT_EQ(first_offset(), 0);
  alter_old_topic(sim, {"min.compaction.lag.ms", 1, {}});
  EXPECT_EQ(first_offset(), 1);
}

TEST(AdoptedTopics, KeepThePartitionCountOfInternalTopics) {
  SimBroker sim([](BrokerOptions& options) { options.internal_partitions = 4; },
                disk_with_old_topic());
  EXPECT_EQ(sim.broker().offsets()->offsets("g")->size(), 1U);
}

TEST(BrokerDeletions, AreLogged) {
  SimBroker sim({}, disk_with_old_topic(R"({"retention.ms":"1000"})"));
  SimClient client(sim);
  ::testing::internal::CaptureStderr();

  EXPECT_FALSE(survives_retention(sim));
  Buffer batch = batch_of({"v"});
  client.call<ProduceResponse>(kProduce, 7, produce_to("old", 0, batch));
  DeleteRecordsRequest request;
  request.topics = {{"old", {{0, 2}}}};
  client.call<DeleteRecordsResponse>(kDeleteRecords, 1, request);
  sim.broker().topic_changes().remove("old", [](const Status&) {});
  sim.run_for(10);

  const std::string lines = ::testing::internal::GetCapturedStderr();
  for (const char* const event : {"segments_deleted", "records_deleted", "partition_deleted"}) {
    EXPECT_NE(lines.find(event), std::string::npos) << event << " is not in " << lines;
  }
}

}  // namespace
}  // namespace oncelog::tools::broker
