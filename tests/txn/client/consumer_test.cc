// Consumers: what they are shown, where they stand, and what they wait for.
#include "oncelog/consumer.h"

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/support/golden.h"
#include "tests/support/waiting.h"
#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

/// Polls until nothing comes; "topic:value" of each record.
Values read_all(Consumer& consumer) {
  Values out;
  while (true) {
    const auto records = consumer.poll();
    EXPECT_TRUE(records.ok()) << to_string(records.error());
    if (!records.ok() || records->empty()) return out;
    for (const ConsumedRecord& one : *records)
      out.push_back(one.partition->topic + ':' + value_text(one.record.value));
  }
}

std::unique_ptr<Consumer> consumer_of(ClientMachine& clients,
                                      const std::vector<TopicPartition>& partitions,
                                      const ConsumerOptions& options = {}) {
  auto consumer = Consumer::open(clients.backend(), partitions, options);
  EXPECT_TRUE(consumer.ok()) << to_string(consumer.error());
  return std::move(consumer).value();
}

void expect_loss(Consumer& consumer, Offset resume_at) {
  const auto records = consumer.poll();
  ASSERT_FALSE(records.ok());
  EXPECT_EQ(records.error().code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(records.error().path, "a-0");
  EXPECT_EQ(records.error().offset, resume_at);
}

TEST(Consumer, ReportsDeletedRecordsUntilItSeeks) {
  ClientMachine clients;
  const auto consumer = consumer_of(clients, {kA});
  must_append(clients.machine().log("a"), make_batch({.count = 3}));
  ASSERT_OK(clients.machine().log("a").delete_records(2));

  expect_loss(*consumer, 2);
  expect_loss(*consumer, 2);
  ASSERT_OK(consumer->seek(kA, 2));
  EXPECT_EQ(read_all(*consumer), Values{"a:v2"});
}

TEST(Consumer, ReportsATruncationBelowItsPositionAfterTheLogHasGrownAgain) {
  ClientMachine clients;
  Log& log = clients.machine().log("a");
  const auto ahead = consumer_of(clients, {kA});
  const auto unaffected = consumer_of(clients, {kA});
  must_append(log, make_batch({}));
  read_all(*unaffected);
  must_append(log, make_batch({}));
  read_all(*ahead);

  ASSERT_OK(log.truncate(1));
  must_append(log, make_batch({.count = 2, .value = "new"}));

  EXPECT_EQ(read_all(*unaffected), (Values{"a:new0", "a:new1"}));
  expect_loss(*ahead, 1);
  ASSERT_OK(ahead->seek(kA, 1));
  EXPECT_EQ(read_all(*ahead), (Values{"a:new0", "a:new1"}));
}

TEST(Consumer, ReportsACommittedOffsetPastTheLogEnd) {
  ClientMachine clients;
  ASSERT_OK(clients.offsets().commit("g", {{kA, 7}}));

  expect_loss(*consumer_of(clients, {kA}, {.group = "g"}), 0);
}

TEST(Consumer, IsBlockedOnlyByPendingOffsetsOfItsOwnPartitions) {
  ClientMachine clients;
  const auto producer = Producer::open(clients.backend(), {.transactional_id = "p"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send_offsets("g", {{kA, 0}}));
  ASSERT_OK(producer->flush());

  EXPECT_OK(Consumer::open(clients.backend(), {kB}, {.group = "g"}));
  EXPECT_EQ(code_of(Consumer::open(clients.backend(), {kA, kB}, {.group = "g"}).status()),
            ErrorCode::kUnstableOffsetCommit);
}

TEST(Consumer, ReadsSeveralPartitionsOn) {
  ClientMachine clients;
  const auto consumer = consumer_of(clients, {kA, kB});
  must_append(clients.machine().log("a"), make_batch({.count = 2, .value = "x"}));
  must_append(clients.machine().log("b"), make_batch({.value = "y"}));

  EXPECT_EQ(read_all(*consumer), (Values{"a:x0", "a:x1", "b:y0"}));
  must_append(clients.machine().log("a"), make_batch({.value = "z"}));
  EXPECT_EQ(read_all(*consumer), Values{"a:z0"});

  const std::vector<GroupOffset> positions = consumer->positions();
  EXPECT_EQ(positions[0].offset, 3);
  EXPECT_EQ(positions[1].offset, 1);
}

TEST(Consumer, ShowsTransactionsAsItsIsolationSays) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "aborted").ok());
  ASSERT_TRUE(producer.end(false).ok());
  ASSERT_TRUE(producer.send("a", "committed").ok());
  ASSERT_TRUE(producer.end(true).ok());
  ASSERT_TRUE(producer.send("a", "open").ok());

  EXPECT_EQ(read_all(*consumer_of(clients, {kA})), Values{"a:committed"});
  EXPECT_EQ(read_all(*consumer_of(clients, {kA}, {.isolation = Isolation::kReadUncommitted})),
            (Values{"a:aborted", "a:committed", "a:open"}));
}

