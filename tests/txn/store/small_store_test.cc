// A store that is left to its defaults stays small, and needs no help after a crash.
#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/producer.h"
#include "oncelog/transaction_coordinator.h"
#include "oncelog/transaction_log.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

const TopicPartition kOrders{"orders", 0};
const TopicPartition kRefunds{"refunds", 0};

class SmallStore : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  void SetUp() override {
    machine_.options().background = true;
    machine_.options().commit = GetParam();
    machine_.options().reserve_bytes = 0;
    machine_.options().journal_bytes_max = 1 << 20;
    ASSERT_OK(machine_.start({"/data"}));
  }
  void open_backend(bool with_offsets = true) {
    backend_.store = machine_.shared_store();
    if (with_offsets) backend_.offsets = OffsetStore::open(backend_.store).value();
    backend_.coordinator = TransactionCoordinator::open(backend_.store).value();
  }
  void restart() {
    machine_.disk().kill(1);
    backend_ = {};
    ASSERT_OK(machine_.start({"/data"}));
  }
  Result<std::unique_ptr<Producer>> open_producer() {
    return Producer::open(backend_, {.transactional_id = "app"});
  }
  /// Leaves a transaction open in two logs and the offsets topic, and opens only `kOrders` again.
  void crash_in_transaction() {
    for (const TopicPartition& name : {kOrders, kRefunds})
      ASSERT_OK(machine_.store().open_log(name));
    open_backend();
    auto producer = open_producer().value();
    ASSERT_OK(producer->begin());
    for (const TopicPartition& name : {kOrders, kRefunds})
      ASSERT_OK(producer->send(name, {.value = "v"}));
    ASSERT_OK(producer->send_offsets("group", {{.partition = kOrders, .offset = 1}}));
    ASSERT_OK(producer->flush());
    producer.reset();
    restart();
    ASSERT_OK(machine_.store().open_log(kOrders));
    open_backend(false);
  }
  void pass_ms(int ms) {
    for (; ms > 0; ms -= 50) {
      machine_.io().clock().advance_ms(50);
      machine_.run_until_idle();
    }
  }
  std::int64_t bytes_under(const std::string& part) {
    std::int64_t bytes = 0;
    for (const std::string& path : machine_.paths_with(part)) {
      if (!path.ends_with('/')) bytes += std::ssize(machine_.disk().read_file(path).value());
    }
    return bytes;
  }

  SimMachine machine_;
  Backend backend_;
};

