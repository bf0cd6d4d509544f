// The machine dies at every I/O operation of commits to an offset store, plain ones and those of
// transactions. What was answered is there, a commit is there whole or not at all, and no group is
// sent back behind what it was told.
//
// ONCELOG_SEED picks other cuts.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/client/clients_support.h"

namespace oncelog::testing {
namespace {

constexpr Offset kCommits = 6;

/// A disk as it was before an operation, and which commits were begun and answered by then.
struct CommitMoment {
  std::uint64_t operation = 0;
  std::shared_ptr<SimDisk> disk;
  Offset begun = 0;
  Offset answered = 0;
};

/// Commits 1, 2, 3, ... for two partitions at once; every other one in a transaction.
std::vector<CommitMoment> run_commits() {
  std::vector<CommitMoment> moments;
  ClientMachine clients;
  TxnProducer producer(clients.machine(), "tx");
  producer.init();
  Offset begun = 0;
  Offset answered = 0;
  clients.machine().sim().io().on_operation([&](const SimOperation& operation) {
    moments.push_back({operation.index, clients.machine().sim().disk().clone(), begun, answered});
  });
  while (begun < kCommits) {
    ++begun;
    const std::vector<GroupOffset> offsets{{.partition = kOrders0, .offset = begun},
                                           {.partition = kOrders1, .offset = begun}};
    OffsetCommit how;
    if (begun % 2 == 0) {
      how.producer = producer.who().identity;
      how.guard = clients.offsets().start_verification("g", how.producer).value();
      EXPECT_TRUE(clients.machine().coordinator().add_offsets(producer.who(), "g").ok());
    }
    EXPECT_TRUE(clients.offsets().commit("g", offsets, how).ok());
    if (begun % 2 == 0) {
      EXPECT_TRUE(producer.end(true).ok());
    }
    answered = begun;
  }
  clients.machine().sim().io().on_operation({});
  return moments;
}

TEST(OffsetStoreSweep, NoCrashSendsAGroupBackOrTearsACommit) {
  const char* const text = std::getenv("ONCELOG_SEED");
  const std::uint64_t seed = text == nullptr ? 1 : std::strtoull(text, nullptr, 10);
  std::printf("seed %llu\n", static_cast<unsigned long long>(seed));
  for (const CommitMoment& moment : run_commits()) {
    for (const PowerCut cut : {PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kTorn}) {
      SCOPED_TRACE("operation " + std::to_string(moment.operation) + ", " +
                   std::string(to_string(cut)));
      const std::shared_ptr<SimDisk> disk = moment.disk->clone();
      disk->power_cut(cut, seed + moment.operation);

      ClientMachine clients(disk);
      // Whoever takes over ends what was open.
      TxnProducer(clients.machine(), "tx").init();

      ASSERT_TRUE(clients.offsets().stable_offsets("g").ok());
      const Offset found = committed_offset(clients.offsets(), "g", kOrders0);
      ASSERT_EQ(committed_offset(clients.offsets(), "g", kOrders1), found);
      ASSERT_GE(found == kNoOffset ? 0 : found, moment.answered);
      ASSERT_LE(found, moment.begun);
    }
  }
}

}  // namespace
}  // namespace oncelog::testing
