// The leader epoch history agrees with the retained batches after any mix of elections, deletions,
// truncations and restarts, so that an intact log is never taken for a corrupt one.
#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/partition_copy.h"
#include "oncelog/repair.h"

#include "storage/sim/random.h"
#include "tests/txn/corruption/corrupt_log.h"

namespace oncelog::testing {
namespace {

/// A log, and the epoch in which each of its batches was appended.
class EpochLog {
 public:
  explicit EpochLog(bool is_member) {
    machine_.options().reserve_bytes = 0;
    machine_.options().cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
    machine_.options().verify_identity = is_member;
    options_.sole_writer = is_member;
    start();
    lead();
    append();
  }

  void append() { store(make_keyed({{"a", "v"}, {"b", "v"}}), log_->leader_epoch(), {}); }
  void lead() { ASSERT_OK(log_->assign_leader_epoch(elected_ += 10)); }
  void lead_in_next_epoch() { ASSERT_OK(log_->assign_leader_epoch(log_->leader_epoch() + 1)); }
  /// Copies a batch of the lowest epoch that may follow the retained ones.
  void follow() {
    const LeaderEpoch epoch = epochs_.empty() ? 0 : std::max(0, epochs_.rbegin()->second);
    store(numbered(make_keyed({{"a", "v"}, {"b", "v"}}), end(), epoch), epoch,
          as_replica(elected_ += 10));
  }
  /// REQUIRES: the log has a retained batch, and a later epoch without one.
  void fail_to_follow() {
    fail_epoch_saves();
    EXPECT_ERROR(ErrorCode::kIo,
                 log_->append(numbered(make_keyed({{"a", "v"}}), end(), epochs_.rbegin()->second),
                              as_replica(elected_ += 10)));
    machine_.faults().clear();
  }
  void delete_all() { delete_below(end()); }
  void delete_one() { delete_below(std::min(end(), log_->offsets().log_start + 1)); }
  void truncate_at_end() { truncate(end()); }
  void truncate_batch() { truncate(std::max<Offset>(0, end() - 2)); }
  void truncate_record() { truncate(std::max<Offset>(0, end() - 1)); }
  void fail_truncation_at_end() {
    fail_epoch_saves();
    static_cast<void>(log_->truncate(end()));
    machine_.faults().clear();
  }
  void roll() { ASSERT_OK(log_->roll()); }
  void move() {
    ASSERT_OK(machine_.store().move_log(name_, log_->directory().starts_with("/a") ? "/b" : "/a"));
  }
  void back_up() {
    const std::string backup = "/backup" + std::to_string(++backups_);
    ASSERT_OK(log_->checkpoint_to(backup));
    expect_verified(machine_, backup + "/t-0");
  }
  void copy_files() {
    const std::string backup = "/backup" + std::to_string(++backups_);
    const auto copy = copy_partition_directory(machine_.io(), log_->directory(), backup);
    ASSERT_OK(copy);
    EXPECT_FALSE(copy->corruption);
    expect_verified(machine_, copy->path);
  }
  void restart() {
    stop();
    start();
  }
  void lose_power() {
    log_.reset();
    machine_.lose_power();
    start();
  }
  void lose_epoch_file() {
    const std::string file = log_->directory() + "/leader-epoch-checkpoint";
    stop();
    ASSERT_OK(machine_.disk().remove_file(file));
    start();
  }

  void expect_history() const {
    const std::vector<LeaderEpochInfo> history = log_->state().value().leader_epochs;
    for (const auto& [offset, epoch] : epochs_) {
      const auto next =
          std::ranges::upper_bound(history, offset, {}, &LeaderEpochInfo::start_offset);
      EXPECT_EQ(next == history.begin() ? kNoLeaderEpoch : next[-1].epoch, epoch) << offset;
      EXPECT_LT(offset, end());
    }
  }
  /// Runs `step`, and expects an intact log after a crash at each of its I/O operations.
  void crash_in(void (EpochLog::*step)()) {
    machine_.for_each_crash_state([&] { (this->*step)(); },
                                  [&](SimMachine& crashed) {
                                    ASSERT_OK(crashed.start({"/a", "/b"}));
                                    const auto log = crashed.store().open_log(name_, options_);
                                    ASSERT_OK(log);
                                    const std::string directory = (*log)->directory();
                                    ASSERT_OK(crashed.store().close());
                                    expect_verified(crashed, directory);
                                  });
  }

