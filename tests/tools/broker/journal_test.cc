// The broker on the shared journal: its default, its flushes, and fetches from memory.
#include <algorithm>
#include <cstdint>
#include <iterator>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/stored_batches.h"
#include "tests/tools/broker/requests.h"
#include "tests/tools/metadata/metadata_log.h"
#include "tools/broker/requests/shared_pool.h"

namespace oncelog::tools::broker {
namespace {

bool has_journal(SimBroker& sim) {
  SimClient client(sim);
  create_topic(client, "written");
  Buffer batch = batch_of({"v"});
  client.call<ProduceResponse>(kProduce, 7, produce_to("written", 0, batch));
  sim.run_for(100);
  return sim.io().files().stat("/data/oncelog.journal").ok();
}

TEST(BrokerCommit, UsesTheJournalByDefault) {
  SimBroker sim;
  EXPECT_TRUE(has_journal(sim));
  SimBroker per_log([](BrokerOptions& options) { options.commit = CommitStrategy::kPerLog; });
  EXPECT_FALSE(has_journal(per_log));
}

TEST(BrokerCommit, SyncsEachLogByDefaultNextToKafkasMetadataLog) {
  MetadataLog log;
  log.create("t", {1});
  put_partition(*log.disk, "t-0", {1});
  SimBroker sim({}, log.disk);
  EXPECT_FALSE(has_journal(sim));
  sim.options().data_dirs = {"/first", "/data"};
  sim.restart();
  EXPECT_EQ(sim.broker().options().commit, CommitStrategy::kPerLog);
  sim.options().commit = CommitStrategy::kSharedJournal;
  sim.restart();
  EXPECT_EQ(sim.broker().options().commit, CommitStrategy::kSharedJournal);
}

class BrokerJournal : public ::testing::Test {
 protected:
  static constexpr std::int32_t kPartitionCount = 64;

  void SetUp() override {
    create_topic(client_, "t", kPartitionCount);
    produce(kPartitionCount, "first");
    sim_.run_for(5000);
    sim_.io().on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kRead) ++reads_;
      if (operation.kind == SimOperationKind::kSync ||
          operation.kind == SimOperationKind::kSyncDirectory ||
          operation.kind == SimOperationKind::kSyncFileSystem) {
        syncs_.push_back(operation.path);
      }
    });
  }
  void TearDown() override { sim_.io().on_operation(nullptr); }

  /// Sends one batch to each of the first `partitions`.
  static void send(SimClient& client, std::int32_t partitions, const std::string& value,
                   const RecordBatchOptions& how = {}) {
    Buffer batch = batch_of({value}, how);
    ProduceRequest request = produce_to("t", 0, batch);
    for (std::int32_t i = 1; i < partitions; ++i)
      request.topics[0].partitions.push_back({i, {batch.mutable_bytes(), {}}});
    if (how.transactional) request.transactional_id = "id";
    client.send_request(kProduce, 12, request);
  }
  void receive(SimClient& client) {
    ASSERT_TRUE(sim_.run_until([&] { return client.answer_count() > 0; }));
    const auto response = client.take_answer<ProduceResponse>(kProduce, 12);
    for (const ProduceResponse::Partition& partition : response.topics.at(0).partitions)
      ASSERT_EQ(partition.error, KafkaError::kNone);
  }
  void produce(std::int32_t partitions, const std::string& value,
               const RecordBatchOptions& how = {}) {
    send(client_, partitions, value, how);
    receive(client_);
  }
  /// The number of records that one fetch returns.
  std::size_t fetch(Offset offset, std::int32_t partitions = 1) {
    FetchPartitionsRequest request = fetch_from("t", offset);
    request.bytes_max = 50 << 20;
    for (std::int32_t i = 1; i < partitions; ++i)
      request.topics[0].partitions.push_back({i, kNoLeaderEpoch, offset, kNoOffset, 1 << 20});
    const auto response = client_.call<FetchPartitionsResponse>(kFetch, 11, request);
    std::size_t records = 0;
    for (const FetchPartitionsResponse::Partition& partition : response.topics.at(0).partitions)
      records += values_of(partition).size();
    return records;
  }
  Log& first_log() { return *sim_.broker().topics().find("t", 0)->log; }

  SimBroker sim_{[](BrokerOptions& options) { options.journal_bytes_max = 32 << 20; }};
  SimClient client_{sim_};
  std::vector<std::string> syncs_;
  std::int64_t reads_ = 0;
};

