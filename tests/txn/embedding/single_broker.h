// A broker without replication on a simulated machine, with the log t-0.
#pragma once

#include <memory>

#include <gtest/gtest.h>

#include "oncelog/backend.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

class SingleBroker : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(restart()); }

  /// Kills the broker, and opens the store with its logs.
  Status restart_store() {
    log_ = nullptr;
    backend_ = {};
    ONCELOG_TRY(machine_.start({"data"}));
    backend_.store = machine_.shared_store();
    for (const OpenOutcome& opened : backend_.store->open_logs_with({}))
      ONCELOG_TRY(opened.log.status());
    const auto found = backend_.store->find_log({"t", 0});
    ONCELOG_TRY_ASSIGN(log_, found.ok() ? found : backend_.store->open_log({"t", 0}));
    return {};
  }
  /// The same with both coordinators, whose topics have two partitions.
  Status restart() {
    ONCELOG_TRY(restart_store());
    ONCELOG_TRY_ASSIGN(backend_.offsets, OffsetStore::open(backend_.store, {.partitions = 2}));
    ONCELOG_TRY_ASSIGN(backend_.coordinator,
                       TransactionCoordinator::open(backend_.store, {.partitions = 2}));
    return {};
  }
  TransactionCoordinator& coordinator() const { return *backend_.coordinator; }
  TransactionalProducer init(int transaction_version = 1) const {
    return {"shop", coordinator().init_producer({"shop"}).value(), transaction_version};
  }

  SimMachine machine_;
  Backend backend_;
  std::shared_ptr<Log> log_;
};

}  // namespace oncelog::testing
