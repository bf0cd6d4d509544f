// compare and delete-records, on logs that produce wrote.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class Replicas : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  void produce(const std::string& partition, const std::string& values) const {
    std::ofstream(at("lines")) << values;
    const ProgramRun run =
        run_program("produce " + partition + " --batch-records 1 <" + at("lines"));
    ASSERT_EQ(run.exit_code, 0) << run.errors;
  }
  void SetUp() override {
    produce(at("a/t-0"), "one\ntwo\nthree\n");
    fs::copy(at("a"), at("b"), fs::copy_options::recursive);
  }
  Json compare(int exit_code) const {
    const ProgramRun run = run_program("compare --json " + at("a/t-0") + " " + at("b/t-0"));
    EXPECT_EQ(run.exit_code, exit_code) << run.errors;
    const auto parsed = parse_json(run.out);
    return parsed.ok() ? *parsed : Json();
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-compare").value();
};

TEST_F(Replicas, ThatAreCopiesAreTheSame) {
  const Json result = compare(0);

  EXPECT_EQ(result["sameUntilOffset"].as_integer(), 3);
  EXPECT_EQ(result["batches"].as_integer(), 3);
}

TEST_F(Replicas, OfWhichOneIsLongerAreTheSame) {
  produce(at("b/t-0"), "four\n");

  EXPECT_EQ(compare(0)["sameUntilOffset"].as_integer(), 3);
}

TEST_F(Replicas, DifferWhenOneOfThemHasBytesThatAreNoBatchBehindTheEndOfTheOther) {
  std::ofstream(at("b/t-0/00000000000000000000.log"), std::ios::app) << std::string(80, 'x');

  const Json first = compare(1)["firstDifference"];

  EXPECT_EQ(first["offset"].as_integer(), 3);
  EXPECT_EQ(first["what"].as_string(), "badBytes");
  EXPECT_TRUE(first["first"].is_null());
}

TEST_F(Replicas, MustHaveTheSameRangeOnRequest) {
  const auto expect = [&](int exit_code, const std::string& output) {
    const ProgramRun run = run_program("compare --replicas " + at("a") + " " + at("b"));
    EXPECT_EQ(run.exit_code, exit_code) << run.errors;
    EXPECT_NE(run.out.find(output), std::string::npos) << run.out;
  };
  expect(0, "both end at offset 3");
  produce(at("b/t-0"), "four\n");
  expect(1, "offset 3: different log end offsets");
  ASSERT_EQ(run_program("delete-records " + at("b/t-0") + " 1").exit_code, 0);
  expect(1, "offset 0: different log start offsets");
}

TEST_F(Replicas, DifferFromTheFirstBatchOfOtherContent) {
  produce(at("a/t-0"), "four\n");
  produce(at("b/t-0"), "five\nsix\n");

  const Json first = compare(1)["firstDifference"];

  EXPECT_EQ(first["offset"].as_integer(), 3);
  EXPECT_EQ(first["what"].as_string(), "content");
  EXPECT_EQ(first["first"]["file"].as_string(), "00000000000000000000.log");
  EXPECT_EQ(first["first"]["position"], first["second"]["position"]);
}

TEST_F(Replicas, TellWhichOfThemIsDamaged) {
  std::fstream file(at("b/t-0/00000000000000000000.log"),
                    std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(70);
  file.put('\x7f');
  file.close();

  const Json first = compare(1)["firstDifference"];

  EXPECT_EQ(first["offset"].as_integer(), 0);
  EXPECT_EQ(first["what"].as_string(), "badBytes");
  EXPECT_TRUE(first["first"]["bad"].is_null());
  EXPECT_FALSE(first["second"]["bad"].is_null());
}

TEST_F(Replicas, AreComparedFromWhereBothBegin) {
  const ProgramRun deleted = run_program("delete-records --json " + at("b/t-0") + " 2");

  const Json result = compare(0);

  EXPECT_EQ(deleted.exit_code, 0) << deleted.errors;
  EXPECT_EQ(result["fromOffset"].as_integer(), 2);
  EXPECT_EQ(result["batches"].as_integer(), 1);
}

TEST_F(Replicas, DeleteRecordsStopsAtTheHighWatermark) {
  const ProgramRun beyond = run_program("delete-records " + at("a/t-0") + " 9");
  const ProgramRun all = run_program("delete-records " + at("a/t-0") + " -- -1");
  const ProgramRun left = run_program("consume " + at("a/t-0"));

  EXPECT_EQ(beyond.exit_code, 2);
  EXPECT_NE(beyond.errors.find("the high watermark is 3"), std::string::npos) << beyond.errors;
  EXPECT_EQ(all.exit_code, 0) << all.errors;
  EXPECT_EQ(left.exit_code, 0);
  EXPECT_EQ(left.out, "");
  EXPECT_EQ(run_program("delete-records " + at("missing-0") + " 1").exit_code, 2);
  EXPECT_FALSE(fs::exists(at("missing-0")));
}

}  // namespace
}  // namespace oncelog::tools
