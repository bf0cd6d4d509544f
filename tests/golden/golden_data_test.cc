// The fixtures are complete.
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "tests/support/golden.h"

namespace oncelog::test {
namespace {

TEST(GoldenData, EveryCaseHasItsPartitionDirectoryWithTheFilesItNames) {
  std::vector<GoldenCase> cases = golden_cases();
  for (GoldenCase& golden : golden_recovery_cases())
    cases.push_back(std::move(golden));

  for (const GoldenCase& golden : cases) {
    SCOPED_TRACE(golden.name);
    nlohmann::json sizes = nlohmann::json::object();
    for (const auto& [name, bytes] : golden.image().files)
      sizes[name] = bytes.size();
    EXPECT_EQ(sizes, golden.expect().at("files"));
  }
}

TEST(GoldenData, ACopyIsWritableAndGoesWithItsDirectory) {
  const std::vector<GoldenCase> cases = golden_cases();
  std::filesystem::path path;
  {
    const TempDirectory directory;
    path = directory.path();
    copy_case(cases.front(), path);

    EXPECT_EQ(read_image(path, cases.front().partition_directory).files,
              cases.front().image().files);
    EXPECT_FALSE(std::filesystem::exists(path / "expect.json"));
  }
  EXPECT_FALSE(std::filesystem::exists(path));
}

}  // namespace
}  // namespace oncelog::test
