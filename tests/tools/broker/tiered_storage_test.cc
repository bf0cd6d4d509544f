// Tiered storage on a simulated single node: settings, reads, restarts, deletion and restores.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "oncelog/bucket_ownership.h"
#include "oncelog/sim_bucket.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/broker/tiered_requests.h"
#include "tools/broker/cluster/replica_logs.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/topics/partition_logs.h"
#include "tools/common/metadata/topic_origin.h"

namespace oncelog::tools::broker {
namespace {

using ::testing::HasSubstr;

TEST(BucketSettings, ChooseTheBucketAndAreDescribed) {
  BrokerOptions options;
  ASSERT_OK(apply_settings(options, {{"remote.log.storage.system.enable", "true"},
                                     {"remote.storage.url", "file:///absent/bucket"},
                                     {"remote.log.reader.threads", "1000"},
                                     {"log.local.retention.ms", "5"}}));
  ASSERT_NE(options.remote.store, nullptr);
  TopicConfig described;
  for (const auto& config : describe_broker_config(options))
    described[config.name] = config.value.value_or("");
  EXPECT_EQ(described["remote.storage.url"], options.remote.store->location());
  EXPECT_EQ(described["remote.log.reader.threads"], "256");
  EXPECT_EQ(described["log.local.retention.ms"], "5");
}

TEST(BucketSettings, WarnOfAnUnusedBucketAndRefuseAMissingOne) {
  BrokerOptions options;
  const auto warnings = apply_settings(options, {{"remote.storage.url", "file:///bucket"}});
  ASSERT_OK(warnings);
  EXPECT_EQ(options.remote.store, nullptr);
  EXPECT_EQ(warnings->at(0).name, "remote.storage.url");

  EXPECT_ERROR(ErrorCode::kInvalidArgument,
               apply_settings(options, {{"remote.log.storage.system.enable", "true"}}));
}

TEST(BucketSettings, NameTheOneThatIsWrong) {
  for (const auto& [name, value] : BrokerSettings{{"remote.storage.url", "ftp://bucket"},
                                                  {"remote.log.storage.system.enable", "yes"},
                                                  {"remote.storage.cache.bytes", "-1"},
                                                  {"remote.storage.upload.wait.max.ms", "-2"},
                                                  {"remote.storage.credentials", "role"},
                                                  {"remote.storage.endpoint", "http://127.0.0.1:9"},
                                                  {"remote.storage.endpiont", "http://127.0.0.1:9"},
                                                  {"log.local.retention.ms", "9"}}) {
    BrokerSettings settings{{"remote.log.storage.system.enable", "true"},
                            {"log.retention.ms", "8"},
                            {"remote.storage.url", "file:///bucket"}};
    settings[name] = value;
    BrokerOptions options;
    const auto applied = apply_settings(options, settings);
    EXPECT_EQ(applied.ok() ? "accepted" : applied.error().path, name);
  }
}

TEST(BucketSettings, NameTheOneThatIsWrongForS3) {
  for (const char* const name :
       {"remote.storage.endpoint", "remote.storage.region", "remote.storage.credentials"}) {
    BrokerSettings settings{{"remote.storage.url", "s3://logs"},
                            {"remote.storage.endpoint", "http://127.0.0.1:9"}};
    settings[name] = "a:b";
    BrokerOptions options;
    const auto applied = apply_settings(options, settings);
    EXPECT_EQ(applied.ok() ? "accepted" : applied.error().path, name);
  }
}

TEST(NeedsLaterRelease, DependsOnTheCauseAndNotOnTheMessage) {
  constexpr ErrorCode kCode = ErrorCode::kUnsupportedFormat;
  EXPECT_TRUE(needs_later_release(
      make_error(kCode, "cannot open: unknown version").with_cause(Error::Cause::kUnknownVersion)));
  EXPECT_FALSE(needs_later_release(make_error(kCode, "unknown version")));
}

class TieredBroker : public ::testing::Test {
 protected:
  static constexpr Offset kRecords = 5;

