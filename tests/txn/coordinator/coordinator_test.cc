// The coordinator over real logs: outcomes, retries, fencing, waiting, recovery.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/coordinator/coordinator_support.h"

namespace oncelog::testing {
namespace {

using Values = std::vector<std::string>;
using State = TransactionState;

State state_of(Machine& machine, const std::string& id = "tx") {
  const Result<TransactionInfo> info = machine.coordinator().describe(id);
  EXPECT_TRUE(info.ok()) << to_string(info.error());
  return info.ok() ? info->state : State::kDead;
}

TEST(Coordinator, EndsATransactionInAllItsPartitions) {
  for (const bool commit : {true, false}) {
    Machine machine;
    TxnProducer producer(machine, "tx");
    producer.init();
    for (const std::string& topic : kTopics)
      ASSERT_TRUE(producer.send(topic, "v").ok());
    EXPECT_EQ(state_of(machine), State::kOngoing);
    EXPECT_FALSE(machine.is_settled("a"));

    ASSERT_TRUE(producer.end(commit).ok());

    EXPECT_EQ(state_of(machine), commit ? State::kCompleteCommit : State::kCompleteAbort);
    for (const std::string& topic : kTopics) {
      EXPECT_EQ(machine.values(topic), commit ? Values{"v"} : Values{});
      EXPECT_TRUE(machine.is_settled(topic));
    }
  }
}

TEST(Coordinator, GoesOnWithANewEpochPerTransactionOrWithTheSame) {
  for (const int version : {1, 2}) {
    Machine machine;
    TxnProducer producer(machine, "tx", version);
    producer.init();
    const ProducerIdentity first = producer.who().identity;
    for (int i = 0; i < 3; ++i) {
      ASSERT_TRUE(producer.send("a", std::to_string(i)).ok());
      ASSERT_TRUE(producer.end(i != 1).ok());
    }

    EXPECT_EQ(producer.who().identity.id, first.id);
    EXPECT_EQ(producer.who().identity.epoch, version == 2 ? first.epoch + 3 : first.epoch);
    EXPECT_EQ(machine.values("a"), (Values{"0", "2"}));
  }
}

TEST(Coordinator, RepeatsItsAnswersWhenTheyWereLost) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  ASSERT_TRUE(machine.coordinator().add_partitions(producer.who(), {partition("a")}).ok());
  const TransactionalProducer before = producer.who();
  ASSERT_TRUE(producer.end(true).ok());

  const Result<TransactionEnd> again = machine.coordinator().end(before);

  ASSERT_TRUE(again.ok()) << to_string(again.error());
  EXPECT_EQ(again->next, producer.who().identity);
  EXPECT_TRUE(again->complete);
  EXPECT_EQ(code_of(machine.coordinator().end(before, {.commit = false}).status()),
            ErrorCode::kInvalidTxnState);
}

TEST(Coordinator, AnswersWhenTheDecisionIsDurableAndTheNextCallWaitsForTheRest) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());

  const Result<TransactionEnd> end = machine.coordinator().end(producer.who());

  ASSERT_TRUE(end.ok());
  EXPECT_FALSE(end->complete);
  EXPECT_EQ(state_of(machine), State::kPrepareCommit);
  const TransactionalProducer next{"tx", end->next};
  EXPECT_TRUE(machine.coordinator().add_partitions(next, {partition("b")}).ok());
  EXPECT_EQ(state_of(machine), State::kOngoing);
  EXPECT_EQ(machine.values("a"), Values{"v"});
}

