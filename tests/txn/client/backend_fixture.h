// A backend on a simulated machine, with a producer and a consumer of the topic "in".
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/oncelog.h"

#include "tests/support/commit_strategy.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing {

class BackendFixture : public ::testing::Test {
 protected:
  static StoreOptions options_on(SimMachine& machine) {
    StoreOptions options = machine.options();
    options.data_dirs = {"/data"};
    options.reserve_bytes = 0;
    test::use_tested_commit(options);
    options.io = std::shared_ptr<Io>(&machine.io(), [](Io*) {});
    return options;
  }
  /// The values of one poll, concatenated.
  static std::string poll(Consumer& consumer) {
    std::string values;
    for (const ConsumedRecord& consumed : consumer.poll().value())
      values += consumed.record.value_string();
    return values;
  }
  static std::string committed(const Backend& backend, const std::string& topic) {
    return poll(*Consumer::open(backend, {{topic, 0}}).value());
  }

  Status reopen(const std::vector<TopicOptions>& topics = {{"in"}, {"out"}}) {
    ONCELOG_TRY(backend_.close());
    ONCELOG_TRY_ASSIGN(backend_, Backend::open(options_on(machine_), topics));
    return {};
  }
  void SetUp() override {
    ASSERT_OK(reopen());
    producer_ = open_producer();
    consumer_ = open_consumer();
  }
  std::unique_ptr<Producer> open_producer(const std::string& id = "p") const {
    return Producer::open(backend_, {.transactional_id = id, .delivery_timeout_ms = 0}).value();
  }
  /// It stores no start, so the group is new until a test commits.
  std::unique_ptr<Consumer> open_consumer() const {
    return Consumer::open(backend_, {{"in", 0}},
                          {.group = "g", .fail_on_data_loss = false, .records_max = 1})
        .value();
  }
  std::shared_ptr<Log> log(const TopicPartition& name) const {
    return backend_.store->find_log(name).value();
  }
  void feed(const std::vector<RecordInput>& records) const {
    RecordBatchBuilder batch;
    for (const RecordInput& record : records)
      batch.add(record);
    ASSERT_OK(log({"in", 0})->append(std::move(batch).finish()));
  }

  SimMachine machine_;
  Backend backend_;
  std::unique_ptr<Producer> producer_;
  std::unique_ptr<Consumer> consumer_;
};

}  // namespace oncelog::testing
