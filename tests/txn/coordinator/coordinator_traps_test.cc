// Inputs that have broken transaction coordinators; each names its trap.
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/coordinator/coordinator_support.h"
#include "txn/coordinator/state_reader.h"

namespace oncelog::testing {
namespace {

void fail_writes(Machine& machine, int sys_errno, std::int64_t times) {
  FaultRule rule;
  rule.on = FaultPoint::kWrite;
  rule.file = "*.log";
  rule.times = times;
  rule.sys_errno = sys_errno;
  ASSERT_TRUE(machine.sim().faults().add(rule).ok());
}

InitProducer request_of(const std::string& id) {
  InitProducer request;
  request.transactional_id = id;
  return request;
}

// H-011
TEST(CoordinatorTraps, ASequenceThatIsUsedAgainIsNoDuplicateOfAnAbortedOne) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "lost").ok());
  ASSERT_TRUE(producer.end(false).ok());

  ASSERT_TRUE(producer.send("a", "other bytes").ok());
  ASSERT_TRUE(producer.end(true).ok());

  EXPECT_EQ(machine.values("a"), std::vector<std::string>{"other bytes"});
}

// H-021
TEST(CoordinatorTraps, AMarkerThatIsThereAlreadyIsWrittenAgainAndNotForEver) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  ASSERT_TRUE(producer.send("b", "v").ok());
  machine.close_log("b");  // its marker has to wait, and so has the record behind both
  ASSERT_TRUE(machine.coordinator().end(producer.who(), {.commit = false}).ok());
  for (int i = 0; i < 1000 && !machine.is_settled("a"); ++i)
    machine.sim().store().poll();
  const Offset end = machine.log("a").offsets().log_end;

  machine.kill_and_reopen();
  TxnProducer(machine, "tx").init();  // waits until the transaction is complete

  for (const std::string topic : {"a", "b"}) {
    EXPECT_TRUE(machine.is_settled(topic)) << topic;
    EXPECT_TRUE(machine.values(topic).empty()) << topic;
    EXPECT_EQ(machine.log(topic).state()->aborted_txns.size(), 1U) << topic;
  }
  EXPECT_EQ(machine.log("a").offsets().log_end, end + 1) << "the marker, once more";
}

// H-025
TEST(CoordinatorTraps, FencingWhileNothingCanBeWrittenMovesNoEpoch) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  fail_writes(machine, ENOSPC, -1);

  for (int i = 0; i < 400; ++i) {
    ASSERT_EQ(code_of(machine.coordinator().init_producer(request_of("tx")).status()),
              ErrorCode::kCoordinatorNotAvailable);
  }
  machine.sim().faults().clear();
  const ProducerIdentity before = producer.who().identity;
  ASSERT_EQ(machine.coordinator().describe("tx")->identity, before);
  const Result<ProducerIdentity> next = machine.coordinator().init_producer(request_of("tx"));

  ASSERT_TRUE(next.ok()) << to_string(next.error());
  EXPECT_EQ(*next, (ProducerIdentity{before.id, static_cast<ProducerEpoch>(before.epoch + 3)}))
      << "the fence, the abort, the new holder";
}

// H-026, H-029
TEST(CoordinatorTraps, AnIdWhoseFirstRecordFailedLeavesNothingBehind) {
  Machine machine;
  TxnProducer(machine, "other").init();
  fail_writes(machine, ENOSPC, 1);

  EXPECT_FALSE(machine.coordinator().init_producer(request_of("tx")).ok());

  EXPECT_EQ(code_of(machine.coordinator().describe("tx").status()),
            ErrorCode::kTransactionalIdNotFound);
  machine.advance_ms(8 * 86'400'000LL);
  EXPECT_EQ(machine.coordinator().expire_idle().value(), 1U);
  EXPECT_TRUE(machine.coordinator().init_producer(request_of("tx")).ok());
}

// H-027
TEST(CoordinatorTraps, VeryManyIdsExpireInBatchesOfLimitedSize) {
  Machine machine;
  constexpr int kIds = 3000;
  const std::string padding(500, 'x');  // 1.5 MB of keys
  int answered = 0;
  for (int i = 0; i < kIds; ++i) {
    machine.coordinator().init_producer(request_of(padding + std::to_string(i)),
                                        [&](const Result<ProducerIdentity>& identity) {
                                          ASSERT_TRUE(identity.ok());
                                          ++answered;
                                        });
  }
  while (answered < kIds)
    machine.sim().store().poll();
  machine.advance_ms(8 * 86'400'000LL);

  EXPECT_EQ(machine.coordinator().expire_idle().value(), std::size_t{kIds});

  EXPECT_TRUE(machine.coordinator().list()->empty());
  machine.kill_and_reopen();
  EXPECT_TRUE(machine.coordinator().list()->empty());
}

