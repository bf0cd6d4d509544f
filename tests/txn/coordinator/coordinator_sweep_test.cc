// The machine dies at every I/O operation of a transaction over three logs, from its first record
// on to its last marker. Whatever is left of the disk: the logs agree on the outcome, nothing stays
// undecided, the id can be used, and its old producer can do nothing.
//
// ONCELOG_SEED picks other cuts. A violation names what was going on, the operation and the cut.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/coordinator/coordinator_support.h"

namespace oncelog::testing {
namespace {

using Values = std::vector<std::string>;

enum class Ending : std::uint8_t { kCommit, kAbort, kTimeOut, kTakenOver };

/// How the machine dies: the process alone, or the power with it.
struct Death {
  const char* name = nullptr;
  std::optional<PowerCut> cut;
};
constexpr Death kDeaths[] = {{"killed", std::nullopt},
                             {"none kept", PowerCut::kNoneKept},
                             {"subset", PowerCut::kSubset},
                             {"torn", PowerCut::kTorn}};

constexpr std::size_t kRounds = 10;  // of all operations, with other cuts

std::uint64_t seed_of_run() {
  const char* const text = std::getenv("ONCELOG_SEED");
  return text == nullptr ? 20250611 : std::strtoull(text, nullptr, 10);
}

void die(SimDisk& disk, const Death& death, std::uint64_t seed) {
  if (death.cut) {
    disk.power_cut(*death.cut, seed);
  } else {
    disk.kill(seed);
  }
}

/// A disk as it was before an operation, and what the producer knew by then.
struct Moment {
  std::uint64_t operation = 0;
  std::shared_ptr<SimDisk> disk;
  bool ended = false;  ///< the decision was answered
};

struct Scenario {
  std::vector<Moment> moments;
  TransactionalProducer producer;  ///< of the transaction that was going on
};

/// One transaction is committed, the next one is ended as asked for.
Scenario run_transaction(Ending ending) {
  Scenario scenario;
  Machine machine;
  TxnProducer producer(machine, "tx");
  producer.init(5000);
  for (const std::string& topic : kTopics)
    EXPECT_TRUE(producer.send(topic, "before").ok());
  EXPECT_TRUE(producer.end(true).ok());
  scenario.producer = producer.who();
  bool ended = false;
  machine.sim().io().on_operation([&](const SimOperation& operation) {
    scenario.moments.push_back({operation.index, machine.sim().disk().clone(), ended});
  });
  for (const std::string& topic : kTopics)
    EXPECT_TRUE(producer.send(topic, "v").ok());
  switch (ending) {
    case Ending::kCommit:
    case Ending::kAbort:
      EXPECT_TRUE(
          machine.coordinator().end(producer.who(), {.commit = ending == Ending::kCommit}).ok());
      ended = true;
      break;
    case Ending::kTimeOut:
      machine.advance_ms(5001);
      EXPECT_EQ(machine.coordinator().abort_timed_out().value(), 1U);
      break;
    case Ending::kTakenOver:
      TxnProducer(machine, "tx").init();
      break;
  }
  // Whoever comes next waits for the markers and the last record.
  TxnProducer(machine, "tx").init();
  machine.sim().io().on_operation({});
  return scenario;
}

/// What must hold when everything is open again. `seen`: what readers saw before the coordinator
/// was.
void check(Machine& machine, const Scenario& scenario, const Moment& moment, Ending ending,
           const std::vector<Values>& seen) {
  // What was not decided ends when its time is over, or when somebody takes the id.
  if (moment.operation % 2 == 0) {
    machine.advance_ms(60'000);
    ASSERT_TRUE(machine.coordinator().abort_timed_out().ok());
  } else {
    TxnProducer(machine, "tx").init();
  }
  const Values committed{"before", "v"};
  const Values aborted{"before"};
  const Values outcome = machine.values("a");
  ASSERT_TRUE(outcome == committed || outcome == aborted);
  if (ending != Ending::kCommit) {
    ASSERT_EQ(outcome, aborted);
  }
  if (ending == Ending::kCommit && moment.ended) {
    ASSERT_EQ(outcome, committed) << "the commit was answered";
  }
  for (std::size_t i = 0; i < kTopics.size(); ++i) {
    ASSERT_EQ(machine.values(kTopics[i]), outcome) << kTopics[i];
    ASSERT_TRUE(machine.is_settled(kTopics[i])) << kTopics[i];
    if (seen[i] == committed) {
      ASSERT_EQ(outcome, committed) << "readers saw a part of what was aborted";
    }
  }
  TxnProducer producer(machine, "tx");
  producer.init();
  for (const std::string& topic : kTopics) {
    ASSERT_FALSE(machine.log(topic)
                     .append(make_batch({.producer_id = scenario.producer.identity.id,
                                         .epoch = scenario.producer.identity.epoch,
                                         .sequence = 1,
                                         .transactional = true}))
                     .ok());
  }
  ASSERT_FALSE(machine.coordinator().add_partitions(scenario.producer, {partition("a")}).ok());
  for (const bool commit : {true, false}) {
    ASSERT_FALSE(machine.coordinator().end(scenario.producer, {.commit = commit}).ok());
  }
  for (const std::string& topic : kTopics)
    ASSERT_TRUE(producer.send(topic, "after").ok());
  ASSERT_TRUE(producer.end(true).ok());
  for (const std::string& topic : kTopics)
    ASSERT_EQ(machine.values(topic).back(), "after");
}

class CoordinatorSweep : public ::testing::TestWithParam<Ending> {};

TEST_P(CoordinatorSweep, EveryCrashLeavesOneOutcomeAndAUsableId) {
  const std::uint64_t seed = seed_of_run();
  const Scenario scenario = run_transaction(GetParam());
  std::uint64_t states = 0;
  for (std::size_t i = 0; i < kRounds * scenario.moments.size(); ++i) {
    const Moment& moment = scenario.moments[i % scenario.moments.size()];
    for (const Death& death : kDeaths) {
      SCOPED_TRACE("seed " + std::to_string(seed + i) + ", operation " +
                   std::to_string(moment.operation) + ", " + death.name);
      const std::shared_ptr<SimDisk> disk = moment.disk->clone();
      die(*disk, death, seed + i);
      if (++states % 5 == 0) {  // and once more while it recovers
        SimStore store(disk);
        const std::uint64_t now = store.io().operation_count();
        store.io().crash_at(now + (seed + states) % 150);
        for (const std::string& topic : kTopics)
          static_cast<void>(store.store().open_log(partition(topic), {}));
        static_cast<void>(TransactionCoordinator::open(
            std::shared_ptr<Store>(&store.store(), [](Store*) {}), Machine::options()));
        die(*disk, death, seed + states);
      }
      Machine machine(disk, false);
      std::vector<Values> seen;
      for (const std::string& topic : kTopics)
        seen.push_back(machine.values(topic));
      const Status opened = machine.open_coordinator();
      ASSERT_TRUE(opened.ok()) << to_string(opened.error());

      check(machine, scenario, moment, GetParam(), seen);

      if (HasFatalFailure()) return;
    }
  }
  std::printf("%zu operations, %llu crash states\n", scenario.moments.size(),
              static_cast<unsigned long long>(states));
  EXPECT_GT(scenario.moments.size(), 20U);
}

std::string name_of(const ::testing::TestParamInfo<Ending>& ending) {
  constexpr const char* kNames[] = {"Commit", "Abort", "TimeOut", "TakenOver"};
  return kNames[static_cast<std::size_t>(ending.param)];
}

INSTANTIATE_TEST_SUITE_P(Endings, CoordinatorSweep,
                         ::testing::Values(Ending::kCommit, Ending::kAbort, Ending::kTimeOut,
                                           Ending::kTakenOver),
                         name_of);

}  // namespace
}  // namespace oncelog::testing
