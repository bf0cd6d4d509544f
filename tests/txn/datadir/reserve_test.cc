// How the reserve is released, refilled and found again.
#include "txn/datadir/reserve.h"

#include <cerrno>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"

#include "storage/segment/derived_file.h"
#include "tests/support/assert_ok.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

constexpr std::int64_t kReserveBytes = 64 << 10;  // 16 pieces, of which logs may use 12

class RefilledReserve : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK(io_.files().make_directory("data"));
    ASSERT_OK(reserve_.watch(kReserveBytes, 0));
    ASSERT_OK(reserve_.refill());
  }
  /// Runs an operation that fails until at most `held_bytes_max` are held. Gives up after 100
  /// tries.
  Status run_with_refills(std::int64_t held_bytes_max) {
    return reserve_.run(Reserve::Use::kLog, [&]() -> Status {
      if (++attempts_ == 100 || reserve_.held_bytes() <= held_bytes_max) return {};
      ONCELOG_TRY(reserve_.refill());
      return make_error(ErrorCode::kDiskFull, "quota exceeded");
    });
  }

  SimIo io_{std::make_shared<SimDisk>()};
  Reserve reserve_{io_.files(), "data"};
  int attempts_ = 0;
};

TEST_F(RefilledReserve, AllowsOneRetryPerPiece) {
  EXPECT_FALSE(run_with_refills(-1).ok());
  EXPECT_EQ(attempts_, 13);
}

TEST_F(RefilledReserve, KeepsItsSizeWithEightExbibytesFree) {
  struct Elastic final : ForwardingFileSystem {
    using ForwardingFileSystem::ForwardingFileSystem;
    Result<std::int64_t> free_bytes(const std::string& /*path*/) override { return INT64_MAX; }
  };
  Elastic files(io_.files());
  Reserve reserve(files, "data");
  ASSERT_OK(reserve.open());
  ASSERT_OK(reserve.watch(kReserveBytes, kReserveBytes));
  for (int round = 0; round < 3; ++round) {
    ASSERT_OK(reserve.refill());
    EXPECT_EQ(reserve.held_bytes(), 2 * kReserveBytes);
  }
}

TEST_F(RefilledReserve, ReleasesAllThatALogMayUse) {
  EXPECT_OK(run_with_refills(kReserveBytes / 4));
  EXPECT_EQ(reserve_.held_bytes(), kReserveBytes / 4);
}

TEST_F(RefilledReserve, RepeatsAnOperationIfAnotherHasReleasedTheLastPiece) {
  EXPECT_OK(reserve_.run(Reserve::Use::kLog, [&]() -> Status {
    if (attempts_ > 0) return {};
    ONCELOG_TRY(run_with_refills(kReserveBytes / 4));
    return make_error(ErrorCode::kDiskFull, "no space");
  }));
}

TEST_F(RefilledReserve, IsRemovedWithoutOtherFilesWhenItIsDisabled) {
  for (const char* const path :
       {"data/oncelog.reserve", "data/oncelog.reserve.inode.1", "data/oncelog.reserve.1.txt"})
    ASSERT_OK(io_.files().open(path, OpenMode::kCreate));
  Reserve disabled(io_.files(), "data");

  ASSERT_OK(disabled.open());
  ASSERT_OK(disabled.watch(0, 0));

  const std::vector<DirEntry> left = io_.files().list("data").value();
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(left[0].name, "oncelog.reserve.1.txt");
}

TEST_F(RefilledReserve, ReplacesDeletedAndTruncatedPiecesWithoutAMargin) {
  io_.disk().set_capacity(kReserveBytes);
  ASSERT_OK(remove_if_exists(io_.files(), "data/oncelog.reserve.3"));
  ASSERT_OK(io_.files().open("data/oncelog.reserve.16", OpenMode::kCreate).value()->truncate(0));

  ASSERT_OK(reserve_.refill());

  EXPECT_EQ(reserve_.take_lost_bytes(), kReserveBytes / 8);
  EXPECT_EQ(reserve_.held_bytes(), kReserveBytes);
  EXPECT_EQ(io_.disk().used_bytes(), kReserveBytes);
}

