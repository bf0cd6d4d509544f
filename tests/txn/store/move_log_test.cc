// Moving a log to another data directory: nothing of it changes, whoever uses it and whatever
// fails.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/commit_strategy.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr ProducerId kProducer = 7;
const std::vector<std::string> kDirectories{"old", "new"};

LogOptions three_batch_segments() {
  LogOptions options;
  options.segment_bytes = 3 * batch_bytes();
  options.file_delete_delay_ms = 0;
  return options;
}

Buffer sequenced(Sequence sequence, bool transactional = false) {
  return make_batch(
      {.producer_id = kProducer, .epoch = 0, .sequence = sequence, .transactional = transactional});
}

/// One process on a disk, with a store on both directories.
class Machine {
 public:
  explicit Machine(std::shared_ptr<SimDisk> disk, std::uint64_t seed = 1,
                   CommitStrategy commit = CommitStrategy::kPerLog)
      : disk_(std::move(disk)) {
    io_ = std::make_shared<SimIo>(disk_, SimOptions{seed, nullptr});
    StoreOptions options;
    options.data_dirs = kDirectories;
    options.io = std::make_shared<FaultIo>(io_, faults_);
    options.driver = Driver::kCaller;
    options.background = false;
    if (commit == CommitStrategy::kSharedJournal) test::use_small_journal(options);
    store_ = Store::open(options);
  }
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;
  ~Machine() {
    log_.reset();
    if (store_.ok()) *store_ = nullptr;
  }

  bool open() {
    EXPECT_TRUE(store_.ok()) << to_string(store_.error());
    if (!store_.ok()) return false;
    const Result<std::shared_ptr<Log>> log = store().open_log({"t", 0}, three_batch_segments());
    EXPECT_TRUE(log.ok()) << to_string(log.error());
    if (log.ok()) log_ = *log;
    return log.ok();
  }
  Store& store() { return **store_; }
  Log& log() { return *log_; }
  SimIo& io() { return *io_; }
  FaultPlan& faults() { return *faults_; }
  /// The one of the two in which the log does not lie.
  std::string other_directory() const {
    return log_->directory().starts_with("old/") ? "new" : "old";
  }
  Status move() { return store().move_log({"t", 0}, other_directory()); }

 private:
  std::shared_ptr<SimDisk> disk_;
  std::shared_ptr<FaultPlan> faults_ = std::make_shared<FaultPlan>();
  std::shared_ptr<SimIo> io_;
  Result<std::shared_ptr<Store>> store_ = make_error(ErrorCode::kNotOpen, "");
  std::shared_ptr<Log> log_;
};

/// Some segments with an open transaction, a few records deleted.
std::shared_ptr<SimDisk> filled_disk() {
  auto disk = std::make_shared<SimDisk>();
  Machine machine(disk);
  if (!machine.open()) return disk;
  for (Sequence i = 0; i < 8; ++i)
    must_append(machine.log(), sequenced(i));
  must_append(machine.log(),
              make_batch({.producer_id = 9, .epoch = 0, .sequence = 0, .transactional = true}));
  EXPECT_TRUE(machine.log().delete_records(1).ok());
  machine.io().executor().run_pending();
  return disk;
}

Offsets offsets_from(Offset first, Offset end) {
  Offsets offsets;
  for (Offset offset = first; offset < end; ++offset)
    offsets.push_back(offset);
  return offsets;
}

std::vector<std::string> directories_of(const SimDisk& disk) {
  std::vector<std::string> out;
  for (const std::string& path : disk.paths()) {
    if (path.ends_with('/') && path.find("t-0") != std::string::npos) out.push_back(path);
  }
  return out;
}

