// Backend::append_atomically: results, refusals, flushes, the pool of ids, faults and crashes.
#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/temp_directory.h"
#include "tests/txn/client/record_logs_fixture.h"
#include "tests/txn/flush_counter.h"
#include "txn/coordinator/atomic_ids.h"
#include "txn/records/txn_log_records.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

class AtomicAppends : public RecordLogs {
 protected:
  std::vector<AtomicAppend> both(std::string_view value, std::optional<Offset> in_a = {},
                                 std::optional<Offset> in_b = {}) const {
    return {{a_, {{.value = value}}, in_a}, {b_, {{.value = value}}, in_b}};
  }
  AtomicAppendResults append(const std::vector<AtomicAppend>& appends) const {
    return backend_.append_atomically(appends);
  }
  void submit(const std::vector<AtomicAppend>& appends) {
    ++submitted_;
    backend_.append_atomically(
        appends, [this](AtomicAppendResults results) { results_.push_back(std::move(results)); });
  }
  void await_results() {
    poll_until([this] { return results_.size() == submitted_; });
  }
  std::ptrdiff_t count_results(std::optional<ErrorCode> code) const {
    return std::ranges::count_if(results_, [code](const AtomicAppendResults& one) {
      return one.ok() ? !code : one.error().code == code;
    });
  }
  void expect_values(const Texts& values) const {
    for (const Log* const log : {a_.get(), b_.get()}) {
      EXPECT_EQ(values_of(*log), values) << to_string(log->name());
      EXPECT_EQ(log->offsets().last_stable, log->offsets().log_end) << to_string(log->name());
    }
  }
  std::shared_ptr<Log> state_log() const {
    return backend_.store->find_log({"__transaction_state", 0}).value();
  }
  std::shared_ptr<FlushCounter> restart_with_counter() {
    const auto io =
        std::make_shared<FlushCounter>(std::shared_ptr<SimIo>(&machine_.io(), [](SimIo*) {}));
    restart(io);
    return io;
  }
  void expect_outcome_under_fault(std::string_view value, const std::vector<FaultRule>& rules,
                                  std::map<std::string, int>& outcomes);

