// A power loss at every I/O operation of consecutive transactions with deferred syncs.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/producer.h"

#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

struct ProducerMoment {
  std::shared_ptr<SimDisk> disk;
  std::size_t requested = 0;  ///< commits
  std::size_t acknowledged = 0;
};

std::vector<ProducerMoment> run_deferred_transactions(ProducerEpoch first_epoch) {
  std::vector<ProducerMoment> moments;
  ClientMachine clients;
  Machine& machine = clients.machine();
  EXPECT_TRUE(machine.coordinator().close().ok());
  TxnLogValue stored;
  stored.producer_id = ProducerId{1} << 41;
  stored.producer_epoch = static_cast<ProducerEpoch>(first_epoch - 1);
  machine.store_record("tx", stored);
  EXPECT_TRUE(machine.open_coordinator().ok());
  const auto producer =
      Producer::open(clients.backend(), {.transactional_id = "tx", .batch_bytes = 1}).value();
  ProducerMoment now;
  machine.sim().io().on_operation([&](const SimOperation&) {
    moments.push_back({machine.sim().disk().clone(), now.requested, now.acknowledged});
  });
  for (Offset number = 0; number < 2; ++number) {
    EXPECT_TRUE(producer->begin().ok());
    for (const std::string& topic : kTopics)
      EXPECT_TRUE(producer->send(partition(topic), {.value = "v"}).ok());
    // As another writer would, so that the batch is durable before its partition is.
    EXPECT_TRUE(machine.log("a").flush().ok());
    EXPECT_TRUE(producer->send_offsets("g", {{kA, number}}).ok());
    ++now.requested;
    EXPECT_TRUE(producer->commit().ok());
    ++now.acknowledged;
  }
  machine.sim().io().on_operation({});
  moments.push_back({machine.sim().disk().clone(), now.requested, now.acknowledged});
  return moments;
}

/// Tries to replace the producer while "a" is closed, and then stops the process.
void take_over_without_a_log(const std::shared_ptr<SimDisk>& disk) {
  Machine machine(disk, false);
  machine.close_log("a");
  ASSERT_TRUE(machine.open_coordinator().ok());
  const Status taken = machine.coordinator().init_producer({.transactional_id = "tx"}).status();
  ASSERT_TRUE(taken.ok() || taken.error().code == ErrorCode::kConcurrentTransactions);
  machine.close();
}

void expect_one_outcome(const std::shared_ptr<SimDisk>& disk, const ProducerMoment& moment) {
  ClientMachine clients(disk);
  Machine& machine = clients.machine();
  const auto producer =
      Producer::open(clients.backend(), {.transactional_id = "tx", .batch_bytes = 1}).value();
  ASSERT_TRUE(producer->begin().ok());
  for (const std::string& topic : kTopics)
    ASSERT_TRUE(producer->send(partition(topic), {.value = "after"}).ok());
  ASSERT_TRUE(producer->commit().ok());

  ASSERT_TRUE(clients.offsets().stable_offsets("g").ok());
  const Offset commits = committed_offset(clients.offsets(), "g", kA) + 1;
  Values expected(static_cast<std::size_t>(commits), "v");
  ASSERT_GE(expected.size(), moment.acknowledged);
  ASSERT_LE(expected.size(), moment.requested);
  expected.emplace_back("after");
  for (const std::string& topic : kTopics)
    ASSERT_EQ(machine.values(topic), expected) << topic;
}

class ProducerSweep : public ::testing::TestWithParam<ProducerEpoch> {};

TEST_P(ProducerSweep, EveryPowerLossLeavesOneOutcomeAndNoHangingTransaction) {
  std::uint64_t state = 0;
  for (const ProducerMoment& moment : run_deferred_transactions(GetParam())) {
    for (const PowerCut loss : {PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kTorn}) {
      for (const bool opens_late : {false, true}) {
        SCOPED_TRACE(++state);
        const std::shared_ptr<SimDisk> disk = moment.disk->clone();
        disk->power_cut(loss, state);
        if (opens_late) take_over_without_a_log(disk);
        expect_one_outcome(disk, moment);
        ASSERT_FALSE(HasFailure());
      }
    }
  }
  EXPECT_GT(state, 60U);  // about 90 with a journal, and over 200 without
}

// With the last epoch, the producer id changes between the two transactions.
INSTANTIATE_TEST_SUITE_P(Epochs, ProducerSweep,
                         ::testing::Values(ProducerEpoch{1}, ProducerEpoch{32'766}));

}  // namespace
}  // namespace oncelog::testing