TEST(Coordinator, FencesTheFormerHolderOfAnId) {
  Machine machine;
  TxnProducer old(machine, "tx");
  old.init();
  ASSERT_TRUE(old.send("a", "old").ok());
  TxnProducer current(machine, "tx");

  current.init();

  EXPECT_EQ(machine.values("a"), Values{}) << "its transaction was aborted";
  EXPECT_TRUE(machine.is_settled("a"));
  EXPECT_EQ(code_of(old.append("a", "late", 0)), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(code_of(old.send("a", "late")), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(code_of(old.send("b", "late")), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(old.end(true)), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(old.end(false)), ErrorCode::kProducerFenced);
  ASSERT_TRUE(current.send("a", "new").ok());
  ASSERT_TRUE(current.end(true).ok());
  EXPECT_EQ(machine.values("a"), Values{"new"});
}

TEST(Coordinator, LetsAProducerThatSaysWhoItIsAbortAndGoOn) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  InitProducer request;
  request.transactional_id = "tx";
  request.expected = producer.who().identity;

  const Result<ProducerIdentity> next = machine.coordinator().init_producer(request);
  const Result<ProducerIdentity> again = machine.coordinator().init_producer(request);

  ASSERT_TRUE(next.ok()) << to_string(next.error());
  ASSERT_TRUE(again.ok()) << to_string(again.error());
  EXPECT_EQ(*again, *next);
  EXPECT_EQ(machine.values("a"), Values{});
  request.expected->epoch = static_cast<ProducerEpoch>(next->epoch - 1);
  EXPECT_EQ(code_of(machine.coordinator().init_producer(request).status()),
            ErrorCode::kProducerFenced);
}

// A batch is delayed, its transaction ends, and the next one writes to the same log, or does not.
TEST(Coordinator, KeepsALateBatchOutOfTheNextTransaction) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  const TransactionalProducer& who = producer.who();
  const Result<VerificationToken> guard =
      machine.log("a").start_verification(who.identity.id, who.identity.epoch, 0, 2);
  ASSERT_TRUE(guard.ok());
  ASSERT_TRUE(machine.coordinator().add_partitions(who, {partition("a"), partition("b")}).ok());
  TxnProducer late = producer;
  ASSERT_TRUE(producer.end(false).ok());

  EXPECT_FALSE(late.append("a", "late", *guard).ok());
  ASSERT_TRUE(producer.send("a", "next").ok());
  EXPECT_FALSE(late.append("a", "late", *guard).ok());
  EXPECT_FALSE(late.append("c", "late", *guard).ok());
  ASSERT_TRUE(producer.end(true).ok());

  EXPECT_EQ(machine.values("a", Isolation::kReadUncommitted), Values{"next"});
  EXPECT_EQ(machine.values("c", Isolation::kReadUncommitted), Values{});
}

// The answer to `end` comes before the markers: a quick producer's next batch must not be decided
// with the transaction that is still open in the log.
TEST(Coordinator, KeepsAnEarlyBatchOutOfTheTransactionBefore) {
  LogOptions options;
  options.txn_verification = true;
  SimStore store;
  const std::shared_ptr<Log> log = store.open_log(options);
  BatchSpec batch{.producer_id = 7, .epoch = 0, .sequence = 0, .transactional = true};
  AppendOptions verified;
  verified.guard = log->start_verification(7, 0, 0, 2).value();
  must_append(*log, make_batch(batch), verified);
  batch.epoch = 1;

  EXPECT_EQ(refusal(*log, make_batch(batch)), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(code_of(log->start_verification(7, 1, 0, 2).status()),
            ErrorCode::kConcurrentTransactions);

  must_append(*log, make_marker(7, 1, ControlType::kCommit), as_coordinator(2));
  verified.guard = log->start_verification(7, 1, 0, 2).value();
  must_append(*log, make_batch(batch), verified);
}

TEST(Coordinator, VerifiesPartitionsOfProducersThatAddThemThemselves) {
  Machine machine;
  TxnProducer producer(machine, "tx", 1);
  producer.init();
  ASSERT_TRUE(machine.coordinator().add_partitions(producer.who(), {partition("a")}).ok());

  EXPECT_TRUE(machine.coordinator().verify(producer.who(), {partition("a")}).ok());
  EXPECT_EQ(code_of(machine.coordinator().verify(producer.who(), {partition("b")})),
            ErrorCode::kTransactionAbortable);
  EXPECT_EQ(code_of(machine.coordinator().verify({"other", {}}, {partition("a")})),
            ErrorCode::kInvalidProducerIdMapping);
}

TEST(Coordinator, WaitsForALogThatIsClosedAndNotForOneThatIsDeleted) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  for (const std::string& topic : kTopics)
    ASSERT_TRUE(producer.send(topic, "v").ok());
  machine.close_log("b");
  ASSERT_TRUE(machine.sim().store().delete_log(partition("c")).ok());

  const Result<TransactionEnd> end =
      machine.coordinator().end(producer.who(), {.until_complete = true});

  ASSERT_TRUE(end.ok()) << to_string(end.error());
  EXPECT_FALSE(end->complete);
  EXPECT_EQ(machine.values("a"), Values{"v"});
  const TransactionalProducer next{"tx", end->next};
  EXPECT_EQ(code_of(machine.coordinator().add_partitions(next, {partition("a")})),
            ErrorCode::kConcurrentTransactions);
  machine.open_log("b");
  EXPECT_TRUE(machine.coordinator().add_partitions(next, {partition("a")}).ok());
  EXPECT_EQ(machine.values("b"), Values{"v"});
}

