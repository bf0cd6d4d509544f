// Follows each kind of advice that `verify` and `repair` give, and checks which records remain.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/record_batch.h"

#include "tests/tools/writes/broker_directory.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class Advice : public BrokerDirectory {
 protected:
  // Advised commands must survive the space.
  static constexpr const char* kDirectory = "my data/t-0";
  static constexpr const char* kArgument = " 'my data/t-0'";

  static std::string segment(Offset base) { return text("{}/{:020}.log", kDirectory, base); }

  /// One record per batch, whose value is `prefix` and the offset.
  static void put_segment(Offset base, const std::vector<Offset>& offsets,
                          const std::string& prefix = "v", LeaderEpoch epoch = 0) {
    std::string bytes;
    for (const Offset offset : offsets) {
      const std::string value = text("{}{}", prefix, offset);
      RecordBatchBuilder builder({.base_offset = offset, .leader_epoch = epoch});
      builder.add({.timestamp_ms = 1, .key = value, .value = value});
      const Buffer batch = std::move(builder).finish();
      for (const std::byte byte : batch.bytes())
        bytes += static_cast<char>(byte);
    }
    fs::create_directories(kDirectory);
    put(segment(base), bytes);
  }
  static void put_three_segments() {
    put_segment(0, {0, 1});
    put_segment(2, {2, 3});
    put_segment(4, {4, 5});
  }
  static void put_high_watermark(Offset offset) {
    put("my data/replication-offset-checkpoint", text("0\n1\nt 0 {}\n", offset));
  }
  static void recover() { run(text("recover{}", kArgument)); }

  /// Runs the commands in `repair`'s next steps until it is satisfied or names none. Returns them.
  static std::string follow_advice() {
    run(text("verify{}", kArgument), 1);
    std::string all;
    for (int round = 0; round < 3; ++round) {
      const Json report = parse_json(run_program(text("repair --json{}", kArgument)).out).value();
      for (const Json& step : report["partitions"].items().at(0)["nextSteps"].items()) {
        all += step.as_string();
        run_command_in(std::string(step.as_string()));
      }
      if (report["ok"].as_bool()) break;
    }
    return all;
  }
  static void run_command_in(const std::string& step) {
    const std::size_t begin = step.find('`');
    if (begin == std::string::npos) return;
    std::string command = step.substr(begin + 1, step.find('`', begin + 1) - begin - 1);
    if (command.ends_with(" ID")) command.replace(command.size() - 2, 2, "AAAAAAAAAAAAAAAAAAAAAg");
    const std::string line =
        text("oncelog() {{ '{}' \"$@\"; }}; ({}) >/dev/null", ONCELOG_PROGRAM, command);
    EXPECT_EQ(std::system(line.c_str()), 0) << command;  // NOLINT(concurrency-mt-unsafe)
  }

  /// The values of a partition that verifies, each followed by a space.
  static std::string verified_values() {
    run(text("verify --deep{}", kArgument));
    recover();
    std::string values = run_program(text("consume{}", kArgument)).out;
    std::ranges::replace(values, '\n', ' ');
    return values;
  }
};

TEST_F(Advice, KeepsTheCompactedSegmentThatOverlapsItsOriginals) {
  put_three_segments();
  put_segment(0, {0, 2, 4, 5});
  put_segment(6, {6});
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v2 v4 v5 v6 ");
}

TEST_F(Advice, KeepsEveryKeyOfABackupThatWasRefreshedAfterCompaction) {
  std::string script = R"({"op":"open","log":"t-0","config":{"cleanup.policy":"compact"}})";
  for (const char* const key : {"a", "b", "c"}) {
    script += text(
        "\n{{\"op\":\"append\",\"keys\":[\"{0}\",\"k\"],\"values\":[\"{0}\",\"k{0}\"]}}"
        "\n{{\"op\":\"roll\"}}",
        key);
  }
  put("script", script + "\n{\"op\":\"close\"}\n");
  run("script script --dir source");
  const auto refresh = fs::copy_options::recursive | fs::copy_options::overwrite_existing;
  fs::copy("source", "my data", refresh);
  run("compact source/t-0");
  fs::copy("source", "my data", refresh);

  follow_advice();

  EXPECT_EQ(verified_values(), "a b c kc ");
}

TEST_F(Advice, KeepsBothEndsOfSegmentsThatRolledAtDifferentOffsets) {
  put_segment(0, {0, 1, 2, 3});
  put_segment(2, {2, 3, 4, 5});
  put_segment(5, {5, 6});
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 v6 ");
}

TEST_F(Advice, KeepsBothEndsOfAnOverlapThatTheSidecarDoesNotDescribe) {
  put_segment(0, {0, 1, 2, 3});
  put_segment(4, {4, 5});
  recover();
  put_segment(2, {2, 3, 4, 5, 6});
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 v6 ");
}

