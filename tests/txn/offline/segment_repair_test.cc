// Replacing single segments of a closed log with the batches of another replica.
#include "oncelog/segment_repair.h"

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

using Bytes = std::vector<std::byte>;
using Indexes = std::vector<std::size_t>;

std::string segment_path(Offset base_offset) {
  const std::string digits = std::to_string(base_offset);
  return "/data/t-0/" + std::string(20 - digits.size(), '0') + digits + ".log";
}

Result<std::shared_ptr<Log>> open_replica(SimMachine& machine) {
  ONCELOG_TRY(machine.start({"/data"}));
  return machine.store().open_log({"t", 0}, LogOptions{.sole_writer = true});
}

/// The segments start at the offsets 0, 3 and 6. Each has three batches of equal size.
class SegmentRepairs : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().cluster_id = "b25jZWxvZy10ZXN0LWlkMQ";
    machine_.options().verify_identity = true;
    const std::shared_ptr<Log> log = open_replica(machine_).value();
    for (Offset offset = 0; offset < 9; ++offset) {
      if (offset % 3 == 0) {
        ASSERT_OK(log->roll());
      }
      must_append(*log, batch_at(offset), as_replica());
    }
    ASSERT_OK(machine_.store().close());
    for (const Offset base : {0, 3, 6})
      intact_[base] = read(base);
  }

  static Buffer batch_at(Offset offset, LeaderEpoch epoch = 1, char filler = 'v') {
    return numbered(make_batch({.value = std::string(3'000, filler)}), offset, epoch);
  }
  static std::size_t batch_size() { return batch_at(0).bytes().size(); }
  Bytes read(Offset base) { return machine_.disk().read_file(segment_path(base)).value(); }
  void write(Offset base, std::span<const std::byte> bytes) {
    ASSERT_OK(machine_.disk().write_file(segment_path(base), bytes));
  }
  void flip(Offset base, std::size_t position) {
    Bytes bytes = read(base);
    bytes.at(position) ^= std::byte{1};
    write(base, bytes);
  }
  /// Ends the life of the previous result.
  Result<std::unique_ptr<SegmentRepair>> open(SimMachine& machine) {
    io_ = std::make_unique<FaultIo>(std::shared_ptr<Io>(&machine.io(), [](Io*) {}), faults_);
    return SegmentRepair::open(io_->files(), "/data/t-0");
  }
  std::unique_ptr<SegmentRepair> begin(std::size_t index) {
    std::unique_ptr<SegmentRepair> repair = open(machine_).value();
    EXPECT_OK(repair->begin(index));
    return repair;
  }
  /// Returns the segments that it has replaced. Each fetch ends inside its third batch.
  Result<Indexes> repair_all(SimMachine& machine) {
    ONCELOG_TRY_ASSIGN(const std::unique_ptr<SegmentRepair> repair, open(machine));
    Indexes replaced;
    for (std::size_t i = 0; i < repair->segments().size(); ++i) {
      const Status checked = repair->check(i);
      if (checked.ok()) continue;
      EXPECT_ERROR(ErrorCode::kDamaged, checked);
      ONCELOG_TRY(repair->begin(i));
      while (repair->missing_bytes() > 0) {
        const Offset next = repair->next_offset();
        const Buffer fetched = joined(batch_at(next), batch_at(next + 1), batch_at(next + 2));
        ONCELOG_TRY(repair->append(fetched.bytes().first(3 * batch_size() - 100)));
      }
      ONCELOG_TRY(repair->commit());
      replaced.push_back(i);
    }
    return replaced;
  }
  void expect_intact(SimMachine& machine) {
    for (const auto& [base, bytes] : intact_)
      EXPECT_TRUE(machine.disk().read_file(segment_path(base)).value() == bytes) << base;
    const Result<std::shared_ptr<Log>> log = open_replica(machine);
    ASSERT_OK(log);
    EXPECT_EQ((*log)->scrub().value().findings.size(), 0U);
    EXPECT_OK((*log)->integrity());
    EXPECT_EQ(read_offsets(**log, Isolation::kLogEnd).size(), 9U);
    EXPECT_EQ(machine.paths_with("oncelog.tmp."), std::vector<std::string>());
    ASSERT_OK(machine.store().close());
  }
  void expect_repair_of(const Indexes& segments) {
    const Result<Indexes> replaced = repair_all(machine_);
    ASSERT_OK(replaced);
    EXPECT_EQ(*replaced, segments);
    expect_intact(machine_);
  }

  SimMachine machine_;
  const std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::unique_ptr<FaultIo> io_;
  std::map<Offset, Bytes> intact_;
};

TEST_F(SegmentRepairs, AnIntactLogNeedsNone) {
  expect_repair_of({});
}

TEST_F(SegmentRepairs, RestoresEveryByteOfABatchHeader) {
  for (std::size_t i = 0; i <= kBatchHeaderBytes && !HasFailure(); ++i) {
    SCOPED_TRACE(i);
    flip(3, batch_size() + i);
    flip(6, 2 * batch_size() + i);
    expect_repair_of({1, 2});
  }
}

TEST_F(SegmentRepairs, AFetchMayEndAtAnyByteOfTheNextHeader) {
  for (std::size_t extra = 0; extra <= kBatchHeaderBytes; ++extra) {
    const std::unique_ptr<SegmentRepair> repair = begin(1);

    ASSERT_OK(repair->append(std::span(intact_[3]).first(batch_size() + extra)));

    ASSERT_EQ(repair->next_offset(), 4);
  }
}

TEST_F(SegmentRepairs, RestoresMissingSegments) {
  for (const Offset base : {0, 3, 6}) {
    ASSERT_OK(machine_.disk().remove_file(segment_path(base)));
    expect_repair_of({static_cast<std::size_t>(base / 3)});
  }
}

TEST_F(SegmentRepairs, RestoresTheSizeOfASegment) {
  write(0, std::span(intact_[0]).first(batch_size()));
  Bytes longer = intact_[3];
  longer.resize(longer.size() + 10, std::byte{7});
  write(3, longer);

  expect_repair_of({0, 1});
}

TEST_F(SegmentRepairs, ReplacesASegmentThatCannotBeRead) {
  ASSERT_OK(faults_->add({.on = FaultPoint::kRead, .file = "*03.log", .times = -1}));

  expect_repair_of({1});
}

TEST_F(SegmentRepairs, ALackOfDescriptorsIsNotDamage) {
  ASSERT_OK(faults_->add({.on = FaultPoint::kOpen, .file = "*.log", .sys_errno = EMFILE}));

  EXPECT_ERROR(ErrorCode::kIo, open(machine_).value()->check(0));
}

TEST_F(SegmentRepairs, KeepsTheBatchesAfterTheLastSummary) {
  const Buffer later = joined(batch_at(6), batch_at(7), batch_at(8), batch_at(9, 1, 'x'));
  write(6, later.bytes());
  flip(6, 100);

  EXPECT_EQ(repair_all(machine_).value(), Indexes{2});
  EXPECT_TRUE(std::ranges::equal(read(6), later.bytes()));
}

TEST_F(SegmentRepairs, DoesNotRestoreDeletedSegments) {
  const std::shared_ptr<Log> log = open_replica(machine_).value();
  ASSERT_OK(log->delete_records(4));
  ASSERT_OK(log->apply_retention());
  machine_.kill();
  ASSERT_OK(machine_.start({"/data"}));

  EXPECT_EQ(open(machine_).value()->segments().front().base_offset, 3);
}

TEST_F(SegmentRepairs, RejectsBatchesThatDifferFromTheSummary) {
  flip(3, 100);
  const std::uint64_t before = machine_.disk().digest();
  for (const Buffer& other : {batch_at(4, 2), batch_at(4, 1, 'x')}) {
    const std::unique_ptr<SegmentRepair> repair = begin(1);
    ASSERT_OK(repair->append(joined(batch_at(3), other, batch_at(5)).bytes()));

    EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->commit());
    EXPECT_EQ(machine_.disk().digest(), before);
  }
}

TEST_F(SegmentRepairs, RejectsAnUnfinishedReplacement) {
  const std::unique_ptr<SegmentRepair> repair = begin(1);
  ASSERT_OK(repair->append(batch_at(3).bytes()));

  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->commit());
  expect_intact(machine_);
}

TEST_F(SegmentRepairs, RejectsFetchesThatCannotCompleteTheSegment) {
  const std::unique_ptr<SegmentRepair> repair = begin(1);
  Buffer corrupt = batch_at(3);
  corrupt.mutable_bytes().back() ^= std::byte{1};

  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->append({}));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->append(batch_at(3).bytes().first(100)));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->append(corrupt.bytes()));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->append(batch_at(2).bytes()));
  EXPECT_ERROR(ErrorCode::kCorruptBatch, repair->append(joined(batch_at(3), batch_at(5)).bytes()))
      << "the other replica has compacted offset 4";
  EXPECT_EQ(repair->next_offset(), 3);
  EXPECT_EQ(repair->missing_bytes(), std::ssize(intact_[3]));
}