  const std::string large_ = std::string(70'000, 'l');    // two exceed a small transaction
  const std::string direct_ = std::string(300'000, 'd');  // bypasses a journal
  std::size_t submitted_ = 0;
  std::vector<AtomicAppendResults> results_;
};

TEST_P(AtomicAppends, AreVisibleAtOnceAndReturnTheEndsAfterTheirMarkers) {
  ASSERT_OK(b_->append_record({.value = "plain"}));

  const AtomicAppendResults results =
      append({{a_, {{.value = "1"}, {.value = "2"}}, 0}, {b_, {{.value = "3"}}, 1}});

  ASSERT_OK(results);
  EXPECT_EQ(results->at(0).first_offset, 0);
  EXPECT_EQ(results->at(0).end_offset, 3);
  EXPECT_EQ(results->at(1).first_offset, 1);
  EXPECT_EQ(results->at(1).end_offset, 3);
  EXPECT_EQ(values_of(*a_), (Texts{"1", "2"}));
  EXPECT_EQ(values_of(*b_), (Texts{"plain", "3"}));
  EXPECT_OK(a_->append_record({.value = "4"}, {.expected_offset = 3}));
}

TEST_P(AtomicAppends, ReturnTheEndAfterTheMarkerIfAnotherAppendComesBetween) {
  int interleaved = 0;
  for (int rounds = 0; rounds < 12; ++rounds) {
    submit(both(large_));
    for (int i = 0; i < rounds; ++i)
      backend_.store->poll();
    const Offset plain = a_->append_record({.value = "plain"}).value().first_offset;
    await_results();

    const AtomicAppendResult result = results_.back().value().front();
    const bool is_between = plain == result.first_offset + 1;
    EXPECT_EQ(result.end_offset, result.first_offset + (is_between ? 3 : 2));
    interleaved += is_between ? 1 : 0;
  }
  EXPECT_GT(interleaved, 0);
}

TEST_P(AtomicAppends, StoreNothingAnywhereOnAConflict) {
  ASSERT_OK(append(both("1")));
  ASSERT_OK(state_log()->flush());
  const Offset state_end = state_log()->offsets().log_end;

  for (const std::string& value : {std::string("small"), large_}) {
    const AtomicAppendResults refused = append(both(value, 2, 1));

    EXPECT_ERROR(ErrorCode::kOffsetConflict, refused);
    EXPECT_EQ(refused.error().path, b_->directory());
    EXPECT_EQ(refused.error().offset, 2);
  }

  ASSERT_OK(state_log()->flush());
  EXPECT_EQ(state_log()->offsets().log_end, state_end);
  EXPECT_OK(append(both("2", 2, 2)));
}

TEST_P(AtomicAppends, WriteNoMarkerForAConflictThatArisesAfterTheyBegan) {
  ASSERT_OK(append(both("1")));

  submit(both(large_, 2, 2));
  b_->append_record({.value = "overtakes"}, {}, nullptr);
  await_results();

  EXPECT_ERROR(ErrorCode::kOffsetConflict, results_[0]);
  EXPECT_EQ(backend_.coordinator->list()->at(0).state, TransactionState::kCompleteAbort);
  restart_after_power_loss();
  EXPECT_OK(append(both("2", 2, 3)));
}

TEST_P(AtomicAppends, CheckTheirConditionsAfterAppendsThatAreStillBeingValidated) {
  ASSERT_OK(append(both("1")));
  RecordBatchBuilder compressed({.codec = Codec::kGzip});
  compressed.add({.timestamp_ms = 1, .value = "earlier"});

  b_->append(std::move(compressed).finish(), {.validate_in_background = true}, nullptr);
  submit(both("x", 2, 2));
  await_results();

  EXPECT_ERROR(ErrorCode::kOffsetConflict, results_[0]);
  EXPECT_EQ(a_->offsets().log_end, 2);
}

TEST_P(AtomicAppends, LetOneOfSeveralWithTheSameConditionsWin) {
  for (int i = 0; i < 5; ++i)
    submit(both("v", 0, 0));
  await_results();

  EXPECT_EQ(count_results({}), 1);
  EXPECT_EQ(count_results(ErrorCode::kOffsetConflict) + count_results(ErrorCode::kBusy), 4);
  EXPECT_EQ(a_->offsets().log_end, 2);
  EXPECT_EQ(b_->offsets().log_end, 2);
}

TEST_P(AtomicAppends, AreBusyOnlyWithAConditionOnALogThatHasAnOpenTransaction) {
  const auto producer = Producer::open(backend_, {.transactional_id = "p"}).value();
  ASSERT_OK(producer->begin());
  ASSERT_OK(producer->send({"b", 0}, {.value = "open"}));
  ASSERT_OK(producer->flush());

  EXPECT_ERROR(ErrorCode::kBusy, append(both("x", 0, 1)));
  EXPECT_OK(append(both("1", 0)));

  ASSERT_OK(producer->abort());
  expect_values({"1"});
}

TEST_P(AtomicAppends, RefuseInvalidInputBeforeAnythingIsStored) {
  const RecordInput record{.value = "v"};
  const std::string huge(2 << 20, 'h');
  SimMachine other;
  const Backend foreign = open_on(other).value();

  EXPECT_ERROR(ErrorCode::kInvalidArgument, append({}));
  for (const AtomicAppend& second :
       std::vector<AtomicAppend>{{nullptr, {record}},
                                 {a_, {record}},
                                 {b_, {}},
                                 {foreign.store->find_log({"b", 0}).value(), {record}}})
    EXPECT_ERROR(ErrorCode::kInvalidArgument, append({{a_, {record}}, second}));
  EXPECT_ERROR(ErrorCode::kInvalidTopic, append({{a_, {record}}, {state_log(), {record}}}));
  EXPECT_ERROR(ErrorCode::kMessageTooLarge, append({{a_, {record}}, {b_, {{.value = huge}}}}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, Backend{backend_.store}.append_atomically(both("v")));
  submit({});
  EXPECT_TRUE(results_.empty()) << "a callback runs only in poll";
  await_results();
  EXPECT_ERROR(ErrorCode::kInvalidArgument, results_[0]);
  ASSERT_OK(b_->close());
  EXPECT_ERROR(ErrorCode::kNotOpen, append(both("v")));

  EXPECT_EQ(a_->offsets().log_end, 0);
}

TEST_P(AtomicAppends, KeepTheirBatchesValidIfTheLogCompressesThem) {
  ASSERT_OK(a_->configure({{"compression.type", "zstd"}}));

  ASSERT_OK(append(both("1")));

  restart_after_power_loss();
  expect_values({"1"});
}

TEST_P(AtomicAppends, AbortIfALogRefusesAndLeaveThatLogUnchanged) {
  ASSERT_OK(b_->resign_leadership());

  EXPECT_ERROR(ErrorCode::kNotLeader, append(both("aborted")));

  expect_values({});
  EXPECT_EQ(a_->offsets().log_end, 2);
  ASSERT_OK(b_->assign_leader_epoch(1));
  EXPECT_OK(append(both("1", 2, 0)));
  expect_values({"1"});
}

TEST_P(AtomicAppends, WriteNothingWhileTheDiskIsFull) {
  ASSERT_OK(append(both("1")));
  ASSERT_OK(state_log()->flush());
  const Offset state_end = state_log()->offsets().log_end;
  Reserve& reserve = StoreCore::of(*backend_.store)->find(a_->name()).open->data_dir().reserve();
  ASSERT_OK(reserve.watch(1 << 20, 0));
  reserve.set_full();

  EXPECT_ERROR(ErrorCode::kDiskFull, append(both("2")));

  ASSERT_OK(state_log()->flush());
  EXPECT_EQ(state_log()->offsets().log_end, state_end);
}

TEST_P(AtomicAppends, WriteNoMarkerToALogThatReplacesADeletedOne) {
  const TopicPartition name = b_->name();
  int commits = 0;
  for (int rounds = 0; rounds < 40; ++rounds) {
    submit(both(large_));
    for (int i = 0; i < rounds; ++i)
      backend_.store->poll();
    ASSERT_OK(backend_.store->delete_log(name));
    b_ = backend_.store->open_log(name).value();
    await_results();
    commits += results_.back().ok() ? 1 : 0;
    EXPECT_EQ(b_->offsets().log_end, 0) << rounds;
  }
  EXPECT_GT(commits, 0);
  EXPECT_LT(commits, 40);
}

TEST_P(AtomicAppends, SpanShardsOnlyWithoutConditions) {
  machine_.options().data_dirs = {"/data", "/second"};
  restart();
  ASSERT_OK(backend_.store->move_log({"b", 0}, "/second"));

  EXPECT_ERROR(ErrorCode::kInvalidArgument, append(both("x", 0)));
  ASSERT_OK(append(both("1")));

  expect_values({"1"});
  EXPECT_OK(append({{a_, {{.value = "2"}}, 2}, {c_, {{.value = "2"}}, 0}}));
  EXPECT_ERROR(ErrorCode::kOffsetConflict, append({{b_, {{.value = "x"}}, 0}}));
}

TEST_P(AtomicAppends, TakeTheDocumentedFlushes) {
  const auto io = restart_with_counter();
  ASSERT_OK(append(both("initializes an id")));
  const std::string medium(40'000, 'm');
  std::vector<AtomicAppend> too_large = both(medium);
  too_large.front().records.resize(3, too_large.front().records.front());

  EXPECT_EQ(io->count([&] { ASSERT_OK(append(both("v", 2, 2))); }), has_journal() ? 1 : 3);
  EXPECT_EQ(io->count([&] { ASSERT_OK(append(too_large)); }), has_journal() ? 2 : 3);
  EXPECT_EQ(io->count([&] { ASSERT_FALSE(append(both("v", 2, 2)).ok()); }), 0);
}

TEST_P(AtomicAppends, ShareTheirFlushes) {
  const auto io = restart_with_counter();
  const auto append_many = [this] {
    for (int i = 0; i < 50; ++i)
      submit(both("v"));
    await_results();
  };
  append_many();  // initializes the ids

  EXPECT_EQ(io->count(append_many), has_journal() ? 1 : 3);
  EXPECT_EQ(count_results({}), 100);
}

TEST_P(AtomicAppends, QueueForABoundedNumberOfIds) {
  for (int i = 0; i < 200; ++i)
    submit(both("v"));
  await_results();

  expect_values(Texts(200, "v"));
  EXPECT_EQ(backend_.coordinator->list()->size(), kAtomicIdsMax);
}

TEST_P(AtomicAppends, AreBusyWhileTheAppendQueueIsFull) {
  machine_.options().queue_memory_bytes = 8192;
  restart();

  for (int i = 0; i < 20; ++i)
    submit(both("v"));
  await_results();

  const std::ptrdiff_t stored = count_results({});
  EXPECT_GT(stored, 0);
  EXPECT_LT(stored, 10);
  EXPECT_EQ(count_results(ErrorCode::kBusy), 20 - stored);
  submit(both("v"));
  await_results();
  EXPECT_OK(results_.back());
}

TEST_P(AtomicAppends, ReserveTheirIds) {
  ASSERT_OK(append(both("1")));
  const std::string id = backend_.coordinator->list()->at(0).transactional_id;

  EXPECT_ERROR(ErrorCode::kInvalidArgument, Producer::open(backend_, {.transactional_id = id}));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, backend_.coordinator->init_producer({id}));

  EXPECT_OK(append(both("2")));
}

TEST_P(AtomicAppends, ContinueAfterTheirIdsWereIdleOrHaveExpired) {
  const auto expire = [this] {
    machine_.io().clock().sleep_ns(8 * 86'400'000'000'000);
    return backend_.coordinator->expire_idle().value();
  };
  ASSERT_OK(append(both("1")));

  EXPECT_EQ(expire(), 0U);
  ASSERT_OK(append(both("2")));
  restart();
  EXPECT_EQ(expire(), 1U);
  ASSERT_OK(append(both("3")));

  expect_values({"1", "2", "3"});
}

TEST_P(AtomicAppends, ContinueAfterTheLastEpochOfAnId) {
  constexpr ProducerId kOldId = ProducerId{1} << 41;
  TxnLogValue stored;
  stored.producer_id = kOldId;
  stored.producer_epoch = kProducerEpochMax - 2;
  const std::string key = encode_txn_log_key(std::string(kAtomicIdPrefix) + '0');
  ASSERT_OK(state_log()->append_record({.key = key, .value = encode_txn_log_value(stored)}));
  restart();

  for (Offset end = 0; end < 8; end += 2)
    ASSERT_OK(append(both("v", end, end)));

  expect_values(Texts(4, "v"));
  EXPECT_NE(backend_.coordinator->list()->at(0).identity.id, kOldId);
}

TEST_P(AtomicAppends, CompleteBeforeTheCloseReturnsAndFailAfterIt) {
  for (int i = 0; i < 100; ++i)
    submit(both("v"));

  ASSERT_OK(backend_.close());

  EXPECT_EQ(count_results({}), 100);
  EXPECT_ERROR(ErrorCode::kNotOpen, append(both("x")));
  submit(both("x"));
  await_results();
  EXPECT_ERROR(ErrorCode::kNotOpen, results_.back());
  restart();
  expect_values(Texts(100, "v"));
}

TEST_P(AtomicAppends, ReportOnceIfTheStoreClosesAtAnyStep) {
  std::ptrdiff_t stored = 0;
  for (int rounds = 0; rounds < 25; ++rounds) {
    submit(both("v"));
    for (int i = 0; i < rounds; ++i)
      backend_.store->poll();

    ASSERT_OK(backend_.store->close());

    ASSERT_EQ(results_.size(), submitted_) << rounds;
    drop_backend();
    start();
    const std::ptrdiff_t added = std::ssize(values_of(*a_)) - stored;
    const AtomicAppendResults& result = results_.back();
    if (result.ok() || result.error().code != ErrorCode::kOutcomeUnknown) {
      EXPECT_EQ(added, result.ok() ? 1 : 0) << rounds;
    }
    expect_values(Texts(static_cast<std::size_t>(stored += added), "v"));
  }
  EXPECT_GT(stored, 0);
  EXPECT_LT(stored, 25);
}

TEST_P(AtomicAppends, AllowOnlyTheFormWithACallbackInACallback) {
  a_->append_record({.value = "0"}, {}, [this](const Result<AppendResult>&) {
    EXPECT_ERROR(ErrorCode::kInvalidArgument, append(both("x")));
    submit(both("1", 1, 0));
  });

  poll_until([this] { return !results_.empty(); });

  EXPECT_OK(results_[0]);
}

TEST_P(AtomicAppends, AreWholeOrAbsentAndDecidedAfterEveryCrash) {
  const Texts values{"first", large_, "last"};
  std::vector<std::pair<std::shared_ptr<SimDisk>, std::size_t>> moments;
  std::size_t acknowledged = 0;
  const auto take = [&] { moments.emplace_back(machine_.disk().clone(), acknowledged); };
  machine_.on_operation([&](const SimOperation&) { take(); });
  for (const std::string& value : values) {
    ASSERT_OK(append(both(value)));
    ++acknowledged;
  }
  machine_.on_operation(nullptr);
  take();

  std::uint64_t seed = 0;
  for (const auto& [disk, at_least] : moments) {
    for (const std::optional<PowerCut> loss :
         {std::optional<PowerCut>(), {PowerCut::kNoneKept}, {PowerCut::kSubset}}) {
      SCOPED_TRACE(++seed);
      SimMachine crashed(disk->clone());
      if (loss) crashed.lose_power(*loss, seed);
      const Result<Backend> backend = open_on(crashed);
      ASSERT_OK(backend);
      const auto first = backend->store->find_log({"a", 0}).value();
      const auto second = backend->store->find_log({"b", 0}).value();
      const Texts found = values_of(*first);
      ASSERT_GE(found.size(), at_least);
      ASSERT_LE(found.size(), std::min(at_least + 1, values.size()));
      ASSERT_TRUE(std::ranges::equal(found, std::span(values).first(found.size())));
      ASSERT_TRUE(found == values_of(*second));
      ASSERT_OK(
          backend->append_atomically({{first, {{.value = "v"}}, first->offsets().log_end},
                                      {second, {{.value = "v"}}, second->offsets().log_end}}));
    }
  }
  EXPECT_GT(seed, 30U);
}

TEST_P(AtomicAppends, AreAbortedByAnyCoordinatorEvenIfACrashHasLostTheirPartitionList) {
  machine_.options().data_dirs = {"/data", "/second"};
  restart();
  ASSERT_OK(backend_.store->move_log({"b", 0}, "/second"));
  ASSERT_OK(append(both("1")));
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kFsync, .file = state_log()->directory() + "/*", .times = -1}));
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "/data/oncelog.journal"}));
  EXPECT_ERROR(ErrorCode::kIo, append({{b_, {{.value = "x"}}}}));
  ASSERT_EQ(b_->offsets().durable_end, 3);
  machine_.disk().power_cut(PowerCut::kNoneKept, 1);
  drop_backend();
  machine_.faults().clear();

  ASSERT_OK(machine_.start({"/data", "/second"}));
  ASSERT_OK(machine_.store().open_log({"a", 0}, IfMissing::kFail));
  const auto log = machine_.store().open_log({"b", 0}, IfMissing::kFail).value();
  ASSERT_OK(TransactionCoordinator::open(machine_.shared_store()));

  EXPECT_EQ(log->offsets().last_stable, 4);
  EXPECT_EQ(values_of(*log), Texts{"1"});
}

