// Operations that find no space end, although the reserve is refilled while they retry.
#include "txn/engine/datadir/reserve.h"

#include <cerrno>
#include <memory>
#include <optional>

#include <gtest/gtest.h>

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

TEST_F(RefilledReserve, ReleasesAllThatALogMayUse) {
  EXPECT_OK(run_with_refills(kReserveBytes / 4));
  EXPECT_EQ(reserve_.held_bytes(), kReserveBytes / 4);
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
  ASSERT_EQ(sim->files().stat("data/oncelog.reserve").value().size, kReserveBytes);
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