TEST_F(SegmentRepairs, NeverDeletesAValidBatchThatTheSummaryLacks) {
  for (const Buffer& rewritten : {joined(batch_at(3), batch_at(4, 2, 'x')),
                                  joined(batch_at(3), batch_at(4), batch_at(5), batch_at(6))}) {
    write(3, rewritten.bytes());

    EXPECT_ERROR(ErrorCode::kUnsupported, repair_all(machine_));
    EXPECT_TRUE(std::ranges::equal(read(3), rewritten.bytes()));
  }
}

TEST_F(SegmentRepairs, RefusesADirectoryThatTheSidecarDoesNotDescribe) {
  for (const std::string& path : {segment_path(4), segment_path(0) + ".swap"}) {
    ASSERT_OK(machine_.disk().write_file(path, {}));
    EXPECT_ERROR(ErrorCode::kUnsupported, open(machine_)) << path;
    ASSERT_OK(machine_.disk().remove_file(path));
  }
  ASSERT_OK(machine_.disk().remove_file("/data/t-0/oncelog.sidecar"));
  EXPECT_ERROR(ErrorCode::kUnsupported, open(machine_));
}

TEST_F(SegmentRepairs, RefusesALogThatWasModifiedMeanwhile) {
  ASSERT_OK(machine_.start({"/data"}));
  const std::unique_ptr<SegmentRepair> repair = open(machine_).value();
  const auto log = machine_.store().open_log({"t", 0}).value();
  must_append(*log, batch_at(9), as_replica());
  ASSERT_OK(log->close());
  ASSERT_OK(repair->begin(1));
  ASSERT_OK(repair->append(intact_[3]));

  EXPECT_ERROR(ErrorCode::kBusy, repair->commit());
}