/// Makes one call under the faults, and compares its result with the logs after a power loss.
void AtomicAppends::expect_outcome_under_fault(std::string_view value,
                                               const std::vector<FaultRule>& rules,
                                               std::map<std::string, int>& outcomes) {
  ASSERT_OK(append(both("v")));
  for (Log* const log : {a_.get(), b_.get()})
    ASSERT_OK(log->delete_records(-1));
  for (const FaultRule& rule : rules)
    ASSERT_OK(machine_.faults().add(rule));

  const AtomicAppendResults results = append(both(value));

  if (results.ok()) {
    EXPECT_GE(b_->offsets().last_stable, results->back().end_offset);
  }
  restart_after_power_loss();
  const Texts added = values_of(*a_);
  expect_values(added);
  const bool is_unknown = !results.ok() && results.error().code == ErrorCode::kOutcomeUnknown;
  if (!is_unknown) {
    EXPECT_EQ(added.size(), results.ok() ? 1U : 0U);
  }
  ++outcomes[is_unknown ? "unknown" : results.ok() ? "committed" : "refused"];
}

TEST_P(AtomicAppends, ReportTheTrueOutcomeOrAnUnknownOneIfAWriteOrSyncFails) {
  std::map<std::string, int> outcomes;
  for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kFsync}) {
    for (const int sys_errno : {EIO, ENOSPC}) {
      for (int nth = 1; nth <= 8 && !HasFailure(); ++nth) {
        SCOPED_TRACE(std::to_string(nth) + " with errno " + std::to_string(sys_errno));
        expect_outcome_under_fault(
            "small",
            {{.on = point, .file = "oncelog.journal"},
             {.on = point, .file = "*.log", .nth = nth, .sys_errno = sys_errno}},
            outcomes);
        expect_outcome_under_fault(direct_, {{.on = point, .nth = nth, .sys_errno = sys_errno}},
                                   outcomes);
      }
    }
  }
  EXPECT_EQ(outcomes.size(), 3U) << ::testing::PrintToString(outcomes);
}

