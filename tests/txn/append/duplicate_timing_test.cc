// The comparison of a duplicate with an original that is not written yet, and concurrently with
// other appends and operations. duplicate_records_test.cc has the rules of the comparison itself.
#include <atomic>
#include <cerrno>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/txn/log_support.h"
#include "txn/log/log_core.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

/// A batch of producer 7 with one record.
Buffer sequenced(Sequence sequence, const std::string& value = "v") {
  return make_batch({.producer_id = 7, .epoch = 0, .sequence = sequence, .value = value});
}

/// Keeps chosen tasks from the executor, as if their threads were slow.
class SlowTaskIo final : public ForwardingIo, public Executor {
 public:
  using ForwardingIo::ForwardingIo;

  /// Holds the tasks that are started during `action`.
  void hold_tasks_of(const std::function<void()>& action) {
    is_holding_ = true;
    action();
    is_holding_ = false;
  }
  void release() {
    releases_when_idle_ = false;
    for (std::function<void()>& task : std::exchange(held_, {}))
      run(std::move(task));
  }
  /// For a blocking call, which then gets as far as it can without the held tasks.
  void release_when_idle() { releases_when_idle_ = true; }

  void run(std::function<void()> task) override {
    idle_rounds_ = 0;
    is_holding_ ? held_.push_back(std::move(task)) : base().executor().run(std::move(task));
  }
  bool run_one() override {
    if (releases_when_idle_ && ++idle_rounds_ > 100) release();
    return base().executor().run_one() || releases_when_idle_;
  }
  Executor& executor() override { return *this; }

 private:
  std::vector<std::function<void()>> held_;
  bool is_holding_ = false;
  bool releases_when_idle_ = false;
  int idle_rounds_ = 0;
};

/// An append that records each of its completions.
struct WatchedAppend final : AppendOp {
  void complete(Result<AppendResult> outcome) override { outcomes.push_back(std::move(outcome)); }
  /// Fails the test unless the append has completed exactly once.
  Result<AppendResult> outcome() const {
    if (outcomes.size() == 1) return outcomes.front();
    ADD_FAILURE() << "the append has completed " << outcomes.size() << " times";
    return make_error(ErrorCode::kInvalidArgument, "no single outcome");
  }

  std::vector<Result<AppendResult>> outcomes;
};

using CommitMode = std::tuple<CommitStrategy, Durability>;

class DuplicateTiming : public ::testing::TestWithParam<CommitMode> {
 protected:
  static constexpr Offset kOriginal = 1;
  static bool has_journal() { return std::get<0>(GetParam()) == CommitStrategy::kSharedJournal; }
  static bool is_durable() { return std::get<1>(GetParam()) == Durability::kDurable; }

  void SetUp() override { start_on_new_disk(); }
  void TearDown() override { stop(); }

  /// The log has one batch without a producer.
  void start_on_new_disk() {
    stop();
    machine_ = std::make_unique<SimMachine>();
    start();
    must_append(*log_, make_batch({}));
    settle();
  }
  /// As `SimMachine::start`, with the executor of `io_`.
  void start() {
    io_ = std::make_shared<SlowTaskIo>(std::make_shared<FaultIo>(
        std::shared_ptr<Io>(std::shared_ptr<void>(), &machine_->io()), faults_));
    StoreOptions options = machine_->options();
    options.data_dirs = {"/a", "/b"};
    options.io = io_;
    options.commit = std::get<0>(GetParam());
    options.journal_bytes_max = 256 << 10;
    options.reserve_bytes = 0;
    store_ = Store::open(options).value();
    log_ = store_->open_log(name_, {.durability = std::get<1>(GetParam())}).value();
    settle();
  }
  /// Ends the process. A durable log also loses the page cache.
  void stop() {
    if (!store_) return;
    is_durable() ? machine_->disk().power_cut(PowerCut::kNoneKept, 1) : machine_->disk().kill(1);
    io_->release();
    log_.reset();
    store_.reset();
    io_.reset();
    machine_->kill();
  }
  /// Runs the work that is ready. The clock stands still, so no timer can make up for a missing
  /// request.
  void settle() {
    for (int quiet = 0; quiet < 50;)
      quiet = store_->poll() > 0 ? 0 : quiet + 1;
  }

