// `oncelog bench slow-disk` and the targets that use the disk. Times have only lower bounds.
#include "tools/bench/host/slow_disk.h"

#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/waiting.h"
#include "tests/tools/run_program.h"
#include "tools/bench/peers/baseline.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

class SlowDiskCommand : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const Status support = SlowDisk::check_support(); !support.ok())
      GTEST_SKIP() << support.error().message;
  }
  static ProgramRun run(const std::string& arguments) {
    return tools::run_program(text("bench slow-disk --size-mib 128 {}", arguments));
  }
};

TEST_F(SlowDiskCommand, DelaysEveryDurableAppend) {
  double fastest_us = 0;
  ASSERT_TRUE(test::with_growing_window(100, [&](std::int64_t ms) {
    const ProgramRun ran =
        run(text("--flush-us 10000 -- {} bench append --json --warm-up 0 --seconds {}",
                 ONCELOG_PROGRAM, static_cast<double>(ms) / 1000));
    EXPECT_EQ(ran.exit_code, 0) << ran.errors;
    if (HasFailure()) return true;
    fastest_us = number_in(parse_json(ran.out).value()["latency_us"], "min");
    return fastest_us > 0;
  }));

  EXPECT_GE(fastest_us, 10'000);
}

// The server removes the mount point only after the loop device has released the image.
TEST_F(SlowDiskCommand, IsRemovedHoweverTheCommandEnds) {
  for (const char* ending : {"exit 0", "kill -TERM $$", "kill -KILL $$"}) {
    const ProgramRun ran =
        run(text("-- sh -c 'echo data >$TMPDIR/file && printf %s $TMPDIR; {}'", ending));

    ASSERT_TRUE(ran.out.ends_with("/disk")) << ran.errors;
    const std::filesystem::path root = std::filesystem::path(ran.out).parent_path();
    EXPECT_TRUE(test::eventually([&] { return !std::filesystem::exists(root); })) << ending;
  }
}

TEST_F(SlowDiskCommand, ReportsTheCommandsFailure) {
  EXPECT_EQ(run("-- sh -c 'exit 7'").exit_code, 7);

  const ProgramRun missing = run("-- /nowhere/program");
  EXPECT_EQ(missing.exit_code, 2);
  EXPECT_NE(missing.errors.find("/nowhere/program"), std::string::npos) << missing.errors;
}

TEST_F(SlowDiskCommand, TargetsMountTheirOwnDisks) {
  const ProgramRun ran = tools::run_program(
      text("bench targets --smoke --json --only S1,S2 --dir {}", ::testing::TempDir()));

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json journal = parse_json(ran.out).value()["targets"].items().at(1);
  EXPECT_GE(number_in(journal, "ours"), 1990);  // 2 ms, less the histogram's error
  EXPECT_GE(number_in(journal, "baseline"), 1990);
}

TEST(SlowDiskOptions, InvalidValuesAreNamed) {
  for (const auto& [arguments, named] :
       {std::pair("slow-disk --preset clod -- true", "--preset"),
        std::pair("slow-disk --mb-per-second 0 -- true", "--mb-per-second"),
        std::pair("slow-disk --iops 3k -- true", "--iops"),
        std::pair("slow-disk --latency-us 0.7 -- true", "--latency-us"),
        std::pair("slow-disk --file-system zfs -- true", "--file-system"),
        std::pair("slow-disk --file-system xfs --size-mib 64 -- true", "300 MiB"),
        std::pair("targets --list --preset slow-flush", "--preset")}) {
    const ProgramRun ran = tools::run_program(text("bench {}", arguments));

    EXPECT_EQ(ran.exit_code, 2) << arguments;
    EXPECT_NE(ran.errors.find(named), std::string::npos) << arguments << ": " << ran.errors;
  }
}

class LimitedDisk : public SlowDiskCommand {
 protected:
  void SetUp() override {
    if (const Status support = SlowDisk::check_support_without_cache(); !support.ok())
      GTEST_SKIP() << support.error().message;
  }
  /// The milliseconds that `dd` takes to write with O_DIRECT.
  static std::int64_t write_ms(const std::string& limits, const std::string& operands) {
    const ProgramRun ran = run(
        text("{} -- sh -c 'begin=$(date +%s%N); dd if=/dev/zero of=$TMPDIR/file oflag=direct {} && "
             "echo $((($(date +%s%N) - begin) / 1000000))'",
             limits, operands));
    EXPECT_EQ(ran.exit_code, 0) << ran.errors;
    return ran.exit_code == 0 ? std::stoll(ran.out) : 0;
  }
  static std::string first_line(const std::string& path) {
    std::ifstream file(path);
    std::string line;
    std::getline(file, line);
    return line;
  }
};

// The first two bounds are 200 ms less the burst allowance.
TEST_F(LimitedDisk, EachLimitDelaysWrites) {
  EXPECT_GE(write_ms("--preset cloud --mb-per-second 10", "bs=1M count=2"), 180);
  EXPECT_GE(write_ms("--preset cloud --iops 50", "bs=4k count=10"), 180);
  EXPECT_GE(write_ms("--latency-us 20000", "bs=4k count=10"), 200);
}

// Otherwise the next user of the loop device would lose its flushes.
TEST_F(LimitedDisk, HasNoWriteCacheUntilTheCommandIsKilled) {
  const ProgramRun ran = run(
      "--preset cloud -- sh -c 'device=/sys/dev/block/$(stat -c %Hd:%Ld $TMPDIR); echo $device; "
      "cat $device/queue/write_cache; kill -KILL $$'");
  std::istringstream lines(ran.out);
  std::string device;
  std::string cache;
  std::getline(lines, device);
  std::getline(lines, cache);

  EXPECT_EQ(cache, "write through") << ran.errors;
  EXPECT_TRUE(
      test::eventually([&] { return first_line(device + "/queue/write_cache") == "write back"; }));
}

TEST_F(LimitedDisk, AppendReportCountsTheDevicesWrites) {
  Json device;
  ASSERT_TRUE(test::with_growing_window(100, [&](std::int64_t ms) {
    const ProgramRun ran =
        run(text("--preset cloud -- {} bench append --json --warm-up 0 --seconds {}",
                 ONCELOG_PROGRAM, static_cast<double>(ms) / 1000));
    EXPECT_EQ(ran.exit_code, 0) << ran.errors;
    if (HasFailure()) return true;
    device = parse_json(ran.out).value()["device"];
    return device["appended_bytes"].as_integer() > 4096;
  }));

  // Each durable append of 1 KiB writes a block of its own.
  EXPECT_GT(number_in(device, "bytes_per_appended_byte"), 2);
  EXPECT_GT(number_in(device, "requests_per_appended_byte"), 1.0 / 2048);
}

// A target with uncached logs fails unless it reads them from the device.
TEST_F(LimitedDisk, TargetsRunWithTheChosenLimits) {
  const ProgramRun ran = tools::run_program(
      text("bench targets --smoke --json --latency-us 2000 --only V4,V5,V6,V7,V8,V9 --dir {}",
           ::testing::TempDir()));

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  ASSERT_EQ(summary["targets"].items().size(), 6U);
  for (const Json& target : summary["targets"].items()) {
    const bool is_latency = target["unit"].as_string() == "us";
    EXPECT_EQ(number_in(target, "baseline"), is_latency ? 2000 : 125) << to_text(target);
    EXPECT_GE(number_in(target, "ours"), is_latency ? 1990 : 0) << to_text(target);
  }
}

}  // namespace
}  // namespace oncelog::tools::bench