TEST_F(Advice, RemovesNeitherOfTwoSegmentsThatDiverge) {
  put_segment(0, {0, 1, 2, 3});
  put_segment(2, {2, 3}, "other");
  const Tree before = tree();
  EXPECT_TRUE(mentions(follow_advice(), "differ in offsets 2 to 3"));
  EXPECT_EQ(differences(before, tree()), "");
}

TEST_F(Advice, FollowsADescriptionOfTheOverlap) {
  put_three_segments();
  put_segment(0, {0, 2, 5});
  const std::string output = run(text("verify{}", kArgument), 1);
  EXPECT_TRUE(mentions(output, "3 segments, 7 batches"));
  EXPECT_TRUE(mentions(output, "0.log has offsets 0 to 5, and 00000000000000000002.log has"));
  EXPECT_TRUE(mentions(output, "4.log has offsets 4 to 5"));
}

TEST_F(Advice, KeepsTheSegmentsAfterOneThatKafkaLost) {
  put_three_segments();
  put_high_watermark(6);
  fs::remove(segment(2));
  follow_advice();
  EXPECT_TRUE(mentions(run(text("verify{}", kArgument)), "2 segments, 4 batches"));
}

TEST_F(Advice, KeepsTheSegmentsAfterOneThatTheSidecarLists) {
  put_three_segments();
  recover();
  fs::remove(segment(2));
  follow_advice();
  EXPECT_TRUE(mentions(run(text("verify{}", kArgument)), "2 segments, 4 batches"));
}

TEST_F(Advice, KeepsAllRecordsOfALogThatEndsBelowItsHighWatermark) {
  put_three_segments();
  put_high_watermark(9);
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, AcknowledgesARecordedLoss) {
  put_three_segments();
  put_high_watermark(9);
  put("script", R"({"op":"open","log":"t-0"})"
                "\n"
                R"({"op":"close"})");
  run("script script --dir 'my data'");
  EXPECT_TRUE(mentions(run(text("recover{}", kArgument)), "lost at offsets 6 to 8"));
  EXPECT_TRUE(mentions(follow_advice(), "--accept-loss"));
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, KeepsTheRecordsBeforeACorruptBatchAndACopyOfTheRest) {
  put_three_segments();
  recover();
  const std::string last = contents(segment(4));
  std::string corrupted = contents(segment(2));
  corrupted.back() ^= 1;
  put(segment(2), corrupted);
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 ");
  EXPECT_EQ(contents(text("{}/oncelog-damaged-4-0.bin", kDirectory)), last);
}

TEST_F(Advice, KeepsASegmentWithAnErrorThatRepairCannotCorrect) {
  put_segment(0, {0}, "v", 5);
  put_segment(1, {1}, "v", 2);
  EXPECT_TRUE(mentions(follow_advice(), "keep the file"));
  EXPECT_EQ(run_program(text("consume{}", kArgument)).out, "v0\nv1\n");
}

TEST_F(Advice, KeepsALinkToASegmentOnAMissingDisk) {
  put_three_segments();
  fs::rename(segment(2), "unmounted");
  fs::create_symlink(fs::absolute("mounted"), segment(2));
  EXPECT_TRUE(mentions(follow_advice(), "mount the disk"));
  fs::rename("unmounted", "mounted");
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, RenamesADirectoryThatHasTheNameOfAnIndex) {
  put_three_segments();
  fs::create_directory(text("{}/{:020}.txnindex", kDirectory, 2));
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, ReplacesAnInvalidTopicId) {
  put_three_segments();
  put(text("{}/partition.metadata", kDirectory), "invalid");
  follow_advice();
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, RenamesAFileThatPreventsKafkaFromStarting) {
  put_three_segments();
  put(text("{}/oncelog-damaged-0-0.log", kDirectory), "kept");
  EXPECT_EQ(follow_advice(), "");
  EXPECT_EQ(contents(text("{}/oncelog-damaged-0-0.bin", kDirectory)), "kept");
  EXPECT_EQ(verified_values(), "v0 v1 v2 v3 v4 v5 ");
}

TEST_F(Advice, TruncatesOnlyTheHoleInAnUnsyncedTail) {
  put_segment(0, {0, 1, 2});
  put_high_watermark(1);
  std::string bytes = contents(segment(0));
  bytes.at(bytes.size() / 2) ^= 1;
  put(segment(0), bytes);
  const std::string output = run_program(text("repair{}", kArgument)).out;
  EXPECT_TRUE(mentions(output, "interrupted write"));
  run_command_in(output);
  EXPECT_EQ(verified_values(), "v0 ");
}

}  // namespace
}  // namespace oncelog::tools
