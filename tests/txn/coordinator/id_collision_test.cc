// Producer ids and markers in partitions that were imported from another cluster.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/txn/coordinator/coordinator_support.h"
#include "txn/coordinator/producer_ids.h"

namespace oncelog::testing {
namespace {

constexpr ProducerIdentity kStoredIdentity{7, 3};

ProducerId new_producer_id(Machine& machine) {
  return machine.coordinator().init_producer({}).value().id;
}

/// Stores "tx" as a release that counted producer ids from 0 would, and opens the coordinator.
void open_with_stored_id(Machine& machine, TransactionState state) {
  TxnLogValue value;
  value.producer_id = kStoredIdentity.id;
  value.producer_epoch = kStoredIdentity.epoch;
  value.timeout_ms = 60'000;
  value.state = state;
  value.start_ms = value.last_update_ms = kNow;
  if (state != TransactionState::kEmpty)
    value.topics = std::vector<TxnLogValue::Topic>{{"a", {0}, {}}};
  machine.store_record("tx", value);
  ASSERT_TRUE(machine.open_coordinator().ok());
}

void import_batch(Machine& machine, ProducerEpoch epoch, bool transactional) {
  must_append(machine.log("a"), make_batch({.producer_id = kStoredIdentity.id,
                                            .epoch = epoch,
                                            .sequence = 0,
                                            .transactional = transactional}));
}

void import_marker(Machine& machine, ProducerEpoch epoch, CoordinatorEpoch coordinator_epoch) {
  must_append(machine.log("a"),
              make_marker(kStoredIdentity.id, epoch, ControlType::kAbort, coordinator_epoch),
              as_coordinator());
}

TEST(ProducerIdRange, IsRandomPerDirectoryAndAboveKafkas) {
  std::set<ProducerId> ids;
  for (int i = 0; i < 3; ++i) {
    const test::TempDirectory directory;
    const auto store =
        Store::open({.data_dirs = {directory.string()}, .background = false}).value();
    const auto coordinator = TransactionCoordinator::open(store, {.partitions = 1}).value();
    ids.insert(coordinator->init_producer({}).value().id);
  }
  ASSERT_EQ(ids.size(), 3U);
  EXPECT_GE(*ids.begin(), ProducerId{1} << 40);
  EXPECT_LT(*ids.rbegin(), ProducerId{1} << 52);
}

TEST(ProducerIdRange, IsDeterministicInTheSimulatorAndDivergesBetweenCopies) {
  Machine original;
  Machine copy;
  const ProducerId first = new_producer_id(original);
  ASSERT_EQ(new_producer_id(copy), first);

  copy.advance_ms(1);
  original.kill_and_reopen();
  copy.kill_and_reopen();

  const std::set<ProducerId> next{new_producer_id(original), new_producer_id(copy)};
  EXPECT_GT(*next.begin(), first);
  EXPECT_GT(*next.rbegin() - *next.begin(), ProducerIds::kBlockIds);
}

TEST(ProducerIdRange, PassesNearbyIdsButDoesNotFollowAnotherDirectory) {
  Machine machine;
  const ProducerId nearby = new_producer_id(machine) + 5;
  const ProducerId distant = nearby + (ProducerId{1} << 45);
  for (const ProducerId id : {nearby, distant})
    must_append(machine.log("a"), make_batch({.producer_id = id, .epoch = 0, .sequence = 0}));

  machine.close_log("a");
  machine.open_log("a");

  EXPECT_GT(new_producer_id(machine), nearby);
  EXPECT_LT(new_producer_id(machine), distant);
}

TEST(StoredProducerId, IsKeptWithoutACollision) {
  Machine machine(nullptr, false);
  import_batch(machine, 2, true);
  import_marker(machine, 2, 0);
  open_with_stored_id(machine, TransactionState::kEmpty);
  TxnProducer producer(machine, "tx");

  producer.init();

  EXPECT_EQ(producer.who().identity, (ProducerIdentity{7, 4}));
  EXPECT_GE(new_producer_id(machine), ProducerIds::kFirstId);
}

TEST(StoredProducerId, IsRefusedAndThenReplacedAfterACollision) {
  for (const std::string foreign :
       {"higher epoch", "same epoch", "open transaction", "coordinator epoch"}) {
    SCOPED_TRACE(foreign);
    Machine machine(nullptr, false);
    if (foreign == "coordinator epoch") {
      import_marker(machine, 0, 5);
    } else {
      import_batch(machine, foreign == "higher epoch" ? 9 : 3, foreign == "open transaction");
    }
    open_with_stored_id(machine, TransactionState::kEmpty);
    const TransactionalProducer running{"tx", kStoredIdentity};

    EXPECT_EQ(code_of(machine.coordinator().add_partitions(running, {partition("a")})),
              ErrorCode::kInvalidProducerIdMapping);
    EXPECT_EQ(code_of(machine.coordinator().begin_write(running, partition("a"), 0).status()),
              ErrorCode::kInvalidProducerIdMapping);
    TxnProducer producer(machine, "tx");
    producer.init();
    ASSERT_TRUE(producer.send("a", "own").ok());
    ASSERT_TRUE(producer.end(true).ok());

    EXPECT_GE(producer.who().identity.id, ProducerIds::kFirstId);
    EXPECT_EQ(machine.values("a", Isolation::kReadUncommitted).back(), "own");
    EXPECT_EQ(machine.is_settled("a"), foreign != "open transaction");
  }
}

TEST(ImportedPartition, GetsItsMarkerDespiteAHigherCoordinatorEpoch) {
  Machine machine(nullptr, false);
  import_marker(machine, 0, 5);
  import_batch(machine, 3, true);

  open_with_stored_id(machine, TransactionState::kPrepareCommit);

  EXPECT_EQ(machine.values("a"), std::vector<std::string>{"v0"});
}

TEST(ImportedPartition, ARefusedMarkerCountsOnlyOnceTheTransactionHasEnded) {
  Machine machine(nullptr, false);
  import_batch(machine, 3, true);
  import_batch(machine, 9, true);
  open_with_stored_id(machine, TransactionState::kPrepareAbort);
  const auto init = [&] {
    return machine.coordinator().init_producer({.transactional_id = "tx"}).status();
  };

  EXPECT_EQ(code_of(init()), ErrorCode::kConcurrentTransactions);
  EXPECT_EQ(machine.coordinator().describe("tx")->state, TransactionState::kPrepareAbort);
  import_marker(machine, 9, 0);
  EXPECT_TRUE(init().ok());
}

}  // namespace
}  // namespace oncelog::testing
