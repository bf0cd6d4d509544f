// Opening many logs at once: one sync of the file system stands for one per log.
#include <map>
#include <string>
#include <vector>

#include "tests/txn/log_support.h"
#include "tests/txn/store/store_support.h"

namespace oncelog::testing {
namespace {

const std::vector<std::string> kTopics{"a", "b", "c"};

std::string sidecar_of(const std::string& topic) {
  return "data/" + topic + "-0/oncelog.sidecar";
}

/// Log ends by topic; -1 where a log did not open.
std::map<std::string, Offset> open_all(Store& store) {
  std::map<std::string, Offset> ends;
  for (const OpenOutcome& outcome : store.open_logs({})) {
    ends[outcome.name.topic] = outcome.log.ok() ? (*outcome.log)->offsets().log_end : -1;
  }
  return ends;
}

/// Three logs with two records each, of which the last sync failed: the second record of each is
/// only in the page cache, which calls it clean. Then the process died.
void leave_unproved_tails(SimStore& store) {
  for (const std::string& topic : kTopics) {
    const std::shared_ptr<Log> log = store.open_log({}, topic);
    must_append(*log, make_batch({}));
    ASSERT_TRUE(store.faults().add({.on = FaultPoint::kFsync, .file = "*.log"}).ok());
    EXPECT_EQ(refusal(*log, make_batch({})), ErrorCode::kIo);
  }
  store.kill();
}

std::map<SimOperationKind, int> count_operations(SimStore& store) {
  std::map<SimOperationKind, int> counts;
  store.io().on_operation([&](const SimOperation& operation) { ++counts[operation.kind]; });
  open_all(store.store());
  store.io().on_operation(nullptr);
  return counts;
}

TEST(OpenMany, SyncsTheFileSystemOnceAndNoFile) {
  SimStore store;
  leave_unproved_tails(store);
  store.open();

  std::map<SimOperationKind, int> counts = count_operations(store);

  EXPECT_EQ(counts[SimOperationKind::kSyncFileSystem], 1);
  EXPECT_EQ(counts[SimOperationKind::kSync], 0);
  EXPECT_EQ(counts[SimOperationKind::kSyncDirectory], 0);
  EXPECT_EQ(counts[SimOperationKind::kRename], 0);
}

TEST(OpenMany, WritesNothingForLogsThatAreRightAsTheyAre) {
  SimStore store;
  for (const std::string& topic : kTopics)
    must_append(*store.open_log({}, topic), make_batch({}));
  store.kill();
  store.open();

  std::map<SimOperationKind, int> counts = count_operations(store);

  EXPECT_EQ(counts[SimOperationKind::kWrite], 0);
  EXPECT_EQ(counts[SimOperationKind::kCreate], 0);
  // Each log restates the size and time of its last segment; the simulator counts both here.
  EXPECT_EQ(counts[SimOperationKind::kTruncate], 2 * std::ssize(kTopics));
}

// I11, and what readers see is durable before they can.
TEST(OpenMany, ShowsWhatThePowerCutLeavesAndHasSidecars) {
  for (const bool with_sidecars : {true, false}) {
    SimStore store;
    leave_unproved_tails(store);
    for (const std::string& topic : kTopics) {
      if (with_sidecars) break;
      ASSERT_TRUE(store.disk().remove_file(sidecar_of(topic)).ok());
    }
    store.open();
    const std::map<std::string, Offset> shown = open_all(store.store());

    store.power_cut(PowerCut::kNoneKept, 1);

    for (const std::string& topic : kTopics)
      EXPECT_TRUE(store.disk().read_file(sidecar_of(topic)).ok()) << topic;
    store.open();
    EXPECT_EQ(shown, (std::map<std::string, Offset>{{"a", 2}, {"b", 2}, {"c", 2}}));
    EXPECT_EQ(open_all(store.store()), shown);
  }
}

TEST(OpenMany, OpensNoLogWhoseSyncFailed) {
  SimStore store;
  leave_unproved_tails(store);
  store.open();
  ASSERT_TRUE(store.faults().add({.on = FaultPoint::kFsync, .file = "data"}).ok());

  EXPECT_EQ(open_all(store.store()),
            (std::map<std::string, Offset>{{"a", -1}, {"b", -1}, {"c", -1}}));
}

// A crash at any operation, and whatever the disk kept: what was acknowledged is there.
TEST(OpenMany, LosesNothingToACrashAtAnyPoint) {
  SimStore store;
  leave_unproved_tails(store);
  ASSERT_TRUE(store.disk().remove_file(sidecar_of("b")).ok());
  const std::shared_ptr<SimDisk> origin = store.disk().clone();
  bool ended = false;
  for (std::uint64_t crash = 0; !ended; ++crash) {
    for (const PowerCut mode : {PowerCut::kNoneKept, PowerCut::kSubset, PowerCut::kTorn}) {
      const std::shared_ptr<SimDisk> disk = origin->clone();
      const auto io = std::make_shared<SimIo>(disk);
      io->crash_at(crash);
      StoreOptions options;
      options.data_dirs = {"data"};
      options.io = io;
      options.driver = Driver::kCaller;
      options.background = false;
      {
        const Result<std::shared_ptr<Store>> opened = Store::open(options);
        if (opened.ok()) open_all(**opened);
        ended = io->operation_count() < crash;
        disk->power_cut(mode, crash);
      }
      options.io = std::make_shared<SimIo>(disk);
      const Result<std::shared_ptr<Store>> again = Store::open(options);
      ASSERT_TRUE(again.ok()) << crash << ": " << to_string(again.error());
      for (const auto& [topic, end] : open_all(**again))
        EXPECT_GE(end, 1) << topic << ", crash at " << crash << ", " << to_string(mode);
    }
  }
}

}  // namespace
}  // namespace oncelog::testing