// A page of markers and aborted records shows nothing, and the reader must not stop at it.
TEST(Consumer, GoesOnPastPagesThatShowNothing) {
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(producer.send("a", "aborted").ok());
    ASSERT_TRUE(producer.end(false).ok());
  }
  must_append(clients.machine().log("a"), make_batch({}));
  const auto consumer = consumer_of(clients, {kA}, {.bytes_max = 1});

  EXPECT_EQ(consumer->poll()->size(), 1U);
}

TEST(Consumer, ReadsOverOffsetsThatCompactionTookAway) {
  ClientMachine clients;
  Log& log = clients.machine().log("a");
  must_append(log, numbered(make_batch({.value = "x"}), 0), as_replica());
  must_append(log, numbered(make_batch({.value = "y"}), 1000), as_replica());
  const auto consumer = consumer_of(clients, {kA});

  EXPECT_EQ(read_all(*consumer), (Values{"a:x0", "a:y0"}));
  EXPECT_EQ(consumer->positions().front().offset, 1001);
}

TEST(Consumer, GoesWhereItIsSent) {
  ClientMachine clients;
  must_append(clients.machine().log("a"), make_batch({.count = 5}));
  const auto consumer = consumer_of(clients, {kA}, {.reset = OffsetReset::kLatest});

  EXPECT_EQ(read_all(*consumer), Values{});
  ASSERT_TRUE(consumer->seek(kA, 3).ok());
  EXPECT_EQ(read_all(*consumer), (Values{"a:v3", "a:v4"}));
  ASSERT_TRUE(consumer->seek(kA, OffsetReset::kEarliest).ok());
  EXPECT_EQ(read_all(*consumer).size(), 5U);
  EXPECT_EQ(code_of(consumer->seek(kB, 0)), ErrorCode::kNotFound);
}

TEST(Consumer, BeginsAnewWhereItsPositionIsGoneIfItIsNotToFail) {
  ClientMachine clients;
  Log& log = clients.machine().log("a");
  must_append(log, make_batch({.count = 5}));
  const auto consumer = consumer_of(clients, {kA}, {.fail_on_data_loss = false});
  ASSERT_TRUE(log.delete_records(4).ok());

  EXPECT_EQ(read_all(*consumer), Values{"a:v4"});
}

TEST(Consumer, GoesOnWhereItsGroupHasCommitted) {
  ClientMachine clients;
  must_append(clients.machine().log("a"), make_batch({.count = 2}));
  {
    const auto first = consumer_of(clients, {kA}, {.group = "g"});
    EXPECT_EQ(read_all(*first).size(), 2U);
    ASSERT_TRUE(first->commit().ok());
  }
  must_append(clients.machine().log("a"), make_batch({.value = "new"}));
  clients.kill_and_reopen();

  EXPECT_EQ(read_all(*consumer_of(clients, {kA}, {.group = "g"})), Values{"a:new0"});
}

TEST(Consumer, WaitsForWhatIsStillToCome) {
  const test::TempDirectory directory;
  const auto store = Store::open({.data_dirs = {directory.string()}});
  ASSERT_TRUE(store.ok());
  const auto log = (*store)->open_log(kA, {});
  const auto consumer = Consumer::open({.store = *store}, {kA});
  ASSERT_TRUE(consumer.ok());
  EXPECT_TRUE((*consumer)->poll(1)->empty());

  std::thread writer([&] { must_append(**log, make_batch({})); });
  // Long enough that only a lost wake-up takes it.
  const auto records = (*consumer)->poll(test::kHangMs);
  writer.join();

  ASSERT_TRUE(records.ok());
  EXPECT_EQ(records->size(), 1U);
}

}  // namespace
}  // namespace oncelog::testing