 private:
  static void expect_verified(SimMachine& machine, const std::string& directory) {
    const VerifyReport report = verify_partition(machine.io().files(), directory).value();
    for (const VerifyFinding& finding : report.findings)
      EXPECT_NE(finding.severity, Severity::kError) << finding.what;
  }
  Offset end() const { return log_->offsets().log_end; }
  void fail_epoch_saves() {
    ASSERT_OK(machine_.faults().add({.file = "*leader-epoch-checkpoint", .times = -1}));
  }
  void start() {
    ASSERT_OK(machine_.start({"/a", "/b"}));
    Result<std::shared_ptr<Log>> log = machine_.store().open_log(name_, options_);
    ASSERT_OK(log);
    log_ = std::move(log).value();
  }
  void stop() {
    const std::string directory = std::exchange(log_, nullptr)->directory();
    ASSERT_OK(machine_.store().close());
    expect_verified(machine_, directory);
  }
  void store(Buffer batch, LeaderEpoch epoch, const AppendOptions& options) {
    epochs_[must_append(*log_, std::move(batch), options) + 1] = epoch;
  }
  void delete_below(Offset offset) {
    ASSERT_OK(log_->delete_records(offset));
    epochs_.erase(epochs_.begin(), epochs_.lower_bound(offset));
  }
  void truncate(Offset offset) {
    ASSERT_OK(log_->truncate(offset));
    epochs_.erase(epochs_.lower_bound(offset), epochs_.end());
  }

  const TopicPartition name_{"t", 0};
  SimMachine machine_;
  LogOptions options_;
  std::shared_ptr<Log> log_;
  std::map<Offset, LeaderEpoch> epochs_;  // by the last offset of each retained batch
  LeaderEpoch elected_ = 0;
  int backups_ = 0;
};

using EpochStep = void (EpochLog::*)();

/// The parameter makes the store that of a cluster member, which checks epochs more strictly.
class EpochHistory : public ::testing::TestWithParam<bool> {
 protected:
  static void run(EpochLog& log, const std::vector<EpochStep>& steps) {
    for (const EpochStep step : steps) {
      if (!HasFailure()) (log.*step)();
      if (!HasFailure()) log.expect_history();
    }
  }
  void run(const std::vector<EpochStep>& steps) { run(log_, steps); }

  EpochLog log_{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Member, EpochHistory, ::testing::Bool());

TEST_P(EpochHistory, ALowerEpochMayFollowDeletedBatches) {
  run({&EpochLog::delete_all, &EpochLog::truncate_at_end, &EpochLog::follow, &EpochLog::lose_power,
       &EpochLog::lose_epoch_file});
}

TEST_P(EpochHistory, CopiesDoNotRestoreTheEpochOfDeletedBatches) {
  run({&EpochLog::delete_all, &EpochLog::truncate_at_end, &EpochLog::append, &EpochLog::back_up,
       &EpochLog::copy_files});
}

TEST_P(EpochHistory, ACopyThatEndsWithAnEmptySegmentDoesNotRestoreItEither) {
  run({&EpochLog::delete_all, &EpochLog::truncate_at_end, &EpochLog::append, &EpochLog::roll,
       &EpochLog::copy_files, &EpochLog::restart, &EpochLog::copy_files});
}

TEST_P(EpochHistory, AnEpochKeepsItsStartIfItContinuesAfterOneWithoutBatches) {
  run({&EpochLog::lead, &EpochLog::follow});
}

TEST_P(EpochHistory, AnEpochKeepsItsStartIfItContinuesAfterATruncationInsideABatch) {
  run({&EpochLog::lead, &EpochLog::append, &EpochLog::truncate_record, &EpochLog::follow});
}

TEST_P(EpochHistory, AnAppendWaitsForTheRemovalOfAHigherEpoch) {
  run({&EpochLog::lead, &EpochLog::fail_truncation_at_end});

  log_.crash_in(&EpochLog::append);
}

TEST_P(EpochHistory, AReplicaRemovesAHigherEpochBeforeItWrites) {
  run({&EpochLog::lead, &EpochLog::fail_to_follow});

  log_.crash_in(&EpochLog::follow);
}

TEST_P(EpochHistory, ALogThatStartsPastItsLastBatchIsIntact) {
  run({&EpochLog::truncate_record, &EpochLog::delete_all, &EpochLog::restart});
}

TEST_P(EpochHistory, ALogThatStartsPastItsLastBatchCanBeBackedUp) {
  run({&EpochLog::append, &EpochLog::truncate_record, &EpochLog::delete_all, &EpochLog::back_up});
}

TEST_P(EpochHistory, SurvivesRandomSteps) {
  const std::array steps{&EpochLog::append,
                         &EpochLog::lead,
                         &EpochLog::lead_in_next_epoch,
                         &EpochLog::follow,
                         &EpochLog::delete_all,
                         &EpochLog::delete_one,
                         &EpochLog::truncate_at_end,
                         &EpochLog::truncate_batch,
                         &EpochLog::truncate_record,
                         &EpochLog::fail_truncation_at_end,
                         &EpochLog::roll,
                         &EpochLog::move,
                         &EpochLog::back_up,
                         &EpochLog::copy_files,
                         &EpochLog::restart,
                         &EpochLog::lose_power,
                         &EpochLog::lose_epoch_file};
  for (std::uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    sim::Random random(seed);
    EpochLog log(GetParam());
    for (int i = 0; i < 16; ++i)
      run(log, {steps.at(random.below(steps.size()))});
    run(log, {&EpochLog::restart});
  }
}

}  // namespace
}  // namespace oncelog::testing
