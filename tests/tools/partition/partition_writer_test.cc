// Stores that commands open for one partition.
#include "tools/common/partition/partition_writer.h"

#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"

namespace oncelog::tools {
namespace {

// `compact` let go of its store when a pass failed, and the next opening had to recover every log.
TEST(InStoreOf, ClosesTheStoreCleanlyBehindAnError) {
  const test::TempDirectory root;
  const auto made = open_store(root.path().string());
  ASSERT_TRUE(made.ok());
  ASSERT_TRUE((*made)->open_log({"t", 0}, {}).ok());
  ASSERT_TRUE((*made)->close().ok());

  const Result<Offset> result =
      in_store_of((root.path() / "t-0").string(),
                  [](Store& store, const TopicPartition& name) -> Result<Offset> {
                    ONCELOG_TRY(store.open_log(name, {}).status());
                    return make_error(ErrorCode::kPolicyViolation, "refused");
                  });

  ASSERT_FALSE(result.ok());
  EXPECT_EQ(result.error().code, ErrorCode::kPolicyViolation);
  EXPECT_TRUE(std::filesystem::exists(root.path() / ".kafka_cleanshutdown"));
}

}  // namespace
}  // namespace oncelog::tools
