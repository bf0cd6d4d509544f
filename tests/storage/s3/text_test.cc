// The JSON and the times in documents of credentials, and the commands that print them.
#include <chrono>
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "storage/s3/flat_json.h"
#include "storage/s3/s3_text.h"
#include "storage/s3/shell_command.h"
#include "tests/storage/s3/buckets.h"

namespace oncelog::test {
namespace {

TEST(FlatJson, DecodesTopLevelMembersOfACompleteObject) {
  const std::string json = R"({ "a" : "\/\u003d\"", "b": {"a": ["}"]}, "c": 1 , "d":null})";
  EXPECT_EQ(s3::parse_flat_json(json + "\r\n").value(),
            (s3::JsonMembers{{"a", "/=\""}, {"b", ""}, {"c", "1"}, {"d", ""}}));
  for (std::size_t size = 0; size < json.size(); ++size)
    EXPECT_FALSE(s3::parse_flat_json(json.substr(0, size)).ok()) << size;
  EXPECT_TRUE(fails_naming(ErrorCode::kInvalidArgument, s3::parse_flat_json("{}hidden"), "byte 2"));
}

TEST(ShellCommand, IsKilledAtItsTimeout) {
  EXPECT_TRUE(fails_naming(ErrorCode::kIo,
                           s3::run_shell_command("sleep 9999", std::chrono::seconds(0), {}),
                           "did not finish"));
}

}  // namespace
}  // namespace oncelog::test
