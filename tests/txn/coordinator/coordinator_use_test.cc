// What programs do around a coordinator: let go of it, change options, write what they like.
#include <gtest/gtest.h>

#include "tests/txn/coordinator/coordinator_support.h"

namespace oncelog::testing {
namespace {

TEST(CoordinatorUse, CanBeOpenedAgainAsSoonAsItIsLetGoOf) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  machine.drop_coordinator();

  const Status opened = machine.open_coordinator();

  ASSERT_TRUE(opened.ok()) << to_string(opened.error());
  EXPECT_TRUE(producer.end(true).ok());
  EXPECT_EQ(machine.values("a"), std::vector<std::string>{"v"});
}

// A change of retention switched it off, and a late batch could begin a transaction that nobody
// ends.
TEST(CoordinatorUse, LogsVerifyTransactionsWhateverTheirOptionsAreSetTo) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  LogOptions options;
  options.retention_ms = 1000;

  ASSERT_TRUE(machine.log("a").set_options(options).ok());

  EXPECT_TRUE(machine.log("a").options().txn_verification);
  EXPECT_EQ(code_of(producer.append("a", "late", 0)), ErrorCode::kInvalidTxnState);
}

TEST(CoordinatorUse, EndsNoTransactionByAProtocolThatItDoesNotKnow) {
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init();
  ASSERT_TRUE(producer.send("a", "v").ok());
  TransactionalProducer who = producer.who();

  for (const int version : {0, 3, 70'000}) {
    who.transaction_version = version;
    EXPECT_EQ(code_of(machine.coordinator().end(who).status()), ErrorCode::kInvalidArgument);
  }

  EXPECT_TRUE(producer.end(true).ok());
}

// Whoever may append may name any producer id: after one batch with the largest no id was left.
TEST(CoordinatorUse, AProducerIdThatSomebodyMadeUpDoesNotUseUpTheOthers) {
  Machine machine;
  must_append(machine.log("a"), make_batch({.producer_id = INT64_MAX, .epoch = 0, .sequence = 0}));

  machine.kill_and_reopen();

  const Result<ProducerIdentity> given = machine.coordinator().init_producer({});
  ASSERT_TRUE(given.ok()) << to_string(given.error());
}

}  // namespace
}  // namespace oncelog::testing
