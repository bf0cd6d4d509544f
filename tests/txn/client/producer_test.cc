// Producers: batches, retries over failures, transactions.
#include "oncelog/producer.h"

#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

std::unique_ptr<Producer> producer_of(ClientMachine& clients, const ProducerOptions& options = {}) {
  auto producer = Producer::open(clients.backend(), options);
  EXPECT_TRUE(producer.ok()) << to_string(producer.error());
  return std::move(producer).value();
}

TEST(Producer, GathersRecordsUntilTheyFillABatchOrHaveWaited) {
  ClientMachine clients;
  const auto producer = producer_of(clients, {.batch_bytes = 1000, .linger_ms = 5});
  const std::string value(300, 'x');
  const Log& log = clients.machine().log("a");

  ASSERT_TRUE(producer->send(kA, {.value = value}).ok());
  ASSERT_TRUE(producer->send(kA, {.value = value}).ok());
  EXPECT_EQ(log.offsets().log_end, 0);
  ASSERT_TRUE(producer->send(kA, {.value = value}).ok());  // does not fit beside them
  EXPECT_EQ(log.offsets().log_end, 2);
  clients.machine().advance_ms(5);
  ASSERT_TRUE(producer->send(kB, {.value = "v"}).ok());
  EXPECT_EQ(log.offsets().log_end, 3);

  ASSERT_TRUE(producer->flush().ok());
  EXPECT_EQ(clients.machine().log("b").offsets().log_end, 1);
}

TEST(Producer, TellsEachRecordsFate) {
  ClientMachine clients;
  const auto producer = producer_of(clients, {.linger_ms = 1000});
  std::vector<std::string> fates;
  const auto note = [&](const Result<Offset>& offset) {
    fates.push_back(offset.ok() ? std::to_string(*offset)
                                : std::string(to_string(offset.error().code)));
  };

  ASSERT_TRUE(producer->send(kA, {.value = "x"}, note).ok());
  ASSERT_TRUE(producer->send(kA, {.value = "y"}, note).ok());
  ASSERT_TRUE(producer->send({"nowhere", 0}, {.value = "z"}, note).ok());

  EXPECT_EQ(code_of(producer->flush()), ErrorCode::kNotOpen);
  EXPECT_EQ(fates, (std::vector<std::string>{"0", "1", "NOT_OPEN"}));
}

// What was given up may be stored all the same; with another id nothing after it can be taken for
// it, or be refused because of it.
TEST(Producer, GoesOnWithAnotherIdAfterARecordIsGivenUp) {
  ClientMachine clients;
  const auto producer = producer_of(clients);
  const std::string too_large(2 << 20, 'x');
  ASSERT_TRUE(producer->send(kA, {.value = "before"}).ok());

  EXPECT_EQ(code_of(producer->send(kA, {.value = too_large})), ErrorCode::kMessageTooLarge);
  ASSERT_TRUE(producer->send(kA, {.value = "after"}).ok());

  EXPECT_EQ(clients.machine().values("a"), (Values{"before", "after"}));
}

TEST(Producer, CommitsOrAbortsAllOfATransaction) {
  ClientMachine clients;
  const auto producer = producer_of(clients, {.transactional_id = "tx", .linger_ms = 1000});

  for (const bool commit : {false, true, false, true}) {
    ASSERT_TRUE(producer->begin().ok());
    const std::string value = commit ? "yes" : "no";
    ASSERT_TRUE(producer->send(kA, {.value = value}).ok());
    ASSERT_TRUE(producer->send(kB, {.value = value}).ok());
    ASSERT_TRUE(producer->flush().ok());
    ASSERT_TRUE(producer->send_offsets("g", {{.partition = kA, .offset = commit ? 7 : 8}}).ok());
    ASSERT_TRUE((commit ? producer->commit() : producer->abort()).ok());
  }

  EXPECT_EQ(clients.machine().values("a"), (Values{"yes", "yes"}));
  EXPECT_EQ(clients.machine().values("b"), (Values{"yes", "yes"}));
  EXPECT_EQ(committed_offset(clients.offsets(), "g", kA), 7);
}