TEST(MoveLog, ItIsTheSameLogElsewhere) {
  const std::shared_ptr<SimDisk> disk = filled_disk();
  Machine machine(disk);
  ASSERT_TRUE(machine.open());
  const std::string from = machine.log().directory();
  const LogOffsets before = machine.log().offsets();

  const Status moved = machine.move();

  ASSERT_TRUE(moved.ok()) << to_string(moved.error());
  EXPECT_NE(machine.log().directory(), from);
  EXPECT_EQ(machine.store().logs().front().directory, machine.log().directory());
  EXPECT_EQ(directories_of(*disk), (std::vector{machine.log().directory() + '/'}));
  const LogOffsets after = machine.log().offsets();
  EXPECT_EQ(after.log_start, before.log_start);
  EXPECT_EQ(after.log_end, before.log_end);
  EXPECT_EQ(after.last_stable, before.last_stable);
  EXPECT_EQ(read_offsets(machine.log(), Isolation::kReadUncommitted), offsets_from(1, 9));
  EXPECT_TRUE(machine.log().append(sequenced(7))->duplicate);
  EXPECT_EQ(must_append(machine.log(), sequenced(8)), 9);
  must_append(machine.log(), make_marker(9, 0, ControlType::kAbort), as_coordinator());
  EXPECT_TRUE(machine.log().roll().ok());
  EXPECT_TRUE(machine.log().apply_retention().ok());
}

TEST(MoveLog, ItIsFoundThereAgain) {
  for (const bool closes : {true, false}) {
    const std::shared_ptr<SimDisk> disk = filled_disk();
    {
      Machine machine(disk);
      ASSERT_TRUE(machine.open());
      ASSERT_TRUE(machine.move().ok());
      must_append(machine.log(), sequenced(8));
      if (closes) {
        ASSERT_TRUE(machine.store().close().ok());
      } else {
        disk->power_cut(PowerCut::kNoneKept, 1);
      }
    }
    Machine again(disk);
    ASSERT_TRUE(again.open());
    EXPECT_EQ(read_offsets(again.log(), Isolation::kReadUncommitted), offsets_from(1, 10));
    EXPECT_TRUE(again.log().append(sequenced(8))->duplicate);
    EXPECT_TRUE(again.store().notes().empty());
    ASSERT_TRUE(again.move().ok()) << "and back";
    EXPECT_EQ(must_append(again.log(), sequenced(9)), 10);
  }
}

// The journal of a directory outlives the log's stay there.
TEST(MoveLog, BackWhereItWasNothingOfItsFirstStayReturns) {
  const std::shared_ptr<SimDisk> disk = filled_disk();
  {
    Machine machine(disk, 1, CommitStrategy::kSharedJournal);
    ASSERT_TRUE(machine.open());
    for (Sequence i = 8; i < 12; ++i) {
      must_append(machine.log(), sequenced(i));
      machine.io().executor().run_pending();
      machine.store().poll();
    }
    ASSERT_TRUE(machine.move().ok());
    ASSERT_TRUE(machine.log().truncate(10).ok());
    must_append(machine.log(), make_batch({.value = "another one, and longer than the rest"}));
    ASSERT_TRUE(machine.move().ok());
    must_append(machine.log(), make_batch({}));
    disk->power_cut(PowerCut::kNoneKept, 1);
  }

  Machine again(disk);

  ASSERT_TRUE(again.open());
  EXPECT_EQ(again.log().offsets().log_end, 12);
  EXPECT_EQ(again.log().recovery_report().verdict, Verdict::kNone)
      << to_string(again.log().recovery_report());
}

TEST(MoveLog, SaysWhatItCannotDo) {
  Machine machine(filled_disk());
  ASSERT_TRUE(machine.open());
  const auto code = [](const Status& status) {
    return status.ok() ? ErrorCode::kUnsupported : status.error().code;
  };

  EXPECT_EQ(code(machine.store().move_log({"t", 0}, "elsewhere")), ErrorCode::kInvalidArgument);
  EXPECT_EQ(code(machine.store().move_log({"none", 0}, "new")), ErrorCode::kNotFound);
  const std::string here = machine.log().directory();
  EXPECT_TRUE(machine.store().move_log({"t", 0}, here.substr(0, 3)).ok()) << "it is there";
  EXPECT_EQ(machine.log().directory(), here);
  ASSERT_TRUE(machine.log().close().ok());
  EXPECT_EQ(code(machine.move()), ErrorCode::kNotOpen);
}