  /// Starts an append when the store is next driven.
  const WatchedAppend& send(Buffer bytes, bool defers_sync = false, AppendOptions options = {}) {
    WatchedAppend& append = appends_.emplace_back();
    append.defer_sync = defers_sync;
    append.options = options;
    const std::shared_ptr<LogCore> core = StoreCore::of(*store_)->find(name_).open;
    EXPECT_OK(core->validate(std::move(bytes), append));
    core->route().post([core, &append] { core->append(append); });
    return append;
  }
  /// Sends batch 0 again, once with its records and once with others.
  void send_duplicates(bool defers_sync = false) {
    retry_ = &send(sequenced(0), defers_sync);
    reuse_ = &send(sequenced(0, "w"), defers_sync);
  }
  /// Stores batch 0, and leaves the comparisons of its duplicates running until `io_->release`.
  void start_slow_comparisons() {
    must_append(*log_, sequenced(0));
    ASSERT_OK(log_->flush());
    settle();
    io_->hold_tasks_of([this] {
      send_duplicates();
      settle();
    });
    ASSERT_TRUE(retry_->outcomes.empty() && reuse_->outcomes.empty());
  }
  void expect_compared() {
    const Result<AppendResult> retried = retry_->outcome();
    ASSERT_OK(retried);
    EXPECT_TRUE(retried->duplicate);
    EXPECT_EQ(retried->first_offset, kOriginal);
    EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse_->outcome());
  }
  /// An operation may fail the comparisons, but must not make them decide wrongly.
  void expect_no_wrong_outcome() {
    const Result<AppendResult> retried = retry_->outcome();
    EXPECT_FALSE(fails_with(ErrorCode::kOutOfOrderSequence, retried));
    EXPECT_FALSE(reuse_->outcome().ok());
  }
  /// The blocking calls that pause or end a log, and whether each completes the comparisons.
  std::map<std::string, std::pair<std::function<Status()>, bool>> operations() {
    const auto move = [this] {
      return store_->move_log(name_, log_->directory().starts_with("/a") ? "/b" : "/a");
    };
    return {{"truncate", {[this] { return log_->truncate(kOriginal); }, true}},
            {"truncate_fully", {[this] { return log_->truncate_fully(0); }, true}},
            {"move_log", {move, true}},
            {"Log::close", {[this] { return log_->close(); }, true}},
            {"Store::close", {[this] { return store_->close(); }, true}},
            {"delete_log", {[this] { return store_->delete_log(name_); }, false}}};
  }

  const TopicPartition name_{"t", 0};
  std::list<WatchedAppend> appends_;
  const WatchedAppend* retry_ = nullptr;
  const WatchedAppend* reuse_ = nullptr;
  std::unique_ptr<SimMachine> machine_;
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SlowTaskIo> io_;
  std::shared_ptr<Store> store_;
  std::shared_ptr<Log> log_;
};

TEST_P(DuplicateTiming, WaitsForAQueuedOriginal) {
  for (const bool original_defers : {false, true}) {
    for (const bool duplicates_defer : {false, true}) {
      SCOPED_TRACE(::testing::Message() << original_defers << ' ' << duplicates_defer);
      start_on_new_disk();
      const WatchedAppend& original = send(sequenced(0), original_defers);
      send_duplicates(duplicates_defer);

      settle();

      EXPECT_OK(original.outcome());
      expect_compared();
      EXPECT_EQ(log_->offsets().log_end, kOriginal + 1);
    }
  }
}