  template <class Response, class Request>
  Response call(std::int16_t api, std::int16_t version, Request request) {
    client_ = std::make_unique<SimClient>(sim_);
    return client_->call<Response>(api, version, std::move(request));
  }
  /// Empty after a success.
  std::string create(const std::string& name, const TopicConfig& config) {
    const auto response = call<CreateTopicsResponse>(kCreateTopics, 4, creation_of(name, config));
    return response.topics.at(0).message.value_or("");
  }
  /// Replaces the overrides of "t".
  KafkaError configure(const TopicConfig& config) {
    AlterConfigsRequest request{{{2, "t", {}}}};
    for (const auto& [name, value] : config)
      request.resources[0].configs.push_back({name, value});
    return call<AlterConfigsResponse>(kAlterConfigs, 1, request).results.at(0).error;
  }
  void append() {
    Buffer batch = batch_of({tiered_value(log().offsets().log_end)});
    const auto response = call<ProduceResponse>(kProduce, 7, produce_to("t", 0, batch));
    ASSERT_EQ(response.topics.at(0).partitions.at(0).error, KafkaError::kNone);
  }
  /// Leaves only the last record on the disk.
  void fill() {
    ASSERT_EQ(create("t", kTieredTopic), "");
    for (Offset i = 0; i < kRecords; ++i)
      append();
    ASSERT_TRUE(sim_.run_until([this] { return log().offsets().local_start == kRecords - 1; }));
  }
  FetchPartitionsResponse::Partition fetch(Offset offset) {
    const auto response = call<FetchPartitionsResponse>(kFetch, 11, fetch_from("t", offset, 500));
    return response.topics.at(0).partitions.at(0);
  }
  void expect_records(Offset end) {
    for (Offset offset = 0; offset < end; ++offset)
      EXPECT_THAT(values_of(fetch(offset)), ::testing::Contains(tiered_value(offset))) << offset;
  }
  ListOffsetsResponse::Partition search(TimestampMs timestamp, std::int16_t version = 11) {
    const auto response =
        call<ListOffsetsResponse>(kListOffsets, version, search_for("t", timestamp));
    return response.topics.at(0).partitions.at(0);
  }
  void remove() { call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9}); }
  void restart() {
    client_ = nullptr;
    sim_.restart();
  }
  void set_fault(BucketFault fault) {
    bucket_->on_request([fault](const BucketRequest&) { return fault; });
  }
  Log& log() { return *sim_.broker().topics().find("t", 0)->log; }
  bool has_path(const std::string& part) const {
    return std::ranges::any_of(disk_->paths(),
                               [&](const std::string& path) { return path.contains(part); });
  }
  bool is_cleaned_up() const {
    return keys_of_logs(*bucket_).empty() && !has_path("remote-deletion");
  }
  /// Edits the topics file of a stopped broker.
  void restart_with_config(const TopicConfig& config) {
    FileSystem& files = sim_.io().files();
    TopicFile stored = load_topics(files, "/data").value();
    stored.topics.at("t").config = config;
    revise(stored.topics.at("t"), "edited");
    ASSERT_OK(save_topics(files, "/data", stored));
    restart();
  }

  const std::shared_ptr<SimBucket> bucket_ = std::make_shared<SimBucket>();
  const std::shared_ptr<SimDisk> disk_ = std::make_shared<SimDisk>();
  SimBroker sim_{[this](BrokerOptions& options) {
                   options.remote.store = bucket_;
                   options.remote.interval_ms = 100;
                   options.remote.upload_wait_ms_max = -1;
                   options.retention_interval_ms = 100;
                 },
                 disk_};
  std::unique_ptr<SimClient> client_;
};

