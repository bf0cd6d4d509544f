// The calls that a leader and a follower make, on the simulated machine.
#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using Bytes = std::vector<std::byte>;

/// Copies the batches that `isolation` exposes, as a follower would.
struct Follower {
  void fetch(const Log& leader) {
    const Result<FetchPage> page = leader.fetch({.offset = end, .isolation = isolation}, buffer);
    if (!page.ok()) return;
    for (const RecordBatchView& batch : page->batches())
      copy.insert(copy.end(), batch.bytes().begin(), batch.bytes().end());
    end = page->next_offset;
  }

  Isolation isolation = Isolation::kLogEnd;
  Offset end = 0;
  Bytes copy = {};
  FetchBuffer buffer = {};
};

/// Fills the disk while durable appends are in flight, and then appends other records in the same
/// epoch. Returns whether a follower ends up with different batches than the leader.
bool diverges(Isolation isolation, Durability durability, std::uint64_t seed) {
  constexpr int kAppends = 4;
  SimStore store(nullptr, seed);
  const std::shared_ptr<Log> log =
      store.open_log({.durability = durability, .visibility = Visibility::kEmbedder});
  EXPECT_TRUE(log->assign_leader_epoch(3).ok());
  const FaultRule full{.on = FaultPoint::kWrite, .file = "*.log", .nth = 2, .sys_errno = ENOSPC};
  EXPECT_TRUE(store.faults().add(full).ok());
  Follower follower{isolation};
  int pending = kAppends;
  for (int i = 0; i < kAppends; ++i) {
    log->append(make_batch({.value = std::string(600'000, 'a')}),
                {.durability = Durability::kDurable}, [&](const auto&) { --pending; });
  }
  while (pending > 0) {
    store.store().poll(1'000'000);
    follower.fetch(*log);
  }
  for (int i = 0; i < kAppends; ++i)
    must_append(*log, make_batch({.value = "b"}));
  EXPECT_EQ(log->leader_epoch(), 3);

  Follower fresh{isolation};
  for (int i = 0; i < 2 * kAppends; ++i) {
    follower.fetch(*log);
    fresh.fetch(*log);
  }
  EXPECT_EQ(fresh.end, log->offsets().log_end);
  return follower.copy != fresh.copy;
}

TEST(AcknowledgedIsolation, HidesATailThatAFullDiskDiscardsInTheSameEpoch) {
  for (const Durability durability : {Durability::kDurable, Durability::kWritten}) {
    bool log_end_diverged = false;
    for (std::uint64_t seed = 1; seed <= 8; ++seed) {
      log_end_diverged = log_end_diverged || diverges(Isolation::kLogEnd, durability, seed);
      EXPECT_FALSE(diverges(Isolation::kAcknowledged, durability, seed)) << seed;
    }
    EXPECT_TRUE(log_end_diverged) << "no seed reproduces the fault";
  }
}

/// Receives the outcome of a callback.
template <class Outcome>
struct Slot {
  std::function<void(Outcome)> callback() {
    return [this](Outcome outcome) {
      EXPECT_FALSE(value.has_value()) << "completed twice";
      value.emplace(std::move(outcome));
    };
  }
  std::optional<Outcome> value;
};
using WaitSlot = Slot<Result<WaitOutcome>>;

class Replication : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  void SetUp() override {
    machine_.options().commit = GetParam();
    open();
  }
  void open() {
    log_ = nullptr;
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, options_).value();
  }
  template <class Outcome>
  Outcome await(Slot<Outcome>& slot) {
    for (int i = 0; i < 1000 && !slot.value; ++i) {
      machine_.store().poll(1'000'000);
      machine_.io().executor().run_one();
    }
    return slot.value.value_or(make_error(ErrorCode::kUnsupported, "no callback"));
  }
  /// Makes an asynchronous call and waits for its callback.
  template <class Outcome = Status, class Start>
  Outcome call(const Start& start) {
    Slot<Outcome> slot;
    start(slot.callback());
    return await(slot);
  }
  Result<AppendResult> replicate(Offset base, int count, LeaderEpoch epoch) {
    return call<Result<AppendResult>>([&](auto done) {
      log_->append(numbered(make_batch({.count = count}), base, epoch), as_replica(), done);
    });
  }
  Result<WaitOutcome> replicated(Offset offset, LeaderEpoch epoch, std::int64_t timeout_ms = -1) {
    return call<Result<WaitOutcome>>(
        [&](auto done) { log_->when_replicated(offset, epoch, timeout_ms, done); });
  }

  SimMachine machine_;
  LogOptions options_{.visibility = Visibility::kEmbedder};
  std::shared_ptr<Log> log_;
};
INSTANTIATE_TEST_SUITE_P(Commits, Replication,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

TEST_P(Replication, TheAcknowledgedEndOfADurableLogSurvivesAPowerLoss) {
  std::vector<std::pair<Offset, std::shared_ptr<SimDisk>>> states;
  machine_.io().on_operation([&](const SimOperation&) {
    states.emplace_back(log_->offsets().acknowledged_end, machine_.disk().clone());
  });
  for (int i = 0; i < 3; ++i)
    must_append(*log_, make_batch({}));
  machine_.io().on_operation(nullptr);

  ASSERT_EQ(states.back().first, 2);
  for (const auto& [end, disk] : states) {
    disk->power_cut(PowerCut::kNoneKept, 1);
    SimMachine rebooted(disk);
    ASSERT_OK(rebooted.start({"/a"}));
    EXPECT_GE(rebooted.store().open_log({"t", 0}).value()->offsets().log_end, end);
  }
}

TEST_P(Replication, AnAppendIsBelowTheAcknowledgedEndWhenItCompletes) {
  for (const Durability durability : {Durability::kDurable, Durability::kWritten}) {
    options_.durability = durability;
    ASSERT_OK(call([&](auto done) { log_->set_options(options_, done); }));
    const Offset next = log_->offsets().log_end;
    WaitSlot poll;
    log_->when(next, Isolation::kAcknowledged, -1, poll.callback());

    must_append(*log_, make_batch({}));

    EXPECT_EQ(log_->offsets().acknowledged_end, next + 1);
    EXPECT_EQ(log_->offsets().high_watermark, 0);
    EXPECT_EQ(log_->offset_for_timestamp(kLatestTimestamp, Isolation::kAcknowledged)->offset,
              next + 1);
    EXPECT_EQ(await(poll).value(), WaitOutcome::kReady);
  }
  ASSERT_OK(call([&](auto done) { log_->flush(done); }));
  EXPECT_EQ(log_->offsets().durable_end, 2);
}

TEST_P(Replication, AResignedLogAcceptsOnlyReplicaAppendsUntilANewEpoch) {
  ASSERT_OK(log_->assign_leader_epoch(3));
  Slot<Result<AppendResult>> earlier;
  log_->append(make_batch({}), {}, earlier.callback());

  ASSERT_OK(log_->resign_leadership());

  EXPECT_EQ(log_->offsets().acknowledged_end, 1);
  ASSERT_OK(await(earlier));
  EXPECT_EQ(refusal(*log_, make_batch({})), ErrorCode::kNotLeader);
  EXPECT_EQ(refusal(*log_, make_batch({}), {.leader_epoch = 3}), ErrorCode::kNotLeader);
  EXPECT_EQ(refusal(*log_, make_marker(7, 0, ControlType::kAbort), as_coordinator()),
            ErrorCode::kNotLeader);
  EXPECT_EQ(kafka_error_of(ErrorCode::kNotLeader), 6);
  EXPECT_EQ(log_->assign_leader_epoch(3).error().code, ErrorCode::kFencedLeaderEpoch);
  ASSERT_OK(replicate(1, 2, 4));
  ASSERT_OK(log_->truncate(1));
  EXPECT_EQ(refusal(*log_, make_batch({})), ErrorCode::kNotLeader);
  ASSERT_OK(call([&](auto done) { log_->assign_leader_epoch(5, done); }));
  EXPECT_EQ(log_->leader_epoch_start(), 1);
  EXPECT_EQ(must_append(*log_, make_batch({})), 1);
}

TEST_P(Replication, RoleChangesKeepTheirOrderDuringATruncation) {
  must_append(*log_, make_batch({}));

  log_->truncate(0, nullptr);
  log_->assign_leader_epoch(1, nullptr);
  ASSERT_OK(call([&](auto done) { log_->resign_leadership(done); }));
  EXPECT_EQ(refusal(*log_, make_batch({})), ErrorCode::kNotLeader);

  log_->truncate_fully(7, nullptr);
  log_->resign_leadership(nullptr);
  log_->assign_leader_epoch(2, nullptr);
  EXPECT_EQ(must_append(*log_, make_batch({}), {.leader_epoch = 2}), 7);
}

TEST_P(Replication, AReplicationWaitEndsWithTheHighWatermarkATimeoutOrACancellation) {
  EXPECT_EQ(replicated(0, 1).error().code, ErrorCode::kNotLeader);
  ASSERT_OK(log_->assign_leader_epoch(1));
  must_append(*log_, make_batch({.count = 2}));
  EXPECT_EQ(replicated(1, 2).error().code, ErrorCode::kNotLeader);
  EXPECT_EQ(replicated(1, 1, 5).value(), WaitOutcome::kTimedOut);
  WaitSlot cancelled;
  WaitSlot ready;
  log_->cancel_wait(log_->when_replicated(1, 1, -1, cancelled.callback()));
  log_->when_replicated(1, 1, -1, ready.callback());

  ASSERT_OK(log_->assign_leader_epoch(2));
  ASSERT_OK(log_->set_high_watermark(1));
  EXPECT_EQ(await(cancelled).value(), WaitOutcome::kCancelled);
  EXPECT_FALSE(ready.value.has_value());
  ASSERT_OK(log_->set_high_watermark(2));
  EXPECT_EQ(await(ready).value(), WaitOutcome::kReady);
  EXPECT_EQ(replicated(1, 1).value(), WaitOutcome::kReady);
}

TEST_P(Replication, AReplicationWaitIsNotSatisfiedByALaterLeadersRecords) {
  ASSERT_OK(log_->assign_leader_epoch(1));
  must_append(*log_, make_batch({}));
  WaitSlot producer;
  WaitSlot consumer;
  log_->when_replicated(0, 1, -1, producer.callback());
  log_->when(0, Isolation::kReadUncommitted, -1, consumer.callback());

  ASSERT_OK(log_->resign_leadership());
  ASSERT_OK(log_->truncate(0));
  ASSERT_OK(replicate(0, 1, 2));
  ASSERT_OK(log_->set_high_watermark(1));

  EXPECT_EQ(await(producer).error().code, ErrorCode::kNotLeader);
  EXPECT_EQ(await(consumer).value(), WaitOutcome::kReady);
  EXPECT_EQ(replicated(0, 1).error().code, ErrorCode::kNotLeader);
  ASSERT_OK(log_->assign_leader_epoch(3));
  EXPECT_EQ(replicated(0, 1).error().code, ErrorCode::kNotLeader);
}

TEST(LeaderEpochStart, IsFinalWhenTheAssignmentCompletes) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SimStore store(nullptr, seed);
    const std::shared_ptr<Log> log = store.open_log();
    must_append(*log, numbered(make_batch({}), 0), as_replica());
    ASSERT_OK(store.faults().add({.on = FaultPoint::kWrite, .file = "*.log", .sys_errno = ENOSPC}));
    log->append(numbered(make_batch({}), 1), as_replica(), nullptr);

    ASSERT_OK(log->assign_leader_epoch(1));

    EXPECT_EQ(log->leader_epoch(), 1);
    EXPECT_EQ(log->leader_epoch_start(), 1);
  }
}