// H-028
TEST(CoordinatorTraps, ALogWithHolesAndALargeRecordIsLoadedToItsEnd) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  std::vector<TopicPartition> many;
  LogOptions written;
  written.durability = Durability::kWritten;
  for (int i = 0; i < 300; ++i) {
    many.push_back({std::string(200, 'n') + std::to_string(i), 0});
    ASSERT_TRUE(machine.sim().store().open_log(many.back(), written).ok());
  }
  ASSERT_TRUE(machine.coordinator().add_partitions(producer.who(), many).ok());
  machine.close();
  machine.sim().open();
  machine.open_logs();
  for (const std::int32_t partition : {0, 1}) {  // an empty segment behind the last record
    const Result<std::shared_ptr<Log>> log =
        machine.sim().store().open_log({"__transaction_state", partition}, {});
    ASSERT_TRUE(log.ok());
    ASSERT_TRUE((*log)->roll().ok());
  }

  ASSERT_TRUE(machine.open_coordinator().ok());

  EXPECT_EQ(machine.coordinator().describe("tx")->partitions.size(), many.size());
}

// H-030
TEST(CoordinatorTraps, ABadTransactionalIdIsRefusedBeforeAnythingIsStored) {
  Machine machine;
  for (const std::string& id : {std::string(), std::string(32768, 'x'), std::string("\xC3("),
                                std::string(kProducerIdsKey)}) {
    EXPECT_EQ(code_of(machine.coordinator().init_producer(request_of(id)).status()),
              ErrorCode::kInvalidArgument);
  }
  InitProducer request = request_of("tx");
  for (const std::int32_t timeout_ms : {0, -1, 900'001}) {
    request.timeout_ms = timeout_ms;
    EXPECT_EQ(code_of(machine.coordinator().init_producer(request).status()),
              ErrorCode::kInvalidTransactionTimeout);
  }
  EXPECT_TRUE(machine.coordinator().list()->empty());
  EXPECT_TRUE(machine.coordinator().init_producer(request_of(std::string(32767, 'x'))).ok());
}

// H-031
TEST(CoordinatorTraps, ATimedOutProducerThatStillLivesIsFenced) {
  for (const int version : {1, 2}) {
    Machine machine;
    TxnProducer producer(machine, "tx", version);
    producer.init(1000);
    ASSERT_TRUE(producer.send("a", "v").ok());
    machine.advance_ms(1001);
    ASSERT_EQ(machine.coordinator().abort_timed_out().value(), 1U);

    EXPECT_EQ(code_of(producer.append("a", "late", 0)), ErrorCode::kInvalidProducerEpoch);
    EXPECT_FALSE(producer.send("a", "late").ok());
    EXPECT_EQ(code_of(producer.end(true)), ErrorCode::kProducerFenced);
    EXPECT_EQ(code_of(producer.end(false)), ErrorCode::kProducerFenced);
    EXPECT_TRUE(machine.is_settled("a"));
  }
}

// H-032
TEST(CoordinatorTraps, NoProducerIdIsGivenTwice) {
  Machine machine;
  std::set<ProducerId> given;
  const auto take = [&](int count) {
    for (int i = 0; i < count; ++i) {
      const Result<ProducerIdentity> identity = machine.coordinator().init_producer({});
      ASSERT_TRUE(identity.ok());
      EXPECT_TRUE(given.insert(identity->id).second) << identity->id;
    }
  };
  take(10);
  machine.drop_coordinator();
  machine.sim().power_cut(PowerCut::kNoneKept, 3);
  machine.open();
  take(1100);  // over the border of a block

  must_append(machine.log("a"), make_batch({.producer_id = 123'456, .epoch = 0, .sequence = 0}));
  machine.kill_and_reopen();
  take(1);

  EXPECT_GT(*given.rbegin(), 123'456);
}

// A coordinator that goes on with the half of the state that it could read lets fenced producers
// in.
TEST(CoordinatorTraps, ARecordThatCannotBeUnderstoodIsNotPassedOver) {
  Machine machine;
  TxnProducer(machine, "tx").init();
  ASSERT_TRUE(machine.coordinator().close().ok());
  machine.drop_coordinator();
  TxnLogValue value;
  value.producer_id = 1;
  value.producer_epoch = 0;
  value.state = TransactionState::kDead;  // is never stored
  machine.store_record("other", value);

  const Status opened = machine.open_coordinator();

  EXPECT_EQ(code_of(opened), ErrorCode::kDamaged);
  EXPECT_NE(to_string(opened.error()).find("__transaction_state-"), std::string::npos);
}

}  // namespace
}  // namespace oncelog::testing
