// Block device counters, and their part of a report.
#include "tools/bench/report/device_usage.h"

#include <cstdint>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

DeviceUsage usage_with(std::uint64_t appended_bytes, Result<DeviceCounters> device) {
  DeviceUsage usage{{}, std::move(device)};
  usage.metrics.appended_bytes = appended_bytes;
  return usage;
}

TEST(DeviceCounters, ParsesRequestsAndSectors) {
  const Result<DeviceCounters> counters = parse_device_counters("  1 2  3 4   5 6 7 8 0 9 10");

  ASSERT_OK(counters);
  EXPECT_EQ(counters->read_requests, 1);
  EXPECT_EQ(counters->read_bytes, 3 * 512);
  EXPECT_EQ(counters->write_requests, 5);
  EXPECT_EQ(counters->write_bytes, 7 * 512);
}

TEST(DeviceCounters, RejectsMalformedLines) {
  for (const char* line :
       {"", "1 2 3 4 5 6", "1 2 x 4 5 6 7", "1 2 -3 4 5 6 7", "1 2 3 4 5 6 9223372036854775807"})
    EXPECT_FALSE(parse_device_counters(line).ok()) << line;
}

TEST(DeviceUsage, DividesTheGrowthOfTheCountersByTheAppendedBytes) {
  const DeviceUsage usage =
      usage_with(3'000'000, DeviceCounters{110, 1'500'000, 320, 4'700'000})
          .since(usage_with(1'000'000, DeviceCounters{10, 500'000, 20, 700'000}));

  EXPECT_EQ(device_usage_text(usage),
            "2.50 bytes and 0.0002 requests per appended byte (300 writes of 4.0 MB, 100 reads of "
            "1.0 MB)");
  EXPECT_EQ(device_usage_json(usage)["bytes_per_appended_byte"], Json(2.5));
  EXPECT_EQ(device_usage_json(usage)["requests_per_appended_byte"], Json(0.0002));
}

TEST(DeviceUsage, AddsRounds) {
  DeviceUsage round = usage_with(1000, DeviceCounters{0, 0, 1, 3000});
  round.metrics.sync.counts[100] = 2;
  DeviceUsage sum;

  sum.add(round);
  sum.add(usage_with(1000, DeviceCounters{1, 1000, 0, 0}));
  sum.add(round);

  EXPECT_EQ(sum.device->bytes(), 7000);
  EXPECT_EQ(sum.metrics.appended_bytes, 3000);
  EXPECT_EQ(sum.metrics.sync.count(), 4U);
}

TEST(DeviceUsage, GivesTheReasonIfEitherReadingIsMissing) {
  const DeviceUsage missing = usage_with(1, read_device_counters("/proc"));
  const DeviceUsage present = usage_with(1, DeviceCounters{});

  for (const DeviceUsage& usage : {missing.since(present), present.since(missing)}) {
    EXPECT_EQ(device_usage_text(usage),
              "unknown: the file system (proc) has no block device in /sys/dev/block");
    EXPECT_EQ(device_usage_json(usage)["available"], Json(false));
  }
}

TEST(DeviceUsage, HasNoRatioWithoutAppends) {
  EXPECT_EQ(device_usage_text(usage_with(0, DeviceCounters{1, 1, 1, 1})),
            "unknown: nothing was appended in the measured time");
}

TEST(DeviceUsage, IsInTheReportOfEachAppendBenchmark) {
  for (const auto& [command, expected] :
       {std::pair("append", "\ndevice I/O "), std::pair("txn", "\ndevice I/O "),
        std::pair("coordinator", "\ndevice I/O "),
        std::pair("append --sweep 100,200", "\ndevice I/O at 100/s "),
        std::pair("append --json", R"("device":{"available":)"),
        std::pair("txn --json", R"("device":{"available":)"),
        std::pair("coordinator --json", R"("device":{"available":)")}) {
    const ProgramRun ran = tools::run_program(
        text("bench {} --warm-up 0 --seconds 0.02 --dir {}", command, ::testing::TempDir()));

    EXPECT_EQ(ran.exit_code, 0) << ran.errors;
    EXPECT_NE(ran.out.find(expected), std::string::npos) << command << ": " << ran.out;
  }
}

}  // namespace
}  // namespace oncelog::tools::bench