TEST_P(AtomicAppends, ContinueInOtherLogsWhileAnIdWaitsForAFailedOne) {
  ASSERT_OK(append(both("1")));
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "*/b-0/*.log", .times = -1}));
  EXPECT_ERROR(ErrorCode::kIo, append(both(direct_)));
  EXPECT_EQ(a_->offsets().last_stable, a_->offsets().log_end);

  for (std::size_t i = 0; i < 2 * kAtomicIdsMax; ++i)
    ASSERT_FALSE(append({{b_, {{.value = "x"}}}}).ok());

  EXPECT_OK(append({{c_, {{.value = "2"}}, 0}}));
}

TEST_P(AtomicAppends, KeepAnInvariantAmongThreads) {
  const test::TempDirectory directory;
  StoreOptions options = application_preset(directory.string());
  options.commit = GetParam();
  options.shards_per_directory = 2;
  const Backend backend = Backend::open(options, {{"t", 2}}).value();
  const auto first = backend.store->find_log({"t", 0}).value();
  const auto second = backend.store->find_log({"t", 1}).value();

  std::vector<std::jthread> threads;
  for (const std::string_view value : {"0", "1", "2", "3"}) {
    threads.emplace_back([&, value] {
      const std::vector<AtomicAppend> appends{{first, {{.value = value}}},
                                              {second, {{.value = value}}}};
      for (int i = 0; i < 5; ++i) {
        backend.append_atomically(appends, nullptr);
        EXPECT_OK(backend.append_atomically(appends));
      }
    });
  }
  threads.clear();
  ASSERT_OK(backend.coordinator->close());

  EXPECT_EQ(values_of(*first).size(), 40U);
  EXPECT_TRUE(std::ranges::is_permutation(values_of(*first), values_of(*second)));
}

TEST_P(AtomicAppends, RunEveryCallbackIfTheBackendIsDestroyedWithoutAClose) {
  for (const std::size_t shards : {1U, 2U}) {
    const test::TempDirectory directory;
    StoreOptions options = application_preset(directory.string());
    options.commit = GetParam();
    options.shards_per_directory = shards;
    std::atomic<int> callbacks = 0;
    {
      const Backend backend = Backend::open(options, {{"t", 2}}).value();
      const std::vector<AtomicAppend> appends{
          {backend.store->find_log({"t", 0}).value(), {{.value = "v"}}},
          {backend.store->find_log({"t", 1}).value(), {{.value = "v"}}}};
      ASSERT_OK(backend.append_atomically(appends));
      for (int i = 0; i < 200; ++i)
        backend.append_atomically(appends, [&](const AtomicAppendResults&) { ++callbacks; });
    }

    EXPECT_EQ(callbacks, 200) << shards;
  }
}

INSTANTIATE_TEST_SUITE_P(Commit, AtomicAppends,
                         ::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                         strategy_name);

}  // namespace
}  // namespace oncelog::testing
