// The I/O of a stream per user in one data directory, among ten logs and among a thousand.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/txn/cost/cost_row.h"

namespace oncelog::testing {
namespace {

class StreamCost : public ::testing::TestWithParam<int> {
 protected:
  /// Every log has records and has been trimmed, and the checkpoint files list it.
  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.options().journal_bytes_max = 4 << 20;
    ASSERT_OK(machine_.start({"/data"}));
    std::vector<NewLog> wanted(static_cast<std::size_t>(GetParam()));
    for (std::size_t i = 0; i < wanted.size(); ++i)
      wanted[i].name = {"user." + std::to_string(i), 0};
    for (const OpenOutcome& outcome : store().create_logs(wanted)) {
      const std::shared_ptr<Log>& log = logs_.emplace_back(outcome.log.value());
      for (int i = 0; i < 2; ++i)
        ASSERT_OK(log->append(small_batch()));
      ASSERT_OK(log->delete_records(1));
    }
    ASSERT_OK(store().checkpoint());
    // A later change leaves the files outdated, as they are in a busy store.
    ASSERT_OK(logs_.back()->delete_records(2));
    machine_.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kRead) cost_.read_bytes += operation.bytes;
      if (operation.kind == SimOperationKind::kWrite) cost_.written_bytes += operation.bytes;
      if (to_string(operation.kind).starts_with("sync")) ++cost_.syncs;
      if (operation.kind == SimOperationKind::kSyncFileSystem) ++file_system_syncs_;
      const bool adds_name = operation.kind == SimOperationKind::kMakeDirectory ||
                             operation.kind == SimOperationKind::kRename;
      if (adds_name && std::ranges::count(operation.path, '/') == 2) ++new_names_;
    });
  }
  IoCost measure(const std::function<void()>& call) {
    do
      machine_.run_until_idle();
    while (machine_.io().executor().run_pending() > 0);
    cost_ = {};
    file_system_syncs_ = 0;
    new_names_ = 0;
    call();
    machine_.run_until_idle();
    return cost_;
  }
  void wait_for(const int& pending) {
    while (pending > 0)
      store().poll(1000);
  }
  Store& store() { return machine_.store(); }

  IoCost cost_;
  int file_system_syncs_ = 0;
  int new_names_ = 0;  // of the data directory; each changes a block of its own in a large one
  SimMachine machine_;
  std::vector<std::shared_ptr<Log>> logs_;
};

TEST_P(StreamCost, ANewLogAndItsFirstAppend) {
  const IoCost cost = measure([&] {
    ASSERT_OK(store().open_log({"new", 0}).value()->append(small_batch()));
  });
  EXPECT_LE(cost.syncs, 7);
  EXPECT_LE(cost.written_bytes, 8000);
  EXPECT_EQ(file_system_syncs_, 0);
}

TEST_P(StreamCost, AnAppendAndATrim) {
  const IoCost cost = measure([&] {
    ASSERT_OK(logs_[0]->append(small_batch()));
    ASSERT_OK(logs_[0]->delete_records(2));
  });
  EXPECT_LE(cost.syncs, 2);
  EXPECT_LE(cost.written_bytes, 4200);
}

TEST_P(StreamCost, ADeletion) {
  const IoCost cost = measure([&] { ASSERT_OK(store().delete_log(logs_[0]->name())); });
  EXPECT_LE(cost.syncs, 1);
  EXPECT_EQ(cost.written_bytes, 0);
}

TEST_P(StreamCost, AConditionalAppendAndAConflict) {
  const auto append = [&] {
    return logs_[0]->append_record({.value = "v"}, {.expected_offset = 2});
  };
  EXPECT_EQ(measure([&] { ASSERT_OK(append()); }).syncs, 1);
  const IoCost conflict = measure([&] { EXPECT_ERROR(ErrorCode::kOffsetConflict, append()); });
  EXPECT_EQ(conflict.syncs, 0);
  EXPECT_EQ(conflict.written_bytes, 0);
}

TEST_P(StreamCost, AnAtomicAppendToTwoLogs) {
  Backend backend{machine_.shared_store()};
  backend.coordinator = TransactionCoordinator::open(backend.store, {.partitions = 1}).value();
  const auto append = [&] {
    ASSERT_OK(backend.append_atomically(
        {{logs_[0], {{.value = "a"}}, logs_[0]->offsets().log_end}, {logs_[1], {{.value = "b"}}}}));
  };
  append();  // initializes a transactional id
  EXPECT_EQ(measure(append).syncs, 1);
}

TEST_P(StreamCost, TheLastRecordsOfALongLog) {
  const std::string value(1000, 'v');
  for (int i = 0; i < 500; ++i)
    ASSERT_OK(logs_[0]->append_record({.value = value}));
  ASSERT_OK(logs_[0]->flush());
  int visited = 0;
  const IoCost cost = measure([&] {
    ASSERT_OK(logs_[0]->read({.last = 10}, [&](const RecordView&) { return ++visited > 0; }));
  });
  EXPECT_EQ(visited, 10);
  EXPECT_LE(cost.read_bytes, 40'000);
}

TEST_P(StreamCost, AChangeOfTheUsersData) {
  const IoCost cost = measure([&] { ASSERT_OK(logs_[0]->configure({{"user.data", "a:b"}})); });
  EXPECT_LE(cost.syncs, 3);
  EXPECT_LE(cost.written_bytes, 4000);
}

TEST_P(StreamCost, FiftyWaitingCreationsAndThenDeletions) {
  constexpr int kCalls = 50;
  int pending = kCalls;
  const IoCost creations = measure([&] {
    for (int i = 0; i < kCalls; ++i) {
      store().create_logs_async({{{"new." + std::to_string(i), 0}}}, [&](const auto& outcomes) {
        EXPECT_OK(outcomes.at(0).log);
        --pending;
      });
    }
    wait_for(pending);
  });
  EXPECT_LE(creations.syncs, 3);
  EXPECT_EQ(new_names_, kCalls + 1);

  pending = kCalls;
  const IoCost deletions = measure([&] {
    for (int i = 0; i < kCalls; ++i) {
      store().delete_logs_async({{"new." + std::to_string(i), 0}}, [&](const auto& statuses) {
        EXPECT_OK(statuses.at(0));
        --pending;
      });
    }
    wait_for(pending);
  });
  EXPECT_LE(deletions.syncs, 1);
}

INSTANTIATE_TEST_SUITE_P(Logs, StreamCost, ::testing::Values(10, 1000));

}  // namespace
}  // namespace oncelog::testing
