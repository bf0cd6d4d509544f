// `oncelog bench slow-disk` and the targets that use the disk. Times have only lower bounds.
#include "tools/bench/host/slow_disk.h"

#include <filesystem>
#include <string>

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

}  // namespace
}  // namespace oncelog::tools::bench