/// Appends that come in the middle of other calls, and their answers.
class Meanwhile {
 public:
  explicit Meanwhile(Machine& machine) : machine_(machine) {
    machine.io().on_operation([this](const SimOperation&) {
      if (++operations_ % 5 != 0 || next_ >= 8 + kCount) return;
      machine_.log().append(sequenced(next_++), {}, [this](const Result<AppendResult>& result) {
        answers_ += 1;
        if (result.ok()) acknowledged_ = std::max(acknowledged_, result->last_offset + 1);
      });
    });
  }
  void stop() {
    machine_.io().on_operation(nullptr);
    for (int i = 0; i < 1000 && answers_ < next_ - 8; ++i)
      machine_.store().poll();
  }
  int sent() const { return next_ - 8; }
  int answers() const { return answers_; }
  /// Everything below was acknowledged.
  Offset acknowledged() const { return acknowledged_; }

 private:
  static constexpr Sequence kCount = 12;
  Machine& machine_;
  int operations_ = 0;
  Sequence next_ = 8;
  int answers_ = 0;
  Offset acknowledged_ = 9;
};

TEST(MoveLog, AppendsGoOnMeanwhile) {
  Machine machine(filled_disk());
  ASSERT_TRUE(machine.open());
  Meanwhile meanwhile(machine);

  const Status moved = machine.move();

  meanwhile.stop();
  ASSERT_TRUE(moved.ok()) << to_string(moved.error());
  EXPECT_GT(meanwhile.sent(), 5);
  EXPECT_EQ(meanwhile.answers(), meanwhile.sent());
  EXPECT_EQ(meanwhile.acknowledged(), 9 + meanwhile.sent());
  EXPECT_EQ(read_offsets(machine.log(), Isolation::kReadUncommitted),
            offsets_from(1, meanwhile.acknowledged()));
}

// Power goes at each operation of a move. One of the two directories is the log then, with all that
// was acknowledged, before and meanwhile.
void crash_at_any_moment(CommitStrategy commit) {
  const std::shared_ptr<SimDisk> origin = filled_disk();
  bool finished = false;
  for (std::uint64_t nth = 1; !finished; ++nth) {
    for (const PowerCut mode : {PowerCut::kNoneKept, PowerCut::kAllKept, PowerCut::kSubset}) {
      SCOPED_TRACE("operation " + std::to_string(nth) + ", " + std::string(to_string(mode)));
      const std::shared_ptr<SimDisk> disk = origin->clone();
      Offset acknowledged = 0;
      {
        Machine machine(disk, nth, commit);
        ASSERT_TRUE(machine.open());
        Meanwhile meanwhile(machine);
        const std::uint64_t crash = machine.io().operation_count() + nth;
        machine.io().crash_at(crash);
        static_cast<void>(machine.move());
        finished = machine.io().operation_count() < crash;
        meanwhile.stop();
        acknowledged = meanwhile.acknowledged();
        disk->power_cut(mode, nth);
      }
      Machine again(disk, nth, commit);
      ASSERT_TRUE(again.open());
      const Offset end = again.log().offsets().log_end;
      ASSERT_GE(end, acknowledged);
      ASSERT_EQ(read_offsets(again.log(), Isolation::kReadUncommitted), offsets_from(1, end));
      ASSERT_EQ(must_append(again.log(), make_batch({})), end);
      int live = 0;
      for (const std::string& path : directories_of(*disk))
        live += path.ends_with("/t-0/") ? 1 : 0;
      ASSERT_EQ(live, 1);
      ASSERT_TRUE(again.move().ok()) << "the next one is not held up by it";
      ASSERT_EQ(again.log().offsets().log_end, end + 1);
    }
    ASSERT_LT(nth, 2000U);
  }
}