TEST_P(DuplicateTiming, RequestsTheWriteOfADeferredOriginal) {
  for (const bool duplicates_defer : {false, true}) {
    SCOPED_TRACE(duplicates_defer);
    start_on_new_disk();
    const WatchedAppend& original = send(sequenced(0), true);
    settle();
    ASSERT_OK(original.outcome());
    // With a journal, the original is in a frame that nobody has asked for.
    ASSERT_EQ(log_->offsets().log_end, has_journal() && is_durable() ? kOriginal : kOriginal + 1);

    send_duplicates(duplicates_defer);
    settle();

    expect_compared();
  }
}

TEST_P(DuplicateTiming, GivesTheOriginalTheDurabilityOfTheRetry) {
  send(sequenced(0), true);
  settle();
  ASSERT_LE(log_->offsets().durable_end, kOriginal);

  const WatchedAppend& retry = send(sequenced(0), false, {.durability = Durability::kDurable});
  settle();

  ASSERT_OK(retry.outcome());
  EXPECT_TRUE(retry.outcome()->durable);
  machine_->disk().power_cut(PowerCut::kNoneKept, 1);
  stop();
  start();
  EXPECT_EQ(log_->offsets().log_end, kOriginal + 1);
}

TEST_P(DuplicateTiming, ASlowComparisonDelaysNoOtherAppend) {
  start_slow_comparisons();

  const WatchedAppend& plain = send(make_batch({}));
  // These also push the original out of the producer's last five batches.
  for (Sequence sequence = 1; sequence <= 6; ++sequence)
    send(sequenced(sequence));
  settle();

  EXPECT_OK(plain.outcome());
  EXPECT_EQ(log_->offsets().acknowledged_end, kOriginal + 8);
  EXPECT_TRUE(retry_->outcomes.empty());
  io_->release();
  settle();
  expect_compared();
}

TEST_P(DuplicateTiming, ALaterBatchThatContinuesTheOldSequenceIsStored) {
  must_append(*log_, sequenced(0));
  const WatchedAppend& reuse = send(sequenced(0, "w"));
  const WatchedAppend& before_refusal = send(sequenced(1, "w"));
  settle();

  EXPECT_ERROR(ErrorCode::kOutOfOrderSequence, reuse.outcome());
  EXPECT_OK(before_refusal.outcome());
  EXPECT_EQ(must_append(*log_, sequenced(2, "w")), kOriginal + 2);
}

TEST_P(DuplicateTiming, AnOperationEndsTheComparisonsThatWaitForTheOriginal) {
  for (const auto& [name, operation] : operations()) {
    SCOPED_TRACE(name);
    start_on_new_disk();
    send(sequenced(0), true);
    send_duplicates();

    ASSERT_OK(operation.first());

    operation.second ? expect_compared() : expect_no_wrong_outcome();
  }
}

TEST_P(DuplicateTiming, AnOperationEndsTheComparisonsThatRun) {
  for (const auto& [name, operation] : operations()) {
    SCOPED_TRACE(name);
    start_on_new_disk();
    start_slow_comparisons();
    io_->release_when_idle();

    ASSERT_OK(operation.first());

    if (operation.second) {
      expect_compared();
    } else {
      EXPECT_ERROR(ErrorCode::kNotOpen, retry_->outcome());
      EXPECT_ERROR(ErrorCode::kNotOpen, reuse_->outcome());
    }
  }
}

TEST_P(DuplicateTiming, ATruncationKeepsTheOriginalUntilItIsCompared) {
  start_slow_comparisons();
  log_->truncate(kOriginal, nullptr);
  const WatchedAppend& later = send(sequenced(0, "w"));
  settle();
  EXPECT_EQ(log_->offsets().log_end, kOriginal + 1);

  io_->release();
  settle();

  expect_compared();
  ASSERT_OK(later.outcome());
  EXPECT_FALSE(later.outcome()->duplicate);
  EXPECT_EQ(later.outcome()->first_offset, kOriginal);
}