TEST_F(RefilledReserve, ForgetsDeletedSpares) {
  ReserveFiles files(io_.files(), "data");
  ASSERT_OK(files.set_spares(3));
  ASSERT_OK(remove_if_exists(io_.files(), "data/oncelog.reserve.inode.2"));

  files.forget_lost();

  EXPECT_EQ(files.spares(), 2);
}

TEST(NewReserve, IsAllocatedAtStartupOnlyOnASmallDisk) {
  for (const std::int64_t factor : {15, 17}) {
    const auto disk = std::make_shared<SimDisk>();
    disk->set_capacity(factor * kReserveBytes);
    SimIo io(disk);
    ASSERT_OK(io.files().make_directory("data"));
    Reserve reserve(io.files(), "data");

    ASSERT_OK(reserve.watch(kReserveBytes, 0));

    EXPECT_EQ(reserve.held_bytes(), factor < 16 ? kReserveBytes : 0);
  }
}

TEST(SingleReserveFile, IsDividedByTheFirstRelease) {
  const auto disk = std::make_shared<SimDisk>();
  SimIo io(disk);
  ASSERT_OK(io.files().make_directory("data"));
  ASSERT_OK(disk->write_file("data/oncelog.reserve", std::vector(kReserveBytes, std::byte{1})));
  disk->set_capacity(kReserveBytes);
  Reserve reserve(io.files(), "data");
  ASSERT_OK(reserve.open());
  Reserve::Demand demand;

  ASSERT_TRUE(reserve.release_piece(demand));

  EXPECT_EQ(disk->used_bytes(), kReserveBytes / 16 * 15);
}

TEST(ReserveWithoutAllocation, IsWritten) {
  const auto disk = std::make_shared<SimDisk>();
  const auto faults = std::make_shared<FaultPlan>();
  ASSERT_OK(faults->add({.on = FaultPoint::kAllocate, .times = -1, .sys_errno = EOPNOTSUPP}));
  FaultIo io(std::make_shared<SimIo>(disk), faults);
  ASSERT_OK(io.files().make_directory("data"));
  Reserve reserve(io.files(), "data");
  ASSERT_OK(reserve.watch(kReserveBytes, 0));

  for (int piece = 0; piece < 16; ++piece)
    ASSERT_OK(reserve.refill());

  EXPECT_EQ(disk->used_bytes(), kReserveBytes);
}

TEST(FullLogDirectory, FailsAMarkerWithDiskFull) {
  const auto slow = std::make_shared<FaultPlan>();  // so that a refill follows each release
  const auto quota = std::make_shared<FaultPlan>();
  ASSERT_OK(slow->add({.file = "*.log", .times = -1, .delay_ms = 70}));
  const auto sim = std::make_shared<SimIo>(std::make_shared<SimDisk>());
  std::optional<Status> result;
  const auto store =
      Store::open({.data_dirs = {"data"},
                   .io = std::make_shared<FaultIo>(std::make_shared<FaultIo>(sim, slow), quota),
                   .driver = Driver::kCaller,
                   .reserve_bytes = kReserveBytes})
          .value();
  const auto run_for_seconds = [&](std::int64_t seconds) {
    const std::int64_t end_ns = sim->clock().monotonic_ns() + seconds * 1'000'000'000;
    while (!result && sim->clock().monotonic_ns() < end_ns)
      store->poll(10'000'000);
  };
  const std::shared_ptr<Log> log = store->open_log({"t", 0}).value();
  must_append(*log, make_batch({}));
  run_for_seconds(3);
  ASSERT_EQ(store->data_dirs().front().reserve_bytes, kReserveBytes);
  ASSERT_OK(quota->add({.file = "data/t-0/*", .times = -1, .sys_errno = ENOSPC}));

  log->append(make_marker(7, 0, ControlType::kAbort), as_coordinator(),
              [&](const Result<AppendResult>& appended, auto&&...) { result = appended.status(); });
  run_for_seconds(60);
  quota->clear();

  ASSERT_TRUE(result && !result->ok());
  EXPECT_EQ(result->error().code, ErrorCode::kDiskFull);
}

}  // namespace
}  // namespace oncelog::testing