TEST(Coordinator, CompletesAfterARestartWhatWasDecided) {
  for (const bool commit : {true, false}) {
    Machine machine;
    machine.close();
    machine.sim().open();
    machine.open_logs();
    TxnLogValue decided;
    decided.producer_id = 41;
    decided.producer_epoch = 1;
    decided.timeout_ms = 60'000;
    decided.state = commit ? State::kPrepareCommit : State::kPrepareAbort;
    decided.topics = std::vector<TxnLogValue::Topic>{{"a", {0}, {}}, {"gone", {7}, {}}};
    decided.start_ms = decided.last_update_ms = kNow;
    decided.client_transaction_version = 2;
    must_append(machine.log("a"),
                make_batch({.producer_id = 41, .epoch = 0, .sequence = 0, .transactional = true}));
    machine.store_record("tx", decided);

    ASSERT_TRUE(machine.open_coordinator().ok());

    EXPECT_EQ(state_of(machine), commit ? State::kCompleteCommit : State::kCompleteAbort);
    EXPECT_EQ(machine.values("a"), commit ? Values{"v0"} : Values{});
    EXPECT_TRUE(machine.is_settled("a"));
    TxnProducer producer(machine, "tx");
    producer.init();
    EXPECT_EQ(producer.who().identity, (ProducerIdentity{41, 2}));
  }
}

TEST(Coordinator, AbortsAndFencesWhatTimedOutAlsoWhileItWasAway) {
  for (const bool restarted : {false, true}) {
    Machine machine;
    TxnProducer producer(machine, "tx");
    producer.init(5000);
    ASSERT_TRUE(producer.send("a", "v").ok());
    EXPECT_EQ(machine.coordinator().abort_timed_out().value(), 0U);
    machine.advance_ms(5001);

    if (restarted) {
      machine.kill_and_reopen();
    } else {
      EXPECT_EQ(machine.coordinator().abort_timed_out().value(), 1U);
      EXPECT_NE(machine.sim().store().metrics_text().value().find("{event=\"warning\"} 1\n"),
                std::string::npos);
    }

    EXPECT_EQ(state_of(machine), State::kCompleteAbort);
    EXPECT_TRUE(machine.is_settled("a"));
    EXPECT_EQ(code_of(producer.end(true)), ErrorCode::kProducerFenced);
  }
}

TEST(Coordinator, EndsTransactionsForAnAdministrator) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(machine.coordinator().force_abort("tx").ok()) << "nothing is open";
  ASSERT_TRUE(producer.send("a", "v").ok());

  ASSERT_TRUE(machine.coordinator().force_abort("tx").ok());

  EXPECT_EQ(code_of(producer.send("b", "v")), ErrorCode::kProducerFenced);
  EXPECT_EQ(code_of(machine.coordinator().force_abort("other")),
            ErrorCode::kTransactionalIdNotFound);
  EXPECT_EQ(machine.coordinator().list()->size(), 1U);
}