TEST_F(BrokerJournal, CommitsTheRequestsOfAllConnectionsWithOneFlush) {
  SimClient other(sim_);
  send(client_, kPartitionCount, "a");
  send(client_, kPartitionCount, "b");
  send(other, kPartitionCount, "c");
  receive(client_);
  receive(client_);
  receive(other);
  EXPECT_EQ(syncs_, std::vector<std::string>{"/data/oncelog.journal"});
}

TEST_F(BrokerJournal, CommitsATransactionWithTwoFlushes) {
  ProducerIdentity producer =
      client_
          .call<InitProducerIdResponse>(kInitProducerId, 4, InitProducerIdRequest{"id", 60'000, {}})
          .producer;
  for (int i = 0; i < 4; ++i) {
    if (i == 1) syncs_.clear();
    produce(4, "v", {.producer = producer, .base_sequence = 0, .transactional = true});
    const auto ended =
        client_.call<EndTxnResponse>(kEndTxn, 5, EndTxnRequest{"id", producer, true});
    ASSERT_EQ(ended.error, KafkaError::kNone);
    producer = ended.producer;
  }
  EXPECT_EQ(syncs_, std::vector<std::string>(6, "/data/oncelog.journal"));
}

TEST_F(BrokerJournal, AddsManyPartitionsToATransactionWithTheFlushOfTheirBatches) {
  client_.call<CreatePartitionsResponse>(kCreatePartitions, 1,
                                         CreatePartitionsRequest{{{"t", 300, {}}}, 1000, false});
  const ProducerIdentity producer =
      client_
          .call<InitProducerIdResponse>(kInitProducerId, 4, InitProducerIdRequest{"id", 60'000, {}})
          .producer;
  syncs_.clear();
  produce(300, "v", {.producer = producer, .base_sequence = 0, .transactional = true});
  EXPECT_EQ(syncs_, std::vector<std::string>{"/data/oncelog.journal"});
}

TEST_F(BrokerJournal, KeepsAcknowledgedRecordsAcrossAKill) {
  produce(kPartitionCount, "v");
  SimBroker restarted({}, sim_.io().disk().clone());
  for (const auto& partition : restarted.broker().topics().find("t")->partitions)
    EXPECT_EQ(partition->log->offsets().high_watermark, 2);
}

TEST_F(BrokerJournal, ServesATailingConsumerFromMemory) {
  // A fetch scans from an index entry, so the tail must be long enough to have one.
  for (int i = 0; i < 3; ++i)
    produce(kPartitionCount, std::string(5000, 'v'));
  ASSERT_EQ(first_log().file_end(), 1);
  EXPECT_EQ(fetch(3, kPartitionCount), 64U);
  EXPECT_EQ(reads_, 0);
  EXPECT_EQ(fetch(0), 4U);  // the little that is in the file is copied too
  EXPECT_EQ(client_.file_bytes(), 0);
}

TEST_F(BrokerJournal, SendsFileRangesToAConsumerThatIsFarBehind) {
  const std::string value(10'000, 'v');
  for (int i = 0; i < 20; ++i)
    produce(1, value);
  ASSERT_OK(first_log().flush());
  produce(1, value);
  ASSERT_EQ(first_log().file_end(), 21);
  const auto batch_bytes = std::ssize(batch_of({value}).bytes());
  EXPECT_EQ(fetch(1), 20U);
  EXPECT_EQ(client_.file_bytes(), 20 * batch_bytes);
  EXPECT_EQ(fetch(21), 1U);
  EXPECT_EQ(client_.file_bytes(), 20 * batch_bytes);
}

TEST_F(BrokerJournal, BoundsTheCopiedBytesAndStillMakesProgress) {
  const std::string value(10'000, 'v');
  for (int i = 0; i < 4; ++i)
    produce(kPartitionCount, value);
  ASSERT_EQ(first_log().file_end(), 1);
  const std::size_t batch_bytes = batch_of({value}).bytes().size();
  const CopiedRecords& copied = sim_.broker().copied_records();
  EXPECT_EQ(fetch(1, kPartitionCount), CopiedRecords::kResponseBytesMax / batch_bytes);
  const std::shared_ptr<void> unsent = copied.charge(CopiedRecords::kBudgetBytes);
  EXPECT_EQ(fetch(1, kPartitionCount), 1U);
}

TEST_F(BrokerJournal, CopiesTheLastBytesOfTheFilesWhileTheirOwnBudgetLasts) {
  const std::string value(20'000, 'v');
  produce(1, value);
  ASSERT_OK(first_log().flush());
  const std::shared_ptr<void> other =
      sim_.broker().copied_records().charge(CopiedRecords::kBudgetBytes);
  EXPECT_EQ(fetch(1), 1U);
  EXPECT_EQ(client_.file_bytes(), 0);

  const std::shared_ptr<void> unsent =
      sim_.broker().copied_remainders().charge(CopiedRecords::kBudgetBytes);

  EXPECT_EQ(fetch(1), 1U);
  EXPECT_EQ(client_.file_bytes(), std::ssize(batch_of({value}).bytes()));
}

TEST(BrokerFetch, SendsARemainderWithLegacyBatchesAsItIsStored) {
  const auto disk = std::make_shared<SimDisk>();
  std::vector<std::byte> stored = testing::stored_batch(0, 10);
  std::ranges::copy(testing::stored_legacy_batch(1, 10), std::back_inserter(stored));
  // Its value is not gzip data, so an attempt to convert it would report corruption.
  std::ranges::copy(testing::stored_legacy_message(2, 10, Codec::kGzip),
                    std::back_inserter(stored));
  ASSERT_OK(disk->write_file("/data/t-0/00000000000000000000.log", stored));
  SimBroker sim({}, disk);
  SimClient client(sim);

  const auto response = client.call<FetchPartitionsResponse>(kFetch, 11, fetch_from("t", 0));

  EXPECT_TRUE(std::ranges::equal(response.topics.at(0).partitions.at(0).records.bytes, stored));
  EXPECT_EQ(client.file_bytes(), std::ssize(stored));
  EXPECT_NE(sim.broker().store().metrics_text().value().find("oncelog_damaged_logs 0\n"),
            std::string::npos);
}

TEST(CopiedRecordsTest, ReuseTheMemoryOfAnotherThreadsResponse) {
  const std::vector<std::byte> records(CopiedRecords::kResponseBytesMax);
  const auto blocks_of_response = [&records] {
    ResponseCopies copies;
    std::vector<std::span<std::byte>> pieces;
    copies.append(records, pieces);
    std::set<const std::byte*> blocks;
    for (const std::span<std::byte> piece : pieces)
      blocks.insert(piece.data());
    return blocks;
  };
  std::set<const std::byte*> first;
  std::jthread([&] { first = blocks_of_response(); }).join();

  EXPECT_EQ(blocks_of_response(), first);
}

TEST(SharedPool, KeepsNoMoreThanItsLimit) {
  SharedPool<std::string> pool(10);
  pool.give_back(std::make_unique<std::string>("kept"), 6);
  pool.give_back(std::make_unique<std::string>("freed"), 6);

  EXPECT_EQ(*pool.take(), "kept");
  EXPECT_EQ(*pool.take(), "");
}

TEST(CopiedRecordsTest, AreCountedUntilTheMessageIsDestroyed) {
  const CopiedRecords copied;
  Wire wire(WireFormat{});
  {
    const auto copies = std::make_shared<ResponseCopies>();
    RecordSet records{.owner = copies};
    copies->append(std::vector{std::byte{1}}, records.pieces);
    copies->keep(copied.charge(CopiedRecords::kBudgetBytes));
    wire.records(records);
  }
  Encoded message = std::move(wire).take();
  EXPECT_EQ(message.size(), 5U);
  EXPECT_EQ(copied.allowance(), CopiedRecords::kResponseBytesMin);
  message = {};
  EXPECT_EQ(copied.allowance(), CopiedRecords::kResponseBytesMax);
}

}  // namespace
}  // namespace oncelog::tools::broker