TEST_F(SegmentRepairs, RejectsCallsOutOfOrder) {
  const std::unique_ptr<SegmentRepair> repair = open(machine_).value();

  EXPECT_ERROR(ErrorCode::kInvalidArgument, repair->check(3));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, repair->begin(3));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, repair->append(intact_[0]));
  EXPECT_ERROR(ErrorCode::kInvalidArgument, repair->commit());
}

TEST_F(SegmentRepairs, ACheckCanBeStopped) {
  EXPECT_ERROR(ErrorCode::kBusy,
               open(machine_).value()->check(0, [](std::int64_t) { return false; }));
}

TEST_F(SegmentRepairs, ACrashAtAnyStepLeavesTheOldOrTheNewSegment) {
  flip(3, 2 * batch_size() + 100);
  const Bytes corrupt = read(3);
  int old_states = 0;
  int new_states = 0;

  machine_.for_each_crash_state([&] { ASSERT_OK(repair_all(machine_)); },
                                [&](SimMachine& crashed) {
                                  const Bytes found =
                                      crashed.disk().read_file(segment_path(3)).value();
                                  ASSERT_TRUE(found == corrupt || found == intact_[3]);
                                  ++(found == corrupt ? old_states : new_states);
                                  ASSERT_OK(crashed.start({"/data"}));
                                  ASSERT_OK(repair_all(crashed));
                                  expect_intact(crashed);
                                });

  EXPECT_GT(old_states, 0);
  EXPECT_GT(new_states, 0);
  machine_.lose_power();
  expect_intact(machine_);
}

TEST_F(SegmentRepairs, AnErrorAtAnyStepLeavesTheOldOrTheNewSegment) {
  std::int64_t step = 1;
  for (; !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    flip(3, 2 * batch_size() + 100);
    const Bytes corrupt = read(3);
    ASSERT_OK(faults_->add({.on = FaultPoint::kChange, .nth = step}));

    const bool has_failed = !repair_all(machine_).ok();

    ASSERT_EQ(faults_->hits_by_rule().at(0) > 0, has_failed);
    faults_->clear();
    ASSERT_TRUE(read(3) == corrupt || read(3) == intact_[3]);
    ASSERT_OK(repair_all(machine_));
    expect_intact(machine_);
    if (!has_failed) break;
  }
  EXPECT_GT(step, 5) << "a creation, writes, a sync, a rename and a directory sync";
}

}  // namespace
}  // namespace oncelog::testing