TEST_P(SmallStore, DeletedRecordsFreeTheirSpaceWithoutFurtherCalls) {
  const auto log = machine_.store().open_log(kOrders, {.segment_bytes = 100'000}).value();
  for (int i = 0; i < 100; ++i)
    must_append(*log, make_batch({.value = std::string(10'000, 'x')}));
  ASSERT_OK(log->delete_records(95));

  pass_ms(65'000);

  EXPECT_LT(bytes_under("orders-0/"), 250'000);
  EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), (Offsets{95, 96, 97, 98, 99}));
}

TEST_P(SmallStore, AnOutboxWithDefaultSegmentsStaysSmall) {
  const auto log = machine_.store().open_log(kOrders, {.file_delete_delay_ms = 0}).value();
  for (Offset offset = 0; offset < 200; ++offset) {
    must_append(*log, make_batch({.value = std::string(100'000, 'x')}));
    ASSERT_OK(log->delete_records(offset));  // the newest record is always left
    pass_ms(500);
    ASSERT_LT(bytes_under("orders-0/"), 4'000'000) << "at offset " << offset;
  }
  EXPECT_EQ(read_offsets(*log, Isolation::kReadUncommitted), Offsets{199});
}

TEST_P(SmallStore, InternalTopicsStayNearTheirLiveState) {
  constexpr int kTransactions = 6'000;  // they append 18 MB to the internal topics
  ASSERT_OK(machine_.store().open_log(kOrders));
  open_backend();
  const std::string id(500, 'p');
  const auto producer = Producer::open(backend_, {.transactional_id = id}).value();
  for (Offset i = 1; i <= kTransactions; ++i) {
    ASSERT_OK(producer->begin());
    ASSERT_OK(producer->send(kOrders, {.value = "v"}));
    ASSERT_OK(producer->send_offsets(
        "group", {{.partition = kOrders, .offset = i, .metadata = std::string(500, 'm')}}));
    ASSERT_OK(i % 7 == 0 ? producer->abort() : producer->commit());
    if (i % 50 != 0) continue;
    pass_ms(50);
    ASSERT_LT(bytes_under("/__"), 4'000'000) << "after " << i << " transactions";
    ASSERT_EQ(backend_.offsets->stable_offsets("group").value().at(0).offset, i - (i % 7 == 0));
  }
  EXPECT_EQ(machine_.store().logs().size(), 3U);
  const ProducerIdentity identity = producer->identity();

  restart();
  ASSERT_OK(machine_.store().open_log(kOrders));
  open_backend();
  EXPECT_EQ(backend_.offsets->stable_offsets("group").value().at(0).offset, kTransactions);
  EXPECT_EQ(backend_.coordinator->describe(id).value().identity.id, identity.id);
  EXPECT_TRUE(read_transaction_log(machine_.io().files(), {"/data"}).value().complete);
}

TEST_P(SmallStore, MetricsCanSumOverInternalPartitions) {
  ASSERT_OK(machine_.store().open_log(kOrders));
  ASSERT_OK(OffsetStore::open(machine_.shared_store(), {.partitions = 5}));

  const std::string summed = machine_.store().metrics_text({.sum_internal_topics = true}).value();

  const auto has = [&](const char* part) { return summed.contains(part); };
  EXPECT_TRUE(has("log_segments{topic=\"__consumer_offsets\",partition=\"all\"} 5\n"));
  EXPECT_TRUE(has("log_end_offset{topic=\"orders\",partition=\"0\"} 0\n"));
  EXPECT_FALSE(has("log_end_offset{topic=\"__consumer_offsets\""));
  EXPECT_FALSE(has("partition=\"4\""));
  EXPECT_NE(machine_.store().metrics_text().value().find("partition=\"4\""), std::string::npos);
}

TEST_P(SmallStore, MetricsStayValidForAPathThatIsNotUtf8) {
  ASSERT_OK(machine_.start({"/caf\xe9-\xc3\xa9\"\n"}));
  EXPECT_NE(machine_.store().metrics_text().value().find(R"({directory="/caf\\xe9-é\"\n"})"),
            std::string::npos);
}

TEST_P(SmallStore, InternalTopicsTakeSettingsButStayCompacted) {
  const auto open = [&](const std::string& name, const std::string& value) {
    return OffsetStore::open(machine_.shared_store(), {.log_config = {{name, value}}});
  };
  EXPECT_ERROR(ErrorCode::kInvalidArgument, open("cleanup.policy", "delete"));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, open("no.such.name", "1"));
  ASSERT_OK(open("max.message.bytes", "5000000"));
  const auto log = machine_.store().find_log({"__consumer_offsets", 0}).value();
  EXPECT_EQ(log->options().message_bytes_max, 5'000'000);
}

TEST_P(SmallStore, AProducerEndsItsPredecessorsTransactionInLogsThatAreNotOpen) {
  crash_in_transaction();
  const std::int64_t before_ms = machine_.io().clock().wall_ms();

  ASSERT_OK(open_producer());

  EXPECT_LT(machine_.io().clock().wall_ms() - before_ms, 100) << "it waited for a retry";
  const auto refunds = machine_.store().open_log(kRefunds);
  ASSERT_OK(refunds);
  EXPECT_EQ((*refunds)->offsets().last_stable, 2);
  EXPECT_EQ(read_offsets(**refunds, Isolation::kReadCommitted), Offsets{});
  EXPECT_TRUE(OffsetStore::open(backend_.store).value()->stable_offsets("group").value().empty());
}

TEST_P(SmallStore, EndingItDoesNotHideTheLogsRecordsFromOfflineReaders) {
  crash_in_transaction();
  ASSERT_OK(open_producer());
  ASSERT_OK(machine_.store().close());

  const auto refunds = PartitionInspector::open(machine_.io().files(), "/data/refunds-0");

  EXPECT_EQ(refunds.value().offsets().high_watermark, 2);
}

TEST_P(SmallStore, AnAbortAfterASendToAClosedLogDoesNotWait) {
  ASSERT_OK(machine_.store().open_log(kRefunds).value()->close());
  open_backend();
  const auto producer = open_producer().value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send(kRefunds, {.value = "v"}));
  ASSERT_FALSE(producer->flush().ok());
  const std::int64_t before_ms = machine_.io().clock().wall_ms();

  EXPECT_OK(producer->abort());

  EXPECT_LT(machine_.io().clock().wall_ms() - before_ms, 100);
  EXPECT_OK(producer->begin());
}

TEST_P(SmallStore, WithoutStoredSettingsTheProducerFailsAtOnceAndNamesTheLog) {
  crash_in_transaction();
  ASSERT_OK(machine_.disk().remove_file("/data/refunds-0/oncelog.settings"));
  const std::int64_t before_ms = machine_.io().clock().wall_ms();

  const auto refused = open_producer();

  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kNotOpen);
  EXPECT_NE(refused.error().message.find("refunds-0"), std::string::npos);
  EXPECT_LT(machine_.io().clock().wall_ms() - before_ms, 100);
  ASSERT_OK(machine_.store().open_log(kRefunds));
  EXPECT_OK(open_producer());
}

INSTANTIATE_TEST_SUITE_P(Commit, SmallStore,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         [](const auto& run) { return run.index == 0 ? "PerLog" : "Journal"; });

}  // namespace
}  // namespace oncelog::testing
