// The format version of a data directory: who stores it, and who refuses a later one.
#include <algorithm>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/partition_copy.h"
#include "oncelog/read_only_store.h"
#include "oncelog/repair.h"
#include "oncelog/state_file.h"
#include "oncelog/verify.h"

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing::format_version {
namespace {

constexpr StateFile kPresentFormat{.name = "oncelog.format", .version_line = "version=2"};
constexpr StateFile kLaterFormat{.name = "oncelog.format", .version_line = "version=3"};

Status append_value(Log& log, const std::string& value) {
  RecordBatchBuilder batch;
  batch.add({.value = value});
  return log.append(std::move(batch).finish()).status();
}

/// Whether the directory has the file in the form that makes releases 0.1.6 to 0.1.9 refuse it.
bool has_version(SimMachine& machine, const std::string& data_dir) {
  const auto bytes = machine.disk().read_file(kPresentFormat.path_in(data_dir));
  if (!bytes.ok()) return false;
  const std::string text(reinterpret_cast<const char*>(bytes->data()), bytes->size());
  EXPECT_OK(kPresentFormat.decode(text));
  EXPECT_EQ(StateFile().decode(text).error().cause, Error::Cause::kUnknownVersion);
  return true;
}

/// "/a" has a closed log with three segments, and no version.
class DirectoryFormat : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(machine_.start({"/a"}));
    const std::shared_ptr<Log> log =
        machine_.store().open_log(name_, {.file_delete_delay_ms = 0}).value();
    for (int i = 0; i < 3; ++i) {
      ASSERT_OK(append_value(*log, std::string(100'000, 'v')));
      ASSERT_OK(log->roll());
    }
    ASSERT_OK(machine_.store().close());
    ASSERT_TRUE(has_version(machine_, "/a"));
    ASSERT_OK(machine_.disk().remove_file("/a/oncelog.format"));
  }

  void write_version(const std::string& text) {
    ASSERT_OK(machine_.disk().write_file("/a/oncelog.format", std::as_bytes(std::span(text))));
  }
  std::map<std::string, std::vector<std::byte>> contents() {
    std::map<std::string, std::vector<std::byte>> files;
    for (const std::string& path : machine_.disk().paths()) {
      if (const auto bytes = machine_.disk().read_file('/' + path); bytes.ok())
        files[path] = *bytes;
    }
    return files;
  }
  Status open_read_only() {
    const std::shared_ptr<Io> io(&machine_.io(), [](Io*) {});
    return ReadOnlyStore::open({.data_dirs = {"/a"}, .io = io}).status();
  }

  const TopicPartition name_{"t", 0};
  SimMachine machine_;
};

TEST_F(DirectoryFormat, ACrashInTheFirstOpenLeavesTheVersionOrOnlyTheEarlierFiles) {
  const std::string sidecar = "/a/t-0/oncelog.sidecar";
  const std::vector<std::byte> earlier = machine_.disk().read_file(sidecar).value();
  std::map<bool, int> states;

  std::vector<std::shared_ptr<SimDisk>> disks;
  machine_.on_operation([&](const SimOperation&) { disks.push_back(machine_.disk().clone()); });
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(append_value(*machine_.store().open_log(name_).value(), "new"));
  ASSERT_OK(machine_.store().close());
  machine_.on_operation(nullptr);

  for (std::size_t point = 0; point < 2 * disks.size(); ++point) {
    SimMachine crashed(disks[point / 2]->clone());
    if (point % 2 == 1) crashed.lose_power(PowerCut::kSubset, point);
    const bool was_upgraded = has_version(crashed, "/a");
    ++states[was_upgraded];
    EXPECT_TRUE(was_upgraded || crashed.disk().read_file(sidecar).value() == earlier) << point;
    ASSERT_OK(crashed.start({"/a"}));
    EXPECT_TRUE(has_version(crashed, "/a"));
    EXPECT_EQ(crashed.paths_with("a/oncelog.tmp."), std::vector<std::string>()) << point;
    const Offset end = crashed.store().open_log(name_).value()->offsets().log_end;
    EXPECT_TRUE(end == 3 || (was_upgraded && end == 4)) << point << ": " << end;
  }
  EXPECT_EQ(states.size(), 2U);
}

TEST_F(DirectoryFormat, ANearlyFullDiskOpensAndFreesSpaceBeforeItAcceptsAppends) {
  machine_.disk().set_capacity(machine_.disk().used_bytes() + (32 << 10));
  ASSERT_OK(machine_.start({"/a"}));
  const std::shared_ptr<Log> log = machine_.store().open_log(name_).value();

  EXPECT_ERROR(ErrorCode::kDiskFull, append_value(*log, "fits"));
  EXPECT_FALSE(has_version(machine_, "/a"));

  ASSERT_OK(log->delete_records(2));
  for (int pass = 0; pass < 2; ++pass)  // the second removes the files that the first has renamed
    ASSERT_OK(log->apply_retention());

  EXPECT_OK(append_value(*log, "fits"));
  EXPECT_EQ(log->offsets().log_end, 4);
  machine_.lose_power();
  EXPECT_TRUE(has_version(machine_, "/a"));
}

TEST_F(DirectoryFormat, ADirectoryWithoutRoomForItIsReportedAsFull) {
  machine_.options().background = true;
  machine_.options().reserve_bytes = 0;
  machine_.disk().set_capacity(machine_.disk().used_bytes() + (32 << 10));
  ASSERT_OK(machine_.start({"/a"}));
  const std::shared_ptr<Log> log = machine_.store().open_log(name_).value();

  EXPECT_ERROR(ErrorCode::kDiskFull, append_value(*log, "fits"));
  machine_.io().clock().advance_ms(1000);
  machine_.run_until_idle();

  EXPECT_GT(std::ranges::count(machine_.events(), StoreEvent::Kind::kDiskFull, &StoreEvent::kind),
            0);
}

TEST_F(DirectoryFormat, AnOfflineToolStoresItAfterItsWorkOnALog) {
  machine_.options().maintenance = true;
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.start({"/a"}));
  ASSERT_OK(machine_.store().open_log(name_).value()->delete_records(1));
  EXPECT_FALSE(has_version(machine_, "/a"));

  ASSERT_OK(machine_.store().close());

  EXPECT_TRUE(has_version(machine_, "/a"));
}

TEST_F(DirectoryFormat, ReadersAndCopiesLeaveTheSourceWithoutItAndGiveItToTheCopy) {
  const auto before = contents();
  EXPECT_OK(open_read_only());
  EXPECT_TRUE(contents() == before);

  ASSERT_OK(back_up_data_directory(machine_.io(), "/a", "/whole"));
  ASSERT_OK(copy_partition_directory(machine_.io(), "/a/t-0", "/one"));

  EXPECT_FALSE(has_version(machine_, "/a"));
  machine_.lose_power();
  EXPECT_TRUE(has_version(machine_, "/whole"));
  EXPECT_TRUE(has_version(machine_, "/one"));
}

TEST_F(DirectoryFormat, TheBackupsOfARunningStoreHaveIt) {
  ASSERT_OK(machine_.start({"/a"}));

  ASSERT_OK(machine_.store().open_log(name_).value()->checkpoint_to("/one"));
  ASSERT_OK(machine_.store().back_up("/whole"));

  EXPECT_TRUE(has_version(machine_, "/one"));
  EXPECT_TRUE(has_version(machine_, "/whole"));
}

TEST_F(DirectoryFormat, AMoveStoresItInADirectoryThatWasFull) {
  ASSERT_OK(machine_.start({"/a", "/b"}));
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file("/b/oncelog.format"));
  machine_.disk().set_capacity(machine_.disk().used_bytes() + (32 << 10));
  ASSERT_OK(machine_.start({"/a", "/b"}));
  ASSERT_FALSE(has_version(machine_, "/b"));
  machine_.disk().set_capacity(-1);
  const std::shared_ptr<Log> log = machine_.store().open_log(name_).value();

  ASSERT_OK(machine_.store().move_log(name_, "/b"));

  EXPECT_TRUE(has_version(machine_, "/b"));
}

TEST_F(DirectoryFormat, ARepairStoresItOnlyIfItChangesALog) {
  ASSERT_OK(repair_partitions(machine_.io().files(), "/a", {}));
  EXPECT_FALSE(has_version(machine_, "/a"));
  ASSERT_OK(machine_.disk().remove_file("/a/t-0/00000000000000000000.index"));

  ASSERT_OK(repair_partitions(machine_.io().files(), "/a", {}));

  EXPECT_TRUE(has_version(machine_, "/a"));
}

TEST_F(DirectoryFormat, ALaterVersionIsRefusedWithoutAChange) {
  write_version(kLaterFormat.encode(""));
  const auto before = contents();

  for (const Status& refused :
       {open_read_only(), find_partition(machine_.io().files(), "/a/t-0").status(),
        repair_partitions(machine_.io().files(), "/a", {}).status(),
        back_up_data_directory(machine_.io(), "/a", "/whole").status(),
        copy_partition_directory(machine_.io(), "/a/t-0", "/one").status(),
        machine_.start({"/a"})}) {
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.error().code, ErrorCode::kUnsupportedFormat);
    EXPECT_EQ(refused.error().path, "/a/oncelog.format");
  }

  EXPECT_TRUE(contents() == before);
}

TEST_F(DirectoryFormat, ACorruptVersionStopsOnlyWritersUntilItIsDeleted) {
  std::string text = kPresentFormat.encode("");
  text.at(text.find('2')) = '3';
  write_version(text);

  EXPECT_OK(open_read_only());
  EXPECT_OK(back_up_data_directory(machine_.io(), "/a", "/whole"));
  EXPECT_ERROR(ErrorCode::kDamaged, verify_meta_properties(machine_.io().files(), "/a"));
  EXPECT_ERROR(ErrorCode::kDamaged, machine_.start({"/a"}));

  ASSERT_OK(machine_.disk().remove_file("/a/oncelog.format"));
  ASSERT_OK(machine_.start({"/a"}));
  EXPECT_EQ(machine_.store().open_log(name_).value()->offsets().log_end, 3);
}

}  // namespace
}  // namespace oncelog::testing::format_version
