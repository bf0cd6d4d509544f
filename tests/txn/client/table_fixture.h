// A job's table in the topic "state", whose store reports its warnings.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/table.h"

#include "tests/txn/client/backend_fixture.h"

namespace oncelog::testing {

class TableFixture : public BackendFixture {
 protected:
  static constexpr const char* kDirectory = "/data/state-0";

  void SetUp() override {
    machine_.options().listener = [seen = problems_](const StoreEvent& event) {
      const bool is_problem =
          event.kind == StoreEvent::Kind::kWarning || event.kind == StoreEvent::Kind::kDamaged;
      // Every compacted log causes this one in a store without background maintenance.
      if (is_problem && !event.message.starts_with("cleanup.policy includes compact"))
        seen->push_back(event.message);
    };
    ASSERT_OK(start());
  }
  /// Restarts the store and the job, and forgets the problems so far.
  Status start(const std::vector<TopicOptions>& topics = {}) {
    ONCELOG_TRY(stop());
    problems_->clear();
    ONCELOG_TRY(reopen(topics));
    return open_table();
  }
  Status open_table() {
    producer_ = open_producer();
    ONCELOG_TRY_ASSIGN(table_, oncelog::Table::open(*producer_, "state"));
    return {};
  }
  Status stop() {
    table_.reset();
    producer_.reset();
    return backend_.close();
  }
  /// One transaction, which writes `count` keys.
  Status write(int first, int count, std::size_t value_bytes = 1) const {
    ONCELOG_TRY(producer_->begin());
    for (int key = first; key < first + count; ++key)
      ONCELOG_TRY(table_->put(std::to_string(key), std::string(value_bytes, 'v')));
    return producer_->commit();
  }
  int keys() const {
    int count = 0;
    EXPECT_OK(table_->for_each([&count](auto, auto) { return ++count > 0; }));
    return count;
  }
  std::shared_ptr<Log> changelog() const { return log({"state", 0}); }
  /// The warnings and reports of corruption that contain `part`.
  std::ptrdiff_t problems(const std::string& part = "") const {
    backend_.store->poll(0);
    return std::ranges::count_if(*problems_,
                                 [&](const std::string& text) { return text.contains(part); });
  }
  FileSystem& files() { return machine_.io().files(); }

  const std::shared_ptr<std::vector<std::string>> problems_ =
      std::make_shared<std::vector<std::string>>();
  std::unique_ptr<oncelog::Table> table_;
};

}  // namespace oncelog::testing