TEST(Producer, EndsATransactionInWhichNothingHappened) {
  ClientMachine clients;
  const auto producer = producer_of(clients, {.transactional_id = "tx"});

  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(producer->begin().ok());
    EXPECT_EQ(code_of(producer->begin()), ErrorCode::kInvalidTxnState);
    EXPECT_TRUE((i == 0 ? producer->commit() : producer->abort()).ok());
  }
  EXPECT_EQ(code_of(producer->send(kA, {.value = "v"})), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(code_of(producer->commit()), ErrorCode::kInvalidTxnState);
}

TEST(Producer, CommitsNothingAfterAnErrorInTheTransaction) {
  ClientMachine clients;
  const auto producer = producer_of(clients, {.transactional_id = "tx"});
  const std::string too_large(2 << 20, 'x');
  ASSERT_TRUE(producer->begin().ok());
  ASSERT_TRUE(producer->send(kA, {.value = "lost with the rest"}).ok());

  EXPECT_EQ(code_of(producer->send(kA, {.value = too_large})), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(code_of(producer->send(kA, {.value = "v"})), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(code_of(producer->commit()), ErrorCode::kMessageTooLarge);
  ASSERT_TRUE(producer->abort().ok());

  ASSERT_TRUE(producer->begin().ok());
  ASSERT_TRUE(producer->send(kA, {.value = "v"}).ok());
  ASSERT_TRUE(producer->commit().ok());
  EXPECT_EQ(clients.machine().values("a"), Values{"v"});
}

TEST(Producer, IsFencedByTheNextOneOfItsName) {
  ClientMachine clients;
  const auto first = producer_of(clients, {.transactional_id = "tx", .batch_bytes = 1});
  ASSERT_TRUE(first->begin().ok());
  ASSERT_TRUE(first->send(kA, {.value = "first"}).ok());

  const auto second = producer_of(clients, {.transactional_id = "tx"});

  EXPECT_FALSE(first->send(kB, {.value = "first"}).ok());
  EXPECT_FALSE(first->commit().ok());
  ASSERT_TRUE(second->begin().ok());
  ASSERT_TRUE(second->send(kA, {.value = "second"}).ok());
  ASSERT_TRUE(second->commit().ok());
  EXPECT_EQ(clients.machine().values("a"), Values{"second"});
  EXPECT_TRUE(clients.machine().values("b").empty());
}

// The n-th write fails, which ends the log that it was for; or the process vanishes there. The
// producer is given what was opened again, and its records are there once and in order.
TEST(Producer, StoresEachRecordOnceWhateverFails) {
  for (const bool transactional : {false, true}) {
    std::int64_t hits = 1;
    for (std::int64_t nth = 1; hits > 0; ++nth) {
      SCOPED_TRACE((transactional ? "transactional, write " : "idempotent, write ") +
                   std::to_string(nth));
      ClientMachine clients;
      ProducerOptions options;
      if (transactional) options.transactional_id = "tx";
      options.reopen = [&](const Error&) -> Result<Backend> {
        clients.kill_and_reopen();
        return clients.backend();
      };
      const auto producer = producer_of(clients, options);
      FaultPlan& faults = clients.machine().sim().faults();
      ASSERT_TRUE(faults.add({.on = FaultPoint::kWrite, .nth = nth}).ok());
      Values expected;
      for (int transaction = 0; transaction < 3; ++transaction) {
        if (transactional) {
          ASSERT_TRUE(producer->begin().ok());
        }
        for (int i = 0; i < 2; ++i) {
          expected.push_back(std::to_string(expected.size()));
          const Status sent = producer->send(kA, {.value = expected.back()});
          ASSERT_TRUE(sent.ok()) << to_string(sent.error());
        }
        if (!transactional) continue;
        const Status committed = producer->commit();
        ASSERT_TRUE(committed.ok()) << to_string(committed.error());
      }

      ASSERT_EQ(clients.machine().values("a"), expected);
      hits = faults.hits();
    }
  }
}

}  // namespace
}  // namespace oncelog::testing
