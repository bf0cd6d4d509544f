// The gate's order, its cancellation and its table, and a log's operations behind it.
#include "txn/log/state/log_gate.h"

#include <fstream>
#include <functional>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/source_dir.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"
#include "txn/store/store_core.h"

namespace oncelog::testing {
namespace {

struct Gate : ::testing::Test {
  using Op = LogOperation;

  Gate() { lifecycle.transition(LogPhase::kOpen); }
  void enter(Op operation, Admission& into) {
    gate.enter(operation, [&into](Admission admission) { into = std::move(admission); });
  }
  void pass(Op operation, char name) {
    gate.pass(operation, [this, name] { order += name; });
  }

  HotState hot;
  LogMetadata metadata{hot, {"t", 0}, "data/t-0", LogOptions{}, SettingsUser::kLibrary};
  LogLifecycle lifecycle{hot, metadata, [this] { enter(Op::kReload, reload); }};
  LogGate gate{lifecycle};
  std::string order;
  Admission reload;
};

TEST_F(Gate, KeepsCallsInOrderAroundATruncation) {
  Admission truncation;
  Admission validation = gate.hold(Op::kAppend);
  pass(Op::kFlush, 'a');
  pass(Op::kAppend, 'b');
  enter(Op::kTruncation, truncation);
  pass(Op::kAppend, 'c');
  pass(Op::kRoleChange, 'd');
  EXPECT_EQ(order, "");
  EXPECT_FALSE(hot.is_clear());

  validation.reset();
  EXPECT_EQ(order, "ab");
  ASSERT_TRUE(truncation);
  truncation.reset();
  EXPECT_EQ(order, "abcd");
  EXPECT_TRUE(hot.is_clear());
}

TEST_F(Gate, LetsStepsAndReloadsPassACloseThatWaitsForTheirOperation) {
  Admission close;
  Admission save;
  Admission settings = gate.hold(Op::kSettings);
  enter(Op::kClose, close);
  lifecycle.start_reload();
  enter(Op::kManifestSave, save);
  EXPECT_TRUE(reload && !save);

  lifecycle.transition(LogPhase::kOpen);
  reload.reset();
  EXPECT_TRUE(save && !close);
  save.reset();
  settings.reset();
  EXPECT_TRUE(close);
}

TEST_F(Gate, CancelsLongOperationsWithoutWaitingForThem) {
  for (const Op pause : {Op::kTruncation, Op::kMove, Op::kClose, Op::kReload}) {
    for (const Op slow : {Op::kCompaction, Op::kScrub, Op::kBackup, Op::kUpload}) {
      const Admission running = gate.hold(slow);
      EXPECT_EQ(gate.blocker(Op::kAppend), std::nullopt);
      Admission paused;
      enter(pause, paused);
      EXPECT_TRUE(paused && running->is_cancelled());
      EXPECT_EQ(gate.blocker(slow), pause);
      paused.reset();
      EXPECT_EQ(gate.blocker(slow), std::nullopt);
    }
  }
}

TEST_F(Gate, CancelsOnlyTheUploadsThatArrivedEarlier) {
  Admission earlier;
  Admission later;
  Admission move = gate.hold(Op::kMove);
  enter(Op::kUpload, earlier);
  pass(Op::kRoleChange, 'a');
  enter(Op::kUpload, later);
  move.reset();

  ASSERT_TRUE(earlier && later);
  EXPECT_TRUE(earlier->is_cancelled());
  gate.cancel_for(Op::kTruncation, later->stop.get_token());
  EXPECT_FALSE(later->is_cancelled());
}

TEST_F(Gate, ReloadsASuspendedLogAndReleasesTheCallersIfThatFails) {
  const Error full = make_error(ErrorCode::kDiskFull, "full");
  lifecycle.fail(full);
  lifecycle.transition(LogPhase::kSuspended);
  pass(Op::kSettings, 'a');
  EXPECT_FALSE(reload);
  pass(Op::kRetention, 'b');
  EXPECT_TRUE(reload);
  EXPECT_EQ(order, "a");

  lifecycle.fail(full);
  gate.dispatch();
  EXPECT_EQ(order, "ab");
}

TEST_F(Gate, KeepsOperationsAwayFromASegmentWhoseIndexesAreUnwritten) {
  const Admission write = gate.hold(Op::kIndexWrite, {10, 20});
  for (const Op wanted : {Op::kDeletion, Op::kCompaction, Op::kSwap, Op::kIndexRepair}) {
    EXPECT_EQ(gate.blocker(wanted, {0, 9}), std::nullopt);
    EXPECT_EQ(gate.blocker(wanted, {0, 10}), Op::kIndexWrite);
    EXPECT_EQ(gate.blocker(wanted, {20, 30}), Op::kIndexWrite);
    EXPECT_EQ(gate.blocker(wanted, {21, 30}), std::nullopt);
    EXPECT_EQ(gate.available_end(wanted, 0), 10);
    EXPECT_EQ(gate.available_end(wanted, 21), kUnlimited);
  }
}

TEST_F(Gate, ExaminesFewOperationsForEachOfManyThatRunOrWait) {
  std::vector<Admission> running(1000);
  std::vector<Admission> waiting(1000);
  std::vector<Admission> saves(1000);
  Admission settings;
  for (Admission& one : running)
    enter(Op::kRetention, one);
  enter(Op::kSettings, settings);
  for (Admission& one : waiting)
    enter(Op::kRetention, one);
  for (Admission& one : saves)
    enter(Op::kManifestSave, one);

  for (std::size_t i = 0; i < running.size(); ++i) {
    EXPECT_TRUE(saves[i] && !settings);
    saves[i].reset();
    running[i].reset();
  }
  EXPECT_TRUE(settings && !waiting.front());
  settings.reset();

  EXPECT_TRUE(waiting.back());
  EXPECT_LT(gate.visits(), 20U * 3000);
}

// Otherwise a stalled bucket could block a local operation, and its thread would run the waiters.
TEST(LogConflicts, NothingWaitsForAnOperationThatACloseDoesNotWaitFor) {
  for (std::size_t cell = 0; cell < kLogOperationCount * kLogOperationCount; ++cell) {
    const auto wanted = static_cast<LogOperation>(cell / kLogOperationCount);
    const auto earlier = static_cast<LogOperation>(cell % kLogOperationCount);
    if (conflict_of(wanted, earlier) != Conflict::kWaits) continue;
    EXPECT_EQ(conflict_of(LogOperation::kClose, earlier), Conflict::kWaits) << cell;
  }
}

TEST(LogConflicts, AreThoseOfTheArchitecturePage) {
  std::ifstream file(std::string(ONCELOG_SOURCE_DIR) + '/' + "docs/internals/architecture.md");
  const std::string page(std::istreambuf_iterator<char>(file), {});
  for (const ConflictRow& row : kConflicts) {
    std::string line(row.name);
    line.resize(16, ' ');
    line += row.cells;
    EXPECT_NE(page.find(line), std::string::npos) << line;
  }
}

/// A simulated process whose executor can hold a task back.
class StallingIo final : public Io, private Executor {
 public:
  FileSystem& files() override { return sim.files(); }
  Executor& executor() override { return *this; }
  Clock& clock() override { return sim.clock(); }
  Result<std::unique_ptr<IoQueue>> make_queue() override { return sim.make_queue(); }
  std::string description() const override { return sim.description(); }
  bool has_threads() const noexcept override { return false; }