TEST(MoveLog, ACrashAtAnyMomentLeavesOneLog) {
  crash_at_any_moment(CommitStrategy::kPerLog);
}

TEST(MoveLog, ACrashAtAnyMomentLeavesOneLogOfAStoreWithAJournal) {
  crash_at_any_moment(CommitStrategy::kSharedJournal);
}

// Each operation of a move fails once: the log is here or there, and takes appends all the same.
// Only when it cannot be loaded from its new place it has to be opened anew, as after any failure.
TEST(MoveLog, AFailureLeavesTheLogInUse) {
  const std::shared_ptr<SimDisk> origin = filled_disk();
  for (const int sys_errno : {EIO, ENOSPC}) {
    bool met = true;
    for (std::int64_t nth = 1; met; ++nth) {
      SCOPED_TRACE("errno " + std::to_string(sys_errno) + ", operation " + std::to_string(nth));
      const std::shared_ptr<SimDisk> disk = origin->clone();
      Machine machine(disk);
      ASSERT_TRUE(machine.open());
      const std::string target = machine.other_directory();
      ASSERT_TRUE(machine.faults()
                      .add({.on = FaultPoint::kChange,
                            .file = target + "/*",
                            .nth = nth,
                            .sys_errno = sys_errno})
                      .ok());

      const Status moved = machine.move();

      met = machine.faults().hits() > 0;
      machine.faults().clear();
      EXPECT_TRUE(met || moved.ok());
      const bool is_there = machine.log().directory().starts_with(target + '/');
      const bool is_down = machine.store().logs().front().failed;
      EXPECT_TRUE(!is_down || (!moved.ok() && is_there)) << to_string(moved.error());
      if (!is_down) {
        ASSERT_EQ(must_append(machine.log(), sequenced(8)), 9);
      }
      disk->power_cut(PowerCut::kNoneKept, 1);
      Machine again(disk);
      ASSERT_TRUE(again.open());
      ASSERT_EQ(read_offsets(again.log(), Isolation::kReadUncommitted),
                offsets_from(1, is_down ? 9 : 10));
      if (::testing::Test::HasFailure()) return;
      ASSERT_LT(nth, 1000);
    }
  }
}

TEST(MoveLog, ReadersGoOnMeanwhile) {
  Machine machine(filled_disk());
  ASSERT_TRUE(machine.open());
  int reads = 0;
  bool reading = false;
  FetchBuffer buffer;
  machine.io().on_operation([&](const SimOperation&) {
    if (reading) return;
    reading = true;
    const Result<FetchPage> page = machine.log().fetch({.offset = 1}, buffer);
    reading = false;
    const bool is_busy = !page.ok() && page.error().code == ErrorCode::kBusy;
    EXPECT_TRUE(page.ok() || is_busy) << to_string(page.error());
    reads += page.ok() ? 1 : 0;
  });

  const Status moved = machine.move();

  machine.io().on_operation(nullptr);
  ASSERT_TRUE(moved.ok()) << to_string(moved.error());
  EXPECT_GT(reads, 20);
}

// H-097: with the longest names there is no room for "-future".
TEST(MoveLog, TakesTheLongestNames) {
  Machine machine(std::make_shared<SimDisk>());
  const TopicPartition name{std::string(249, 'n'), 99999};
  ASSERT_TRUE(machine.open());
  const auto log = machine.store().open_log(name, {});
  ASSERT_TRUE(log.ok()) << to_string(log.error());
  must_append(**log, make_batch({}));
  const std::string target = (*log)->directory().starts_with("old/") ? "new" : "old";

  const Status moved = machine.store().move_log(name, target);

  ASSERT_TRUE(moved.ok()) << to_string(moved.error());
  EXPECT_EQ(must_append(**log, make_batch({})), 1);
}

}  // namespace
}  // namespace oncelog::testing
