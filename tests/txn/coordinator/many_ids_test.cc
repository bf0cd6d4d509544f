// Counts, listings and expiry with more transactional ids than one step handles.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/txn/coordinator/coordinator_support.h"
#include "txn/coordinator/transaction_table.h"

namespace oncelog::testing {
namespace {

using IdCounts = std::map<TransactionState, std::int64_t>;

class ManyIds : public ::testing::Test {
 protected:
  static constexpr std::size_t kIds = 2 * kIdsPerStep + 200;  // in two partitions

  ManyIds() {
    std::size_t ended = 0;
    for (std::size_t i = 0; i < kIds; ++i) {
      machine_.coordinator().init_producer({"id-" + std::to_string(i)}, [&](const auto& id) {
        EXPECT_OK(id);
        ++ended;
      });
      while ((i % 256 == 0 || i + 1 == kIds) && ended <= i)
        machine_.sim().store().poll(-1);
    }
  }

  Machine machine_;
};

TEST_F(ManyIds, AreListedCompletelyWhileOtherRequestsProceed) {
  std::optional<std::vector<TransactionInfo>> all;
  bool has_overtaken = false;
  machine_.coordinator().list([&](const auto& listed) { all = listed.value(); });
  machine_.coordinator().describe("id-1", [&](const auto&) { has_overtaken = !all; });
  while (!all)
    machine_.sim().store().poll();

  EXPECT_TRUE(has_overtaken);
  EXPECT_EQ(all->size(), kIds);
  EXPECT_EQ(
      std::ranges::adjacent_find(*all, std::greater_equal(), &TransactionInfo::transactional_id),
      all->end());
}

TEST_F(ManyIds, AListingThatACloseInterruptsFailsBeforeTheCloseReturns) {
  Status outcome;
  machine_.coordinator().list([&](const auto& listed) { outcome = listed.status(); });
  ASSERT_OK(machine_.coordinator().close());
  EXPECT_EQ(code_of(outcome), ErrorCode::kNotCoordinator);
}

TEST_F(ManyIds, ExpireInSeveralBatchesUnlessTheyWereUsed) {
  machine_.advance_ms(Machine::options().id_expiration_ms);
  ASSERT_OK(machine_.coordinator().init_producer({"id-0"}));
  const std::uint64_t appends = machine_.sim().store().metrics().appends;

  EXPECT_EQ(machine_.coordinator().expire_idle().value(), kIds - 1);

  EXPECT_EQ(machine_.sim().store().metrics().appends - appends, 4U);
  const IdCounts remaining{{TransactionState::kEmpty, 1}};
  EXPECT_EQ(machine_.coordinator().summarize().value().ids, remaining);
  machine_.kill_and_reopen();
  EXPECT_EQ(machine_.coordinator().summarize().value().ids, remaining);
}

TEST(CoordinatorSummary, CountsEachIdOnceAndVisitsOnlyUnfinishedOnes) {
  Machine machine;
  for (const std::string name : {"unused", "open", "committed", "aborted"}) {
    TxnProducer producer(machine, name);
    producer.init();
    if (name == "unused") continue;
    ASSERT_OK(producer.send("a", name));
    if (name == "open") continue;
    ASSERT_OK(producer.end(name == "committed"));
  }
  for (int start = 0; start < 2; ++start, machine.kill_and_reopen()) {
    const TransactionSummary summary = machine.coordinator().summarize().value();
    EXPECT_EQ(summary.ids, (IdCounts{{TransactionState::kEmpty, 1},
                                     {TransactionState::kOngoing, 1},
                                     {TransactionState::kCompleteCommit, 1},
                                     {TransactionState::kCompleteAbort, 1}}));
    ASSERT_EQ(summary.unfinished.size(), 1U);
    EXPECT_EQ(summary.unfinished[0].transactional_id, "open");
  }
}

}  // namespace
}  // namespace oncelog::testing