  SimIo sim{std::make_shared<SimDisk>()};
  bool stalls_next_task = false;
  std::function<void()> stalled_task;

 private:
  void run(std::function<void()> task) override {
    if (!std::exchange(stalls_next_task, false)) return sim.executor().run(std::move(task));
    stalled_task = std::move(task);
  }
  bool run_one() override { return sim.executor().run_one(); }
};

// A stalled repair would otherwise recreate the indexes of the deleted segment.
TEST(LogConflicts, RetentionWaitsForAScrubsRepair) {
  const auto io = std::make_shared<StallingIo>();
  StoreOptions options;
  options.data_dirs = {"data"};
  options.io = io;
  options.driver = Driver::kCaller;
  options.background = false;
  const std::shared_ptr<Store> store = Store::open(options).value();
  const auto settle = [&] {
    do
      io->sim.executor().run_pending();
    while (store->poll() > 0);
  };
  const std::shared_ptr<Log> log = store->open_log({"t", 0}, LogOptions{}).value();
  must_append(*log, make_batch({}));
  ASSERT_OK(log->roll());
  ASSERT_OK(log->delete_records(1));
  settle();
  const std::shared_ptr<LogCore> core = StoreCore::of(*store)->find({"t", 0}).open;
  const auto indexes = std::make_shared<SegmentIndexes>(
      SegmentIndexes{std::make_unique<OffsetIndex>(0, 4096), std::make_unique<TimeIndex>(0, 4096),
                     std::make_unique<TxnIndex>(0)});
  std::optional<Status> repaired;
  std::optional<Result<std::size_t>> deleted;
  const std::string stem = "data/t-0/00000000000000000000";

  core->route().post([&] {
    io->stalls_next_task = true;
    core->save_indexes(core->segments_to_scrub().front(), indexes,
                       [&](const Status& status) { repaired = status; });
    core->apply_retention([&](const Result<std::size_t>& count) { deleted = count; });
  });
  settle();
  EXPECT_FALSE(repaired || deleted);
  EXPECT_OK(io->sim.disk().read_file(stem + ".log"));
  ASSERT_TRUE(io->stalled_task);
  io->sim.executor().run(std::exchange(io->stalled_task, nullptr));
  settle();

  ASSERT_TRUE(repaired && repaired->ok() && deleted);
  EXPECT_EQ(deleted->value(), 1U);
  EXPECT_FALSE(io->sim.disk().read_file(stem + ".log").ok());
  EXPECT_FALSE(io->sim.disk().read_file(stem + ".index").ok());
}

}  // namespace
}  // namespace oncelog::testing
