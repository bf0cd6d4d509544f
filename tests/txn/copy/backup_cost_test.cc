// The work that a backup of a data directory does for each partition, and the work that it saves
// its caller.
#include <map>
#include <set>
#include <span>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/oncelog.h"

#include "storage/segment/derived_file.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/copy/complete_backup.h"
#include "txn/internal/checked_backup.h"

namespace oncelog::testing::backup_cost {
namespace {

using OperationCounts = std::map<SimOperationKind, int>;

/// A closed store in "/a". Each partition has one segment with the offsets 0 and 1.
Status make_closed_store(SimMachine& machine, int partitions) {
  ONCELOG_TRY(machine.start({"/a"}));
  for (int i = 0; i < partitions; ++i) {
    ONCELOG_TRY_ASSIGN(const auto log, machine.store().open_log({"t", i}));
    ONCELOG_TRY(log->append_record({.value = "first"}).status());
    ONCELOG_TRY(log->append_record({.value = "second"}).status());
  }
  return machine.store().close();
}

OperationCounts count_backup_operations(int partitions) {
  SimMachine machine;
  EXPECT_OK(make_closed_store(machine, partitions));
  OperationCounts counts;
  machine.on_operation([&counts](const SimOperation& operation) { ++counts[operation.kind]; });
  EXPECT_OK(back_up_completely(machine.io(), "/a", "/b"));
  machine.on_operation(nullptr);
  return counts;
}

TEST(BackupCost, EachFurtherPartitionTakesAFixedNumberOfFileOperations) {
  using enum SimOperationKind;
  const OperationCounts limits = {{kOpen, 48}, {kCreate, 8},       {kRead, 38},  {kWrite, 8},
                                  {kStat, 72}, {kList, 12},        {kRename, 1}, {kUnlink, 1},
                                  {kSync, 0},  {kSyncDirectory, 0}};
  for (const int partitions : {8, 32}) {
    OperationCounts fewer = count_backup_operations(partitions);
    OperationCounts more = count_backup_operations(2 * partitions);

    for (const auto& [kind, limit] : limits) {
      EXPECT_LE(more[kind] - fewer[kind], limit * partitions)
          << "operation " << static_cast<int>(kind) << " with " << partitions << " partitions";
    }
  }
}

/// The test changes t-1, and leaves t-0 intact.
class IntactSources : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_OK(make_closed_store(machine_, 2)); }

  FileSystem& files() { return machine_.io().files(); }
  Status put(const std::string& path, const std::string& text) {
    return write_file(files(), path, std::as_bytes(std::span(text)));
  }
  bool inspector_finds_loss() {
    return !PartitionInspector::open(files(), "/a/t-1").value().recovery_report().damage.empty();
  }
  std::set<std::string> intact_in_backup() {
    std::set<std::string> intact;
    EXPECT_OK(back_up_data_directory(machine_.io(), "/a", "/b", {}, {}, intact));
    return intact;
  }

  const std::set<std::string> only_first_ = {"/a/t-0"};
  SimMachine machine_;
};

TEST_F(IntactSources, IncludeEveryPartitionOfAClosedStore) {
  EXPECT_EQ(intact_in_backup(), (std::set<std::string>{"/a/t-0", "/a/t-1"}));
}

TEST_F(IntactSources, ExcludeAPartitionThatTheBackupDidNotLoad) {
  ASSERT_OK(files().unlink("/a/t-1/oncelog.sidecar"));

  EXPECT_EQ(intact_in_backup(), only_first_);
}

TEST_F(IntactSources, ExcludeAPartitionThatIsShorterThanItsSidecar) {
  ASSERT_OK(put("/a/t-1/00000000000000000000.log", ""));
  ASSERT_TRUE(inspector_finds_loss());

  EXPECT_EQ(intact_in_backup(), only_first_);
}

TEST_F(IntactSources, ExcludeALossThatOnlyTheHighWatermarkShows) {
  ASSERT_OK(put("/a/t-1/00000000000000000005.log", ""));
  ASSERT_OK(put("/a/replication-offset-checkpoint", "0\n2\nt 0 2\nt 1 5\n"));
  ASSERT_TRUE(inspector_finds_loss());

  EXPECT_EQ(intact_in_backup(), only_first_);
}

}  // namespace
}  // namespace oncelog::testing::backup_cost