TEST_F(TieredBroker, RefusesTheSettingsThatKafkaRefuses) {
  const std::vector<std::pair<TopicConfig, std::string>> cases{
      {{{"cleanup.policy", "delete,compact"}}, "only supports topics with cleanup.policy=delete"},
      {{{"remote.copy.lag.ms", "9"}, {"retention.ms", "8"}}, "(effective value: 8)"},
      {{{"local.retention.ms", "-1"}, {"retention.ms", "8"}},
       "must not be -1 as retention.ms value is set as 8"},
      {{{"local.retention.bytes", "9"}, {"retention.bytes", "8"}},
       "must not be more than retention.bytes property value: 8"},
      {{{"local.retention.ms", "9"}, {"remote.log.copy.disable", "true"}}, "identical value"}};
  for (auto [config, expected] : cases) {
    config["remote.storage.enable"] = "true";
    EXPECT_THAT(create("t", config), HasSubstr(expected));
  }
  sim_.options().remote.store = nullptr;
  restart();
  EXPECT_THAT(create("t", kTieredTopic), HasSubstr("functionality is disabled in the broker"));
}

TEST_F(TieredBroker, StoresNothingOfItForOtherTopics) {
  sim_.options().topic_defaults["local.retention.ms"] = "5000";
  restart();
  ASSERT_EQ(create("t", {{"retention.ms", "1000"}, {"remote.log.copy.disable", "true"}}), "");
  append();
  sim_.run_for(500);
  EXPECT_EQ(stored_config(log().options()).size(), stored_config({}).size());
  EXPECT_EQ(search(kEarliestLocalTimestamp).offset, 0);
  EXPECT_EQ(search(kLatestTieredTimestamp).offset, kNoOffset);
  EXPECT_EQ(search(kEarliestPendingTimestamp).offset, kNoOffset);
  remove();
  EXPECT_FALSE(has_path("remote-deletion"));
  EXPECT_THAT(bucket_->keys(), ::testing::ElementsAre("oncelog.heartbeat"));
}

TEST_F(TieredBroker, ServesBothTiersWithoutWaitingOutTheFetch) {
  fill();
  const std::int64_t start_ms = sim_.now_ms();
  expect_records(kRecords);
  EXPECT_LT(sim_.now_ms() - start_ms, 500);
}

TEST_F(TieredBroker, PassesAnOffsetGapInTheBucket) {
  fill();
  const Buffer batch = batch_of({tiered_value(9)});
  std::vector<std::byte> bytes(batch.bytes().begin(), batch.bytes().end());
  bytes.at(7) = std::byte{9};  // the base offset
  log().append(Buffer::copy_of(bytes), {.origin = AppendOrigin::kReplica}, nullptr);
  ASSERT_TRUE(sim_.run_until([this] { return log().offsets().log_end == 10; }));
  append();
  ASSERT_TRUE(sim_.run_until([this] { return log().offsets().local_start == 10; }));

  EXPECT_EQ(values_of(fetch(kRecords)), std::vector{tiered_value(9)});
}

