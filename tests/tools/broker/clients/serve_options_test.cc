// The options of `serve` and `demo` for the commit strategy, shards and data directories.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/clients/running_broker.h"

namespace oncelog::tools {
namespace {

bool has_text(const std::string& output, const std::string& part) {
  return output.find(part) != std::string::npos;
}

TEST(ServeOptions, NameTheCommitStrategyAtStartup) {
  RunningBroker journal("--override journal.bytes.max=1048576");
  EXPECT_TRUE(has_text(journal.log(), "a journal of 1048576 bytes and 33554432 bytes of memory"));
  EXPECT_EQ(journal.stop(), 0);
  RunningBroker per_log("--commit per-log");
  EXPECT_TRUE(has_text(per_log.log(), "event=commit_strategy about=broker message=\"per-log"));
}

TEST(ServeOptions, StartWithoutASecondDirectoryThatDisappeared) {
  const test::TempDirectory parent;
  const std::string second = parent.string() + "/second";
  RunningBroker broker(second + " --shards 2 --override journal.bytes.max=1048576");
  EXPECT_TRUE(has_text(broker.log(), "8388608 bytes of memory")) << broker.log();
  broker.kill();
  EXPECT_TRUE(std::filesystem::exists(second + "/oncelog.topics"));
  std::filesystem::rename(second, parent.string() + "/unplugged");
  broker.start();
  EXPECT_FALSE(std::filesystem::exists(second));
  EXPECT_EQ(broker.stop(), 0);
  EXPECT_TRUE(has_text(broker.log(), "event=directory_failed")) << broker.log();
}

TEST(ServeOptions, NeedADirectoryOrLogDirs) {
  const std::string serve = std::string(ONCELOG_PROGRAM) + " serve --port 0";
  const Output none = run_shell(serve);
  EXPECT_EQ(none.exit_code, 2);
  EXPECT_TRUE(has_text(none.text, "log.dirs")) << none.text;
  const test::TempDirectory directory;
  const Output twice =
      run_shell(serve + " --override log.dirs=" + directory.string() + ',' + directory.string());
  EXPECT_EQ(twice.exit_code, 2);
  EXPECT_TRUE(has_text(twice.text, "listed twice")) << twice.text;
}

TEST(DemoOptions, SelectPerLogSyncs) {
  for (const std::string demo : {" demo --seconds 1", " demo pipeline --kills 2"}) {
    const Output run = run_shell(ONCELOG_PROGRAM + demo + " --commit per-log");
    EXPECT_EQ(run.exit_code, 0) << run.text;
  }
}

}  // namespace
}  // namespace oncelog::tools