TEST_P(Replication, AFollowerTruncatesByEpochAndAdoptsTheLogStart) {
  EXPECT_EQ(log_->leader_epoch_start(), kNoOffset);
  ASSERT_OK(replicate(0, 4, 1));
  ASSERT_OK(replicate(4, 4, 3));
  EXPECT_EQ(call<Result<Offset>>([&](auto done) { log_->set_high_watermark(3, done); }).value(), 3);
  const LeaderEpochEnd own = log_->end_offset_for_epoch(2).value();
  EXPECT_EQ(own.epoch, 1);

  ASSERT_OK(call([&](auto done) { log_->truncate(own.end_offset, done); }));

  EXPECT_EQ(log_->offsets().acknowledged_end, 4);
  EXPECT_EQ(log_->leader_epoch(), 1);
  EXPECT_EQ(call<Result<Offset>>([&](auto done) { log_->delete_records(4, done); }).error().code,
            ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(call<Result<Offset>>([&](auto done) { log_->delete_records(3, done); }).value(), 3);
  ASSERT_OK(machine_.store().close());
  open();
  EXPECT_EQ(log_->offsets().log_start, 3);
  EXPECT_EQ(log_->offsets().high_watermark, 3);
  EXPECT_EQ(log_->offsets().acknowledged_end, 4);
}

TEST_P(Replication, AFollowerRestartsAtABatchThatBeginsBelowTheLeadersLogStart) {
  ASSERT_OK(call([&](auto done) { log_->truncate_fully(12, done); }));
  EXPECT_EQ(replicate(10, 5, 1).error().code, ErrorCode::kOffsetsOutOfOrder);

  ASSERT_OK(call([&](auto done) { log_->truncate_fully(10, done); }));
  ASSERT_OK(replicate(10, 5, 1));
  ASSERT_OK(log_->set_high_watermark(15));
  ASSERT_OK(log_->delete_records(12));

  machine_.lose_power();
  open();
  EXPECT_EQ(read_offsets(*log_, Isolation::kAcknowledged), (Offsets{12, 13, 14}));
}

TEST_P(Replication, RetentionStaysBelowTheHighWatermark) {
  options_.retention_bytes = 0;
  ASSERT_OK(log_->set_options(options_));
  for (Offset base = 0; base < 3; ++base) {
    ASSERT_OK(replicate(base, 1, 1));
    ASSERT_OK(log_->roll());
  }
  ASSERT_OK(log_->flush());
  machine_.run_until_idle();
  ASSERT_OK(log_->set_high_watermark(1));

  EXPECT_EQ(log_->apply_retention().value(), 1U);
  EXPECT_EQ(read_offsets(*log_, Isolation::kAcknowledged), (Offsets{1, 2}));
}

}  // namespace
}  // namespace oncelog::testing