TEST(Coordinator, RefusesPartitionsThatDoNotExistAltogether) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();

  EXPECT_EQ(code_of(machine.coordinator().add_partitions(producer.who(),
                                                         {partition("a"), partition("nowhere")})),
            ErrorCode::kNotFound);

  EXPECT_EQ(state_of(machine), State::kEmpty);
  EXPECT_EQ(code_of(machine.coordinator().add_offsets(producer.who(), "group").status()),
            ErrorCode::kNotFound);
  ASSERT_TRUE(machine.sim().store().open_log({"__consumer_offsets", 1}, {}).ok());
  ASSERT_TRUE(machine.sim().store().open_log({"__consumer_offsets", 0}, {}).ok());
  EXPECT_EQ(machine.coordinator().add_offsets(producer.who(), "g1")->partition,
            ('g' * 31 + '1') % 2);
}

TEST(Coordinator, AnswersCallbacksAndRefusesWhatWaitsWhenItCloses) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  std::vector<std::string> answers;
  machine.coordinator().end(producer.who(), {}, [&](const Result<TransactionEnd>& end) {
    answers.push_back(end.ok() ? "ended" : to_string(end.error()));
  });
  machine.coordinator().list([&](const Result<std::vector<TransactionInfo>>& all) {
    answers.push_back(all.ok() ? "listed" : to_string(all.error()));
  });
  while (answers.size() < 2)
    machine.sim().store().poll();
  EXPECT_EQ(answers, (Values{"listed", "ended"}));

  ASSERT_TRUE(machine.coordinator().close().ok());

  EXPECT_EQ(code_of(machine.coordinator().list().status()), ErrorCode::kNotCoordinator);
  ASSERT_TRUE(machine.open_coordinator().ok());
  EXPECT_EQ(state_of(machine), State::kCompleteCommit);
}

TEST(Coordinator, IsOnePerStoreAndKeepsItsNumberOfLogs) {
  Machine machine;
  EXPECT_EQ(code_of(machine.open_coordinator()), ErrorCode::kAlreadyExists);
  TxnProducer(machine, "tx").init();
  TxnProducer(machine, "hello").init();
  ASSERT_TRUE(machine.coordinator().close().ok());
  machine.drop_coordinator();
  const std::shared_ptr<Store> store(&machine.sim().store(), [](Store*) {});
  for (const std::int32_t partitions : {1, 3}) {
    CoordinatorOptions options;
    options.partitions = partitions;
    EXPECT_EQ(code_of(TransactionCoordinator::open(store, options).status()),
              ErrorCode::kInvalidArgument);
  }
}

// Markers of many transactions that go to one log at the same time are one group of its writer.
TEST(Coordinator, SharesTheCommitsOfManyTransactions) {
  Machine machine;
  constexpr std::size_t kProducers = 50;
  std::vector<TxnProducer> producers;
  producers.reserve(kProducers);
  for (std::size_t i = 0; i < kProducers; ++i) {
    producers.emplace_back(machine, "tx" + std::to_string(i));
    producers.back().init();
    ASSERT_TRUE(producers.back().send("a", "v").ok());
    ASSERT_TRUE(producers.back().send("b", "v").ok());
  }
  std::size_t syncs = 0;
  machine.sim().io().on_operation([&](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kSync) ++syncs;
  });
  std::size_t complete = 0;
  for (const TxnProducer& producer : producers) {
    machine.coordinator().end(producer.who(), {.until_complete = true},
                              [&](const Result<TransactionEnd>& end) {
                                if (end.ok() && end->complete) ++complete;
                              });
  }
  while (complete < kProducers)
    machine.sim().store().poll();

  EXPECT_LE(syncs, 20U);
  EXPECT_EQ(machine.values("a").size(), kProducers);
}

}  // namespace
}  // namespace oncelog::testing
