// `checkpoint` of a data directory that is in use, or was during the copy.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <string>

#include "oncelog/backend.h"
#include "oncelog/offset_store.h"
#include "oncelog/partition_copy.h"
#include "oncelog/producer.h"

#include "tests/support/assert_ok.h"
#include "tests/tools/migrate/source_fixture.h"
#include "tools/common/system_files.h"
#include "txn/offline/consistency_check.h"

namespace oncelog::tools {
namespace {

/// A running store with one record in each of t-0 and t-1, and without transactions or offsets.
class LiveCheckpoint : public SourceFixture {
 protected:
  void SetUp() override {
    open();
    const auto producer = Producer::open(backend_, {}).value();
    for (const std::int32_t partition : {0, 1})
      ASSERT_OK(producer->send({"t", partition}, {.value = "plain"}));
    ASSERT_OK(producer->flush());
  }
  void open() {
    backend_ = Backend::open({.data_dirs = {at("data")},
                              .commit = CommitStrategy::kSharedJournal,
                              .reserve_bytes = 0},
                             {{"t", 2}})
                   .value();
  }
  void commit_offset() const { ASSERT_OK(backend_.offsets->commit("g", {{{"t", 0}, 1}})); }
  /// Runs the two checks of a copy, and `action` between them.
  Status copy_around(const std::function<void()>& action) const {
    const std::shared_ptr<Io> io = system_io().value();
    const PartitionListing listing = list_partitions(io->files(), at("data")).value();
    ConsistencyCheck check(io->files(), listing);
    EXPECT_OK(check.before_copy());
    action();
    return check.after_copy();
  }

  Backend backend_;
};

TEST_F(LiveCheckpoint, CopiesIndependentPartitions) {
  EXPECT_EQ(run("checkpoint @data @copy").errors, "");

  EXPECT_EQ(committed("copy/t-1"), "plain\n");
}

TEST_F(LiveCheckpoint, RefusesGroupOffsetsBeforeItCreatesAnything) {
  commit_offset();

  expect_failure("checkpoint @data @copy", 2, "Store::back_up");

  EXPECT_ERROR(ErrorCode::kPolicyViolation,
               back_up_data_directory(*system_io().value(), at("data"), at("copy")));
  EXPECT_FALSE(std::filesystem::exists(at("copy")));
}

TEST_F(LiveCheckpoint, CopiesGroupOffsetsOnRequestOrAfterAStop) {
  commit_offset();

  run("checkpoint @data @accepted --allow-inconsistent");
  run("checkpoint @data/t-0 @single");
  ASSERT_OK(backend_.close());
  EXPECT_EQ(run("checkpoint @data @stopped").errors, "");

  for (const char* const copy : {"accepted/t-0", "single/t-0", "stopped/t-0"})
    EXPECT_EQ(committed(copy), "plain\n") << copy;
}

TEST_F(LiveCheckpoint, RefusesTransactionsWhoseCoordinatorIsElsewhere) {
  ASSERT_OK(backend_.close());
  std::ofstream(at("lines")) << "value\n";
  run("produce @data/t-1 --transaction --force <@lines");
  open();

  expect_failure("checkpoint @data @copy", 2, "t-1 has transactions");
}

TEST_F(LiveCheckpoint, RefusesAFirstOffsetThatIsCommittedDuringTheCopy) {
  EXPECT_ERROR(ErrorCode::kPolicyViolation, copy_around([&] { commit_offset(); }));
}

TEST_F(LiveCheckpoint, RefusesAStoreThatStartsAndStopsDuringTheCopy) {
  commit_offset();
  ASSERT_OK(backend_.close());
  // The file system's clock may not advance during this test.
  std::filesystem::last_write_time(
      at("data"), std::filesystem::last_write_time(at("data")) - std::chrono::hours(1));

  EXPECT_ERROR(ErrorCode::kPolicyViolation, copy_around([&] {
                 open();
                 ASSERT_OK(backend_.close());
               }));
}

}  // namespace
}  // namespace oncelog::tools
