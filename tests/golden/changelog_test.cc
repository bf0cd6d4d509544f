// A table adopts a changelog that Kafka wrote, whose log start offset is above 0.
#include <filesystem>
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "oncelog/backend.h"
#include "oncelog/table.h"

#include "tests/support/assert_ok.h"
#include "tests/support/golden.h"

namespace oncelog::test {
namespace {

/// Starts a job, and returns the number of its table's keys.
Result<int> count_restored_keys(const std::string& data_dir) {
  const std::map<std::string, std::string> compacted{{"cleanup.policy", "compact"}};
  ONCELOG_TRY_ASSIGN(const Backend backend, Backend::open_at(data_dir, {{"topic", 1, compacted}}));
  ONCELOG_TRY_ASSIGN(const auto producer, Producer::open(backend, {.transactional_id = "job"}));
  ONCELOG_TRY_ASSIGN(const auto table, Table::open(*producer, "topic"));
  int keys = 0;
  ONCELOG_TRY(table->for_each([&keys](auto, auto) { return ++keys > 0; }));
  return keys;
}

TEST(GoldenChangelog, IsAdoptedAtItsStartAndRefusedAfterALaterLoss) {
  const TempDirectory temp;
  const std::filesystem::path data_dir = temp.path() / "data";
  copy_case(golden_case("log-start-advanced"), data_dir);

  for (int start = 0; start < 2; ++start) {
    const Result<int> keys = count_restored_keys(data_dir);
    ASSERT_OK(keys);
    EXPECT_GE(*keys, 3);
  }
  EXPECT_TRUE(std::filesystem::exists(data_dir / "topic-0/oncelog-table-start-22"));

  ASSERT_OK(
      Backend::open_at(data_dir).value().store->find_log({"topic", 0}).value()->delete_records(30));
  const Result<int> refused = count_restored_keys(data_dir);
  ASSERT_FALSE(refused.ok());
  EXPECT_EQ(refused.error().code, ErrorCode::kDamaged);
}

}  // namespace
}  // namespace oncelog::test
