// What a disk of transactions is held against, without a disk of its own.
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tools/torture/disk/txn_rounds.h"
#include "tools/torture/disk/workload_settings.h"

namespace oncelog::torture::disk {
namespace {

/// What a writer told, folded where it is examined.
class DiskTransactions : public ::testing::Test {
 protected:
  void SetUp() override {
    const auto tell = [this](const TxnEvent& event) { told_.record(event); };
    ASSERT_EQ(write_transactions(folder_.string(), 7, tell), std::vector<std::string>());
    ASSERT_GT(told_.values(), 0U);
  }
  std::vector<std::string> recover() {
    const auto io = small_io(IoBackend::kPosix);
    if (!io.ok()) return {to_string(io.error())};
    std::vector<std::string> violations;
    for (const auto& failure :
         recover_transactions({*io, folder_.string(), 8, 5}, told_).violations)
      violations.push_back(failure.violation.what);
    return violations;
  }
  test::TempDirectory folder_;
  TxnHistory told_;
};

TEST_F(DiskTransactions, GoOnWhereTheirWriterEnded) {
  EXPECT_EQ(recover(), std::vector<std::string>());
}

TEST_F(DiskTransactions, AreMissedWhereALogIsLost) {
  std::filesystem::remove_all(folder_.string() + "/data/t-1");

  EXPECT_FALSE(recover().empty());
}

}  // namespace
}  // namespace oncelog::torture::disk