TEST_F(TieredBroker, AReplayOfMorePartitionsThanTheCacheHoldsDownloadsThemOnce) {
  constexpr std::int32_t kPartitions = 30;
  constexpr Offset kRemoteRecords = 8;
  sim_.options().remote.block_bytes = 41'000;  // four records
  sim_.options().remote.cache_bytes = 500'000;
  restart();
  TopicConfig config = kTieredTopic;
  config["internal.segment.bytes"] = "82000";
  call<CreateTopicsResponse>(kCreateTopics, 4, creation_of("t", config, kPartitions));
  FetchPartitionsRequest request = fetch_from("t", 0, 10'000);
  auto& wanted = request.topics[0].partitions;
  wanted.clear();
  for (std::int32_t partition = 0; partition < kPartitions; ++partition) {
    Buffer batch = batch_of({std::string(10'000, 'v')});
    for (Offset i = 0; i <= kRemoteRecords; ++i)
      call<ProduceResponse>(kProduce, 7, produce_to("t", partition, batch));
    const std::shared_ptr<Log> filled = sim_.broker().topics().find("t", partition)->log;
    ASSERT_TRUE(sim_.run_until([&] { return filled->offsets().local_start == kRemoteRecords; }));
    wanted.push_back({partition, kNoLeaderEpoch, 0, kNoOffset, 11'000});
  }
  request.bytes_max = 30'000;
  const std::int64_t start_ms = sim_.now_ms();

  for (int round = 0; round < 1000 && !wanted.empty(); ++round) {
    const auto response = call<FetchPartitionsResponse>(kFetch, 11, request);
    for (std::size_t i = 0; i < wanted.size(); ++i)
      wanted[i].offset += std::ssize(values_of(response.topics.at(0).partitions.at(i)));
    std::rotate(wanted.begin(), wanted.begin() + 1, wanted.end());
    std::erase_if(wanted, [](const auto& one) { return one.offset == kRemoteRecords; });
  }

  EXPECT_TRUE(wanted.empty());
  EXPECT_LT(sim_.now_ms() - start_ms, request.wait_ms_max);
  const RemoteCounts counts = sim_.broker().store().metrics().remote;
  EXPECT_LT(counts.downloaded_bytes, counts.uploaded_bytes * 11 / 10);
}

TEST_F(TieredBroker, ListsTheOffsetsOfBothTiers) {
  fill();
  EXPECT_EQ(search(kEarliestTimestamp).offset, 0);
  EXPECT_EQ(search(SimClock::kStartMs).offset, 0);
  EXPECT_EQ(search(kEarliestLocalTimestamp, 8).offset, kRecords - 1);
  EXPECT_EQ(search(kLatestTieredTimestamp, 9).offset, kRecords - 2);
  EXPECT_EQ(search(kEarliestPendingTimestamp).offset, kRecords - 1);
  EXPECT_EQ(search(kEarliestPendingTimestamp, 10).error, KafkaError::kUnsupportedVersion);
}

TEST_F(TieredBroker, DeletesRecordsThatAreOnlyInTheBucket) {
  fill();
  call<DeleteRecordsResponse>(kDeleteRecords, 1, DeleteRecordsRequest{{{"t", {{0, 2}}}}, 9});
  EXPECT_EQ(fetch(1).error, KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(values_of(fetch(2)).at(0), tiered_value(2));
}

TEST_F(TieredBroker, RestartsWhileTheBucketIsDown) {
  fill();
  set_fault(BucketFault::kOutage);
  restart();
  EXPECT_EQ(search(kEarliestTimestamp).offset, 0);
  EXPECT_EQ(search(SimClock::kStartMs).error, KafkaError::kKafkaStorageError);
  EXPECT_EQ(values_of(fetch(kRecords - 1)).at(0), tiered_value(kRecords - 1));
  append();
  set_fault(BucketFault::kNone);
  EXPECT_TRUE(sim_.run_until([this] { return log().offsets().local_start == kRecords; }));
  expect_records(kRecords + 1);
}

TEST_F(TieredBroker, ReportsAFailedDownloadWhenTheWaitEndsAndNotAsDamage) {
  fill();
  for (const BucketFault fault : {BucketFault::kOutage, BucketFault::kWrongBytes}) {
    bucket_->on_request([fault](const BucketRequest& request) {
      return request.key.ends_with(".log") ? fault : BucketFault::kNone;
    });
    restart();
    const std::int64_t start_ms = sim_.now_ms();
    const std::uint64_t requests = bucket_->request_count();
    EXPECT_EQ(fetch(0).error, KafkaError::kKafkaStorageError);
    EXPECT_GE(sim_.now_ms() - start_ms, 500);
    EXPECT_LT(bucket_->request_count() - requests, 20U);
    EXPECT_OK(log().integrity());
  }
}

TEST_F(TieredBroker, RetriesADownloadWhileAFetchWaits) {
  fill();
  set_fault(BucketFault::kOutage);
  SimClient reader(sim_);
  reader.send_request(kFetch, 11, fetch_from("t", 0, 50'000));
  sim_.run_for(100);
  set_fault(BucketFault::kNone);
  ASSERT_TRUE(sim_.run_until([&] { return reader.answer_count() > 0; }));
  const auto response = reader.take_answer<FetchPartitionsResponse>(kFetch, 11);
  EXPECT_EQ(values_of(response.topics.at(0).partitions.at(0)).at(0), tiered_value(0));
}

TEST_F(TieredBroker, KeepsItsHistoryThroughAStartWithoutTheBucket) {
  fill();
  sim_.options().remote.store = nullptr;
  restart();
  append();
  sim_.run_for(1000);
  EXPECT_EQ(fetch(0).error, KafkaError::kKafkaStorageError);
  sim_.options().remote.store = bucket_;
  restart();
  expect_records(kRecords + 1);
}

TEST_F(TieredBroker, KeepsItsHistoryIfTheStoredSettingsAreResetOrInvalid) {
  fill();
  for (const TopicConfig& config :
       {TopicConfig{{"retention.bytes", "0"}},
        {{"remote.storage.enable", "ture"}, {"remote.log.delete.on.disable", "true"}},
        {{"remote.storage.enable", "true"}, {"cleanup.policy", "compact"}}}) {
    restart_with_config(config);
    sim_.run_for(500);
    expect_records(kRecords);
  }
}

TEST_F(TieredBroker, ServesATopicOfKafkasTieredStorageWithoutABucket) {
  ASSERT_EQ(create("t", {}), "");
  append();
  sim_.options().remote.store = nullptr;
  restart_with_config({{"remote.storage.enable", "true"}});
  expect_records(1);
  EXPECT_EQ(configure({{"remote.storage.enable", "true"}, {"retention.ms", "99999"}}),
            KafkaError::kNone);
  EXPECT_EQ(log().options().retention_ms, 99'999);
}

TEST_F(TieredBroker, EndsTieringOnlyWithPermissionToDelete) {
  fill();
  EXPECT_EQ(configure({}), KafkaError::kInvalidConfig);
  expect_records(kRecords);
  EXPECT_EQ(configure({{"remote.log.delete.on.disable", "true"}}), KafkaError::kNone);
  EXPECT_EQ(search(kEarliestTimestamp).offset, kRecords - 1);
}

TEST_F(TieredBroker, StartsTieringForAnExistingTopic) {
  ASSERT_EQ(create("t", {{"internal.segment.bytes", "1000"}}), "");
  append();
  append();
  EXPECT_EQ(configure(kTieredTopic), KafkaError::kNone);
  EXPECT_TRUE(sim_.run_until([this] { return log().offsets().local_start == 1; }));
  expect_records(2);
}

TEST_F(TieredBroker, FinishesADeletionAfterAnOutageAndARestartWithoutTheBucket) {
  fill();
  set_fault(BucketFault::kOutage);
  remove();
  sim_.run_for(300);
  EXPECT_FALSE(has_path("/t-0"));
  sim_.options().remote.store = nullptr;
  restart();
  sim_.run_for(300);
  sim_.options().remote.store = bucket_;
  set_fault(BucketFault::kNone);
  restart();
  EXPECT_TRUE(sim_.run_until([this] { return is_cleaned_up(); }));
}

TEST_F(TieredBroker, DeletesOnlyThePredecessorOfARecreatedTopic) {
  fill();
  const std::string old_id = log().topic_id();
  bucket_->on_request([&](const BucketRequest& request) {
    return request.key.contains(old_id) ? BucketFault::kOutage : BucketFault::kNone;
  });
  remove();
  fill();
  set_fault(BucketFault::kNone);
  ASSERT_TRUE(sim_.run_until([this] { return !has_path("remote-deletion"); }));
  EXPECT_THAT(keys_of_logs(*bucket_), ::testing::Each(HasSubstr(log().topic_id())));
  expect_records(kRecords);
}

TEST_F(TieredBroker, DeletesTheObjectsWhereverAPowerLossInterruptsTheDeletion) {
  fill();
  set_fault(BucketFault::kOutage);
  std::vector<std::shared_ptr<SimDisk>> states;
  sim_.io().on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kRead) states.push_back(disk_->clone());
  });
  remove();
  sim_.io().on_operation(nullptr);
  std::size_t deleted = 0;
  for (const std::shared_ptr<SimDisk>& disk : states) {
    const auto bucket = std::make_shared<SimBucket>();
    for (const std::string& key : bucket_->keys())
      bucket->write(key, bucket_->read(key));
    disk->power_cut(PowerCut::kNoneKept, 1);
    SimBroker again([&](BrokerOptions& options) { options.remote.store = bucket; }, disk);
    again.run_for(20);
    while (bucket_ownership(again.broker().store()) == BucketOwnership::kWatching) {
      again.io().clock().sleep_ns(1'000'000'000);
      again.run_for(5);
    }
    again.run_for(120);
    const bool is_deleted = again.broker().topics().find("t") == nullptr;
    EXPECT_EQ(keys_of_logs(*bucket).empty(), is_deleted);
    deleted += is_deleted ? 1 : 0;
  }
  EXPECT_GT(deleted, 0U);
  EXPECT_LT(deleted, states.size());
}

TEST_F(TieredBroker, DeletesTheObjectsThatTheEndOfTieringHasLeft) {
  fill();
  set_fault(BucketFault::kOutage);
  ASSERT_EQ(configure({{"remote.log.delete.on.disable", "true"}}), KafkaError::kNone);
  remove();
  set_fault(BucketFault::kNone);
  EXPECT_TRUE(sim_.run_until([this] { return is_cleaned_up(); }));
}

TEST_F(TieredBroker, DeletesATopicOnAFullDisk) {
  fill();
  disk_->set_capacity(disk_->used_bytes());
  remove();
  EXPECT_FALSE(has_path("/t-0/"));
  disk_->set_capacity(-1);
  restart();
  EXPECT_TRUE(sim_.run_until([this] { return is_cleaned_up(); }));
}

TEST_F(TieredBroker, DeletesTheObjectsOfAReplicaOnlyWithItsTopic) {
  for (const bool is_topic_deleted : {true, false}) {
    fill();
    ReplicaLogs replicas(sim_.broker().store().shared_from_this(), sim_.broker().options().io);
    replicas.apply({.removals = {{.name = {"t", 0}, .is_topic_deleted = is_topic_deleted}}});
    sim_.run_for(500);
    EXPECT_EQ(keys_of_logs(*bucket_).empty(), is_topic_deleted);
    remove();
  }
}

TEST_F(TieredBroker, RenewsItsHeartbeatWhileIdle) {
  sim_.run_for(2500);
  EXPECT_EQ(read_remote_heartbeat(*bucket_).value().value().serial, 3);
}

TEST_F(TieredBroker, ACloneKeepsItsDeletionsPendingUntilItIsUnbarred) {
  fill();
  const std::vector<std::string> keys = keys_of_logs(*bucket_);
  const std::shared_ptr<SimDisk> disk = disk_->clone();
  disk->kill(1);
  SimBroker clone([this](BrokerOptions& options) { options = sim_.options(); }, disk);
  SimClient(clone).call<DeleteTopicsResponse>(kDeleteTopics, 3, DeleteTopicsRequest{{"t"}, 9});
  for (int second = 0; second < 4; ++second) {
    clone.run_for(1000);
    sim_.run_for(1000);
  }
  clone.kill();
  clone.run_for(7000);
  EXPECT_EQ(keys_of_logs(*bucket_), keys);
  expect_records(kRecords);

  ASSERT_OK(disk->remove_file("/data/oncelog.barred"));
  clone.restart();
  EXPECT_TRUE(clone.run_until([this] { return keys_of_logs(*bucket_).empty(); }));
}

TEST_F(TieredBroker, AcceptsRecordsOfANewTopicDuringAnOutage) {
  set_fault(BucketFault::kOutage);
  ASSERT_EQ(create("t", kTieredTopic), "");
  append();
  expect_records(1);
}

TEST_F(TieredBroker, ContinuesTheHistoryInAnEmptyDirectory) {
  fill();
  ASSERT_OK(sim_.broker().store().delete_log({"t", 0}));
  ASSERT_OK(sim_.io().files().make_directory("/data/t-0"));
  restart();
  ASSERT_NE(sim_.broker().topics().find("t", 0)->log, nullptr);
  ASSERT_TRUE(sim_.run_until([this] { return !log().remote_state().awaits_bucket; }));
  append();
  expect_records(kRecords);
}

TEST_F(TieredBroker, ContinuesTheHistoryInAnEmptyDirectoryThatAToolHasOpened) {
  fill();
  ASSERT_OK(sim_.broker().store().delete_log({"t", 0}));
  ASSERT_OK(sim_.io().files().make_directory("/data/t-0"));
  ASSERT_OK(sim_.broker().store().open_log({"other", 0}, LogOptions{}).value()->close());
  for (const std::string name : {"oncelog.settings", "00000000000000000000.log"})
    ASSERT_OK(sim_.io().files().rename("/data/other-0/" + name, "/data/t-0/" + name));
  ASSERT_OK(sim_.broker().store().delete_log({"other", 0}));
  restart();
  ASSERT_NE(sim_.broker().topics().find("t", 0)->log, nullptr);
  ASSERT_TRUE(sim_.run_until([this] { return !log().remote_state().awaits_bucket; }));
  append();
  expect_records(kRecords);
}

TEST_F(TieredBroker, KeepsTheObjectsThatARestoreHasTakenOver) {
  fill();
  StoreOptions options{{"/restored"}, sim_.broker().options().io, Driver::kCaller};
  options.remote.store = bucket_;
  const std::shared_ptr<Store> store = Store::open(options).value();
  const NewLog restored{log().name(), log().options(), log().topic_id()};
  ASSERT_OK(store->create_logs({restored}).at(0).log.value()->restart_from_remote(1));
  ASSERT_OK(store->close());
  const std::vector<std::string> keys = keys_of_logs(*bucket_);
  remove();
  EXPECT_TRUE(sim_.run_until([this] { return !has_path("remote-deletion"); }));
  EXPECT_EQ(keys_of_logs(*bucket_), keys);
}

TEST_F(TieredBroker, ServesARestoredDirectory) {
  fill();
  client_ = nullptr;
  const RemoteManifest manifest = list_remote_logs(*bucket_).value().at(0).manifest.value();
  {
    StoreOptions options{{"/restored"}, sim_.broker().options().io, Driver::kCaller};
    options.remote.store = bucket_;
    const std::shared_ptr<Store> store = Store::open(options).value();
    NewLog restored{manifest.log.name, {}, manifest.log.topic_id};
    ASSERT_OK(apply_config(restored.options, manifest.settings));
    ASSERT_OK(store->create_logs({restored}).at(0).log.value()->restart_from_remote(1));
    ASSERT_OK(store->close());
  }
  sim_.options().data_dirs = {"/restored"};
  restart();
  EXPECT_EQ(sim_.broker().topics().find("t")->config.at("local.retention.bytes"), "0");
  EXPECT_EQ(sim_.broker().image().find_partition("t", 0)->leader_epoch, 1);
  append();
  append();
  EXPECT_TRUE(sim_.run_until([this] { return log().offsets().local_start == kRecords; }));
  expect_records(kRecords + 1);
}

}  // namespace
}  // namespace oncelog::tools::broker