TEST_P(DuplicateTiming, AFailedWriteMakesARunningComparisonBusy) {
  start_slow_comparisons();
  ASSERT_OK(faults_->add({.on = FaultPoint::kWrite, .times = -1, .sys_errno = ENOMEM}));
  // Too large for the journal, whose failure would not fail the log's writer.
  const WatchedAppend& later = send(sequenced(1, std::string(500'000, 'v')));
  settle();
  ASSERT_FALSE(later.outcome().ok());
  faults_->clear();

  io_->release();
  settle();

  EXPECT_ERROR(ErrorCode::kBusy, retry_->outcome());
  EXPECT_ERROR(ErrorCode::kBusy, reuse_->outcome());
  send_duplicates();
  settle();
  expect_compared();
}

TEST_P(DuplicateTiming, NoFailedOperationAcknowledgesADiscardedOriginal) {
  int failed_retries = 0;
  for (const int sys_errno : {ENOSPC, ENOMEM, EIO}) {
    for (int nth = 1; nth <= 12; ++nth) {
      SCOPED_TRACE("errno " + std::to_string(sys_errno) + " at operation " + std::to_string(nth));
      start_on_new_disk();
      ASSERT_OK(
          faults_->add({.on = FaultPoint::kAny, .nth = nth, .times = -1, .sys_errno = sys_errno}));
      send(sequenced(0));
      send_duplicates();
      store_->poll();
      send(make_batch({}));  // its write can fail while the comparisons run
      settle();
      faults_->clear();
      machine_->io().clock().advance_ms(1000);  // after a shortage, a timer repeats a tail write
      settle();

      expect_no_wrong_outcome();
      const bool is_acknowledged = retry_->outcome().ok();
      failed_retries += is_acknowledged ? 0 : 1;
      stop();
      start();
      const Result<AppendResult> again = log_->append(sequenced(0));
      ASSERT_OK(again);
      EXPECT_TRUE(again->duplicate || !is_acknowledged);
    }
  }
  EXPECT_GT(failed_retries, 0);
}

/// Sends thousands of duplicates of batch 0 through the public call. Every other one is a retry.
class ManyDuplicates {
 public:
  explicit ManyDuplicates(Log& log) {
    log.append(sequenced(0), {}, nullptr);
    for (int i = 0; i < kCount; ++i) {
      log.append(sequenced(0, i % 2 == 0 ? "v" : "w"), {}, [this, i](const auto& outcome) {
        EXPECT_TRUE(i % 2 == 0 ? is_ok(outcome)
                               : fails_with(ErrorCode::kOutOfOrderSequence, outcome));
        ++completed_;
      });
    }
  }
  bool have_completed() const { return completed_ == kCount; }

 private:
  static constexpr int kCount = 5000;
  std::atomic<int> completed_{0};
};

TEST_P(DuplicateTiming, ThousandsOfWaitingComparisonsComplete) {
  const ManyDuplicates duplicates(*log_);

  settle();

  EXPECT_TRUE(duplicates.have_completed());
  EXPECT_EQ(log_->offsets().log_end, kOriginal + 1);
}

TEST_P(DuplicateTiming, ThousandsCompleteWithRealThreadsAlsoDuringAClose) {
  const test::TempDirectory directory;
  const auto store =
      Store::open({.data_dirs = {directory.string()}, .commit = std::get<0>(GetParam())}).value();
  const auto log = store->open_log(name_, {.durability = std::get<1>(GetParam())}).value();

  const ManyDuplicates first(*log);
  EXPECT_TRUE(test::eventually([&] { return first.have_completed(); }));
  const ManyDuplicates second(*log);
  EXPECT_OK(log->close());

  EXPECT_TRUE(second.have_completed());
}

INSTANTIATE_TEST_SUITE_P(
    , DuplicateTiming,
    ::testing::Combine(::testing::Values(CommitStrategy::kPerLog, CommitStrategy::kSharedJournal),
                       ::testing::Values(Durability::kDurable, Durability::kWritten)),
    [](const ::testing::TestParamInfo<CommitMode>& row) {
      return std::string(std::get<0>(row.param) == CommitStrategy::kPerLog ? "PerLog" : "Journal") +
             (std::get<1>(row.param) == Durability::kDurable ? "Durable" : "Written");
    });

}  // namespace
}  // namespace oncelog::testing
