// A backend with the logs a-0, b-0 and c-0 on a simulated machine, for each commit strategy.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {

class RecordLogs : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  using Texts = std::vector<std::string>;

  static Result<Backend> open_on(SimMachine& machine, std::shared_ptr<Io> io = nullptr) {
    StoreOptions options = machine.options();
    if (options.data_dirs.empty()) options.data_dirs = {"/data"};
    options.commit = GetParam();
    options.journal_bytes_max = 1 << 20;
    options.reserve_bytes = 0;
    options.io = io ? io
                    : std::make_shared<FaultIo>(
                          std::shared_ptr<Io>(&machine.io(), [](Io*) {}),
                          std::shared_ptr<FaultPlan>(&machine.faults(), [](FaultPlan*) {}));
    return Backend::open(options, {{"a"}, {"b"}, {"c"}});
  }
  static Texts values_of(const Log& log, Isolation isolation = Isolation::kReadCommitted) {
    Texts values;
    EXPECT_OK(log.read({.isolation = isolation}, [&values](const RecordView& record) {
      values.emplace_back(record.value_string());
      return true;
    }));
    return values;
  }
  static bool has_journal() { return GetParam() == CommitStrategy::kSharedJournal; }

  void SetUp() override { start(); }
  void start(std::shared_ptr<Io> io = nullptr) {
    const Result<Backend> opened = open_on(machine_, std::move(io));
    ASSERT_OK(opened);
    backend_ = *opened;
    a_ = backend_.store->find_log({"a", 0}).value();
    b_ = backend_.store->find_log({"b", 0}).value();
    c_ = backend_.store->find_log({"c", 0}).value();
  }
  void drop_backend() {
    a_ = b_ = c_ = nullptr;
    backend_ = {};
  }
  void restart(std::shared_ptr<Io> io = nullptr) {
    EXPECT_OK(backend_.close());
    drop_backend();
    start(std::move(io));
  }
  void restart_after_power_loss() {
    machine_.disk().power_cut(PowerCut::kNoneKept, 1);
    drop_backend();
    machine_.faults().clear();
    machine_.kill();
    start();
  }
  /// Polls until `is_done`, and fails if that takes a simulated minute.
  template <class Condition>
  void poll_until(const Condition& is_done) {
    for (int i = 0; i < 60'000 && !is_done(); ++i)
      backend_.store->poll(1'000'000);
    ASSERT_TRUE(is_done());
  }

  SimMachine machine_;
  Backend backend_;
  std::shared_ptr<Log> a_;
  std::shared_ptr<Log> b_;
  std::shared_ptr<Log> c_;
};

inline std::string strategy_name(const ::testing::TestParamInfo<CommitStrategy>& info) {
  return info.param == CommitStrategy::kSharedJournal ? "Journal" : "PerLog";
}

}  // namespace oncelog::testing
